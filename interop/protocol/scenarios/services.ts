// Tests services that start before their topics exist. The programs in `programs/` are like the examples in the guides
// of their libraries.
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { npmModules } from '../../harness/cache.ts'
import { type Child, startChild, stopChild, until } from '../../harness/process.ts'
import type { Scenario, Stage } from './scenario.ts'

const LIMIT_MS = 30_000
const NOT_ON_KAFKA =
  'Apache Kafka responds with UNKNOWN_TOPIC_OR_PARTITION while it creates the topic, and KafkaJS crashes the application'

export const kafkajsService: Scenario = {
  name: 'kafkajs-service',
  about:
    'a KafkaJS consumer subscribes to a topic that does not exist, without an error, and gets what is written later',
  only: ['kafkajs'],
  notOnKafka: NOT_ON_KAFKA,
  run: async (stage) => {
    const topic = stage.name('orders')
    await withProgram('kafkajs-service.cjs', topic, stage, async (says) => {
      await says('running')
      await stage.driver.call('produce', { topic, records: [{ key: null, value: 'first order' }] })
      await says('got first order')
    })
  },
}

export const nestjsService: Scenario = {
  name: 'nestjs-service',
  about: 'a NestJS microservice and its client start without their topics, without an error, and respond to each other',
  only: ['kafkajs'],
  notOnKafka: NOT_ON_KAFKA,
  run: async (stage) => {
    await withProgram('nestjs-service.cjs', stage.name('sums'), stage, async (says) => await says('got 6'))
  },
}

/** Runs the program during `work`. It must not log an error. */
async function withProgram(
  file: string,
  topic: string,
  stage: Stage,
  work: (says: (text: string) => Promise<void>) => Promise<void>,
): Promise<void> {
  const args = [join(import.meta.dirname, file), stage.target.bootstrap, topic, stage.name('group')]
  const child: Child = startChild(process.execPath, args, { NODE_PATH: npmModules, NO_COLOR: '1' })
  try {
    await work(async (text) => {
      const seen = (): true | undefined => {
        if (child.ended()) throw new Error(`the service ended: ${child.output().slice(-3000)}`)
        return child.output().includes(text) || undefined
      }
      await until(`the service says "${text}"`, LIMIT_MS, seen, () => child.output().slice(-3000))
    })
    assert.doesNotMatch(child.output(), /\bERROR\b/)
  } finally {
    await stopChild(child)
  }
}
