import { expect, it } from 'vitest'
import { Partitioners } from '../kafkajs.ts'
import { legacyMurmur2 } from './partitioners.ts'

const led = (partitionId: number, leader: number) => {
  return { partitionId, leader, partitionErrorCode: 0, replicas: [], isr: [] }
}

it('computes the same hash as KafkaJS 1, including its rounding errors', () => {
  // These values are from KafkaJS 2.2.4. In Java, the hash of "kafka" is -798503068.
  const hashes = ['', 'a', 'ab', 'abc', 'abcd', 'kafka', 'a-longer-key-0123456789'].map((key) => {
    return legacyMurmur2(Buffer.from(key))
  })
  expect(hashes).toEqual([275646684, -809885833, -1686076413, 1545667907, -2139815384, 840273835, -1969880274])
})

it('assigns records without a key in turn to the partitions with a leader', () => {
  const choose = Partitioners.DefaultPartitioner()
  const partitionMetadata = [led(0, 1), led(1, -1), led(2, 2)]
  const chosen = [0, 0, 0, 0].map(() => choose({ topic: 't', partitionMetadata, message: { value: '' } }))
  expect(new Set(chosen.slice(0, 2))).toEqual(new Set([0, 2]))
  expect(chosen.slice(2)).toEqual(chosen.slice(0, 2))
})
