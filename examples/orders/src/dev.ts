// Starts PostgreSQL, `ottla dev` and the shop. Arguments go to `ottla dev`. Nothing is kept after ctrl-c.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { createInterface } from 'node:readline'
import { openDatabase } from './database.ts'

const database = await openDatabase()
const args = ['dev', '--memory', '--json', ...process.argv.slice(2)]
const ottla = spawn('ottla', args, { stdio: ['ignore', 'pipe', 'inherit'] })
ottla.on('exit', (code) => database.stop().finally(() => process.exit(code ?? 1)))
process.on('exit', () => ottla.kill())

const [banner] = await once(createInterface(ottla.stdout), 'line')
const { kafka, registry, http } = JSON.parse(banner)
Object.assign(process.env, { OTTLA_BROKERS: kafka, OTTLA_REGISTRY: registry, LOCAL_SECRET: 'demo' })
console.log(`
The shop runs at ${kafka}. Open the console at ${http}, and look at:
  Overview   Cleo's order waits in payment.dead. Redrive it, and watch this terminal.
  Flow       which service reads which topic
  Consumers  the lag of each service, and the topology of analytics
  Schemas    the events of src/events.ts
  Connect    the connector that follows the table "products"
`)
await import('./main.ts')
