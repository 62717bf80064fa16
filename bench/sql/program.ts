/**
 * Runs one statement. A persistent query runs until the process is killed. A `select` prints its rows and CPU time.
 *
 *     node program.ts BOOTSTRAP STATE_DIR STATEMENT
 */
import { once } from 'node:events'
import { Kafka } from '@ottla/client'
import { RegistryClient } from '@ottla/schema'
import { parse, parseScript, Session } from '@ottla/sql'
import { BID_COLUMNS } from './queries.ts'

const [bootstrap, stateDir, statement] = process.argv.slice(2) as [string, string, string]
const DECLARATIONS = `
  create stream bids (${BID_COLUMNS}) with (kafka_topic = 'bids', value_format = 'json');
  create stream first_bids (${BID_COLUMNS}) with (kafka_topic = 'first-bids', value_format = 'json');
  create stream auctions (id bigint, seller bigint, category int) with (kafka_topic = 'auctions', value_format = 'json');`

await using kafka = new Kafka({ brokers: [bootstrap] })
// JSON needs no registry.
const registry = new RegistryClient('http://127.0.0.1:1')
await using session = new Session({ kafka, registry, onProblem: console.error }, { stateDir })
for (const declaration of parseScript(DECLARATIONS)) await session.execute(declaration)
const before = process.cpuUsage()
const outcome = await session.execute(parse(statement))
if (outcome.type === 'query') {
  await outcome.query.run({ add: async () => {}, caughtUp: async () => {} }, session.failed)
  const { user, system } = process.cpuUsage(before)
  console.log(JSON.stringify({ cpuSeconds: (user + system) / 1e6, rows: outcome.query.table!.rows() }))
} else {
  await once(session.failed, 'abort')
  session.failed.throwIfAborted()
}
