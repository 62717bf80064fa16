import { type Logger, silentLogger } from '@ottla/base'
import { startKafka } from '@ottla/testing'
import { expect, it } from 'vitest'
import { Kafka } from '../kafka.ts'
import { TopicLog } from './topic-log.ts'

it('many invalid records in a topic of state give one warning, and the valid ones are applied', async () => {
  const warnings: unknown[] = []
  const logger: Logger = {
    ...silentLogger,
    log: (level, _, fields) => void (level === 'warn' && warnings.push(fields)),
    child: () => logger,
  }
  await using server = await startKafka()
  await using kafka = new Kafka({ brokers: server.brokers, logger })
  const state = new Map<string, unknown>()
  const log = await TopicLog.open(kafka, { topic: 'state', apply: (key, value) => state.set(key, JSON.parse(value!)) })
  await log.append([...Array.from({ length: 100 }, () => ['bad', '{'] as const), ['good', '1']])
  await log.close()
  expect([...state]).toEqual([['good', 1]])
  expect(warnings).toMatchObject([{ topic: 'state', offset: 0, count: 100 }])
})
