// Tests Ottla's client with Apache Kafka 4.4.0, 3.9.2 and 2.1.1, and with Ottla: the same checks with each server. kcat writes what the client reads,
// and reads what it writes.
// node_modules/.bin/node interop/clients/basics.test.ts [PART OF A NAME] [--server 3.9.2]
import { rmSync } from 'node:fs'
import { Kafka, type KafkaError } from '@ottla/client'
import { askedServer, type Checks, runChecks, since } from '../harness/checks.ts'
import { freshKafka, type KafkaVersion } from '../harness/targets/kafka.ts'
import { freshDev } from '../harness/targets/ottla.ts'
import { adminChecks } from './basics/administer.ts'
import { consumerChecks } from './basics/consume.ts'
import { groupChecks } from './basics/groups.ts'
import { producerChecks } from './basics/produce.ts'
import type { Server, ServerCheck } from './basics/server.ts'

const suite: readonly ServerCheck[] = [...producerChecks, ...consumerChecks, ...groupChecks, ...adminChecks]
const names = askedServer === undefined ? ['ottla', '4.4.0', '3.9.2', '2.1.1'] : [askedServer]

const servers = await Promise.all(
  names.map(async (name) => {
    const target = name === 'ottla' ? await freshDev() : await freshKafka(name as KafkaVersion)
    const server: Server = {
      bootstrap: target.bootstrap,
      kafka: new Kafka({ brokers: [target.bootstrap], logger: 'error' }),
    }
    return { name, target, server }
  }),
)

/** Ottla does not have all features yet. Then the client must say so. */
async function servedOrRefused(check: ServerCheck, server: Server): Promise<void> {
  try {
    await check.run(server)
  } catch (error) {
    const { code, message } = error as KafkaError
    if (code !== 'UNSUPPORTED_VERSION') throw error
    console.log(`       not served: ${message}`)
  }
}

function checksOf(name: string, server: Server): Checks {
  const entries = suite.map((check) => {
    const run = (): Promise<void> => (name === 'ottla' ? servedOrRefused(check, server) : check.run(server))
    return [`${name}: ${check.name}`, name === 'ottla' ? run : since(check.since ?? 0, run, name)] as const
  })
  return Object.fromEntries(entries)
}

await runChecks(Object.assign({}, ...servers.map(({ name, server }) => checksOf(name, server))) as Checks, async () => {
  await Promise.all(servers.map(({ server }) => server.kafka.close()))
  await Promise.all(servers.map(({ target }) => target.kill()))
  for (const { target } of servers) rmSync(target.dir, { recursive: true, force: true })
})
