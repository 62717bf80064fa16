import { expect, it } from 'vitest'
import { metadataPartitionOf } from './records.ts'

it('chooses the partition that Apache Kafka chooses', () => {
  expect(metadataPartitionOf({ topic: 't', topicId: 'yE4eNa7MTA2qTjH64PSIKQ', index: 0 }, 5)).toBe(2)
})
