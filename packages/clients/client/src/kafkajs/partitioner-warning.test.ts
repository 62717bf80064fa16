import { expect, it, vi } from 'vitest'

it('warns once that keys are partitioned unlike in KafkaJS 1, unless the application has made its choice', async () => {
  vi.resetModules()
  const { Kafka, Partitioners } = await import('../kafkajs.ts')
  const log = vi.fn()
  const kafka = new Kafka({ brokers: ['localhost:9092'], logCreator: () => log })
  vi.stubEnv('KAFKAJS_NO_PARTITIONER_WARNING', '1')
  kafka.producer()
  vi.unstubAllEnvs()
  kafka.producer({ createPartitioner: Partitioners.LegacyPartitioner })
  expect(log).not.toHaveBeenCalled()
  kafka.producer()
  kafka.producer()
  expect(log).toHaveBeenCalledOnce()
  expect(JSON.stringify(log.mock.calls)).toContain('LegacyPartitioner')
})
