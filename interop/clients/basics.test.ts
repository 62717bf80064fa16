// Tests Ottla's client with Apache Kafka 4.4.0, 3.9.2 and 2.1.1, and with Ottla: the same checks with each server. kcat
// writes what the client reads, and reads what it writes.

import { Kafka, type KafkaError } from '@ottla/client'
import { afterAll, beforeAll, describe, test } from 'vitest'
import { askedServer } from '../harness/options.ts'
import { since } from '../harness/since.ts'
import { freshKafka, type KafkaVersion } from '../harness/targets/kafka.ts'
import { freshDev } from '../harness/targets/ottla.ts'
import type { Target } from '../harness/targets/target.ts'
import { adminChecks } from './basics/administer.ts'
import { consumerChecks } from './basics/consume.ts'
import { groupChecks } from './basics/groups.ts'
import { producerChecks } from './basics/produce.ts'
import type { Server, ServerCheck } from './basics/server.ts'

const suite: readonly ServerCheck[] = [...producerChecks, ...consumerChecks, ...groupChecks, ...adminChecks]
const names = askedServer === undefined ? ['ottla', '4.4.0', '3.9.2', '2.1.1'] : [askedServer]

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

describe.each(names)('%s', (name) => {
  let target: Target | undefined
  let server: Server | undefined
  beforeAll(async () => {
    target = name === 'ottla' ? await freshDev() : await freshKafka(name as KafkaVersion)
    server = { bootstrap: target.bootstrap, kafka: new Kafka({ brokers: [target.bootstrap], logger: 'error' }) }
  })
  afterAll(async () => {
    await server?.kafka.close()
    await target?.kill()
  })
  for (const check of suite) {
    if (name === 'ottla') {
      test(check.name, () => servedOrRefused(check, server!))
    } else {
      test(
        check.name,
        since(check.since ?? 0, () => check.run(server!), name),
      )
    }
  }
})
