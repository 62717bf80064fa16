import { execFileSync } from 'node:child_process'
import { expect, it } from 'vitest'

// The warning appears once per process, and other test files share this one.
const PROGRAM = `
  import { Kafka, Partitioners } from '${new URL('../kafkajs.ts', import.meta.url).href}'
  const kafka = new Kafka({ brokers: ['localhost:9092'], logCreator: () => ({ log }) => console.log(log.message) })
  process.env.KAFKAJS_NO_PARTITIONER_WARNING = '1'
  kafka.producer()
  delete process.env.KAFKAJS_NO_PARTITIONER_WARNING
  kafka.producer({ createPartitioner: Partitioners.LegacyPartitioner })
  console.log('defaults')
  kafka.producer()
  kafka.producer()`

it('warns once that keys are partitioned unlike in KafkaJS 1, unless the application has made its choice', () => {
  const output = execFileSync(process.execPath, ['--input-type=module', '--eval', PROGRAM], { encoding: 'utf8' })
  expect(output).toMatch(/^defaults\n.*LegacyPartitioner.*\n$/)
})
