import { Kafka } from '@ottla/client'
import { expect, test } from 'vitest'
import { KafkaStreams, StreamsBuilder } from '../index.ts'

test.each([
  [{ processingGuarantee: 'exactly_once' }, "must be one of 'at_least_once', 'exactly_once_v2'"],
  [{ processingGuarantee: true }, '`processingGuarantee` must be'],
  [{ 'commit.interval.ms': 1 }, 'Did you mean commitIntervalMs?'],
  [{ processingExceptionHandler: 'skip' }, "must be one of 'fail', 'continue'"],
  [{ threads: 2 }, /no option `threads`.*numStreamThreads/],
  [{ applicationId: undefined }, '`applicationId` is required'],
  [{ kafka: undefined }, '`kafka` is required'],
])('refuses the options %o', async (wrong: object, message) => {
  await using kafka = new Kafka({ brokers: ['localhost:9092'] })
  const topology = new StreamsBuilder().build()
  expect(() => new KafkaStreams(topology, { kafka, applicationId: 'app', ...wrong })).toThrow(message)
})
