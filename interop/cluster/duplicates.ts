// Finds records that are in a log twice, and says which producer wrote each copy.

import type { Kafka } from '@ottla/client'
import { broker } from '@ottla/client/internal'
import {
  batchLeaderEpoch,
  batchProducerEpoch,
  batchProducerId,
  createFetchRequestFetchPartition,
  createFetchRequestFetchTopic,
  EMPTY_BYTES,
  FetchRequestType,
  toSingleBuffer,
} from '@ottla/protocol'

export interface StoredRecord {
  readonly value: string
  readonly partition: number
  readonly offset: number
}

interface Copy extends StoredRecord {
  readonly producerId: number
  readonly producerEpoch: number
  readonly leaderEpoch: number
}

/**
 * Describes each value with several copies, except those that no broker can prevent.
 *
 * A broker recognizes a repeated batch only within one producer epoch. If a broker becomes the leader between two
 * pipelined requests, it refuses the first one, and the second one is out of order. librdkafka then bumps its epoch,
 * and sends all unconfirmed batches again, also those that the old leader has replicated. It does the same with Apache
 * Kafka (https://github.com/confluentinc/librdkafka/issues/4953). So a value that starts with `librdkafkaPrefix` may be
 * there once for each epoch of its producer. For other clients, every second copy is a fault.
 */
export async function describeDuplicates(
  kafka: Kafka,
  topic: string,
  stored: ReadonlyMap<string, readonly StoredRecord[]>,
  librdkafkaPrefix: string,
): Promise<string[]> {
  const faults: string[] = []
  for (const [value, records] of stored) {
    if (records.length === 1) continue
    const copies = await Promise.all(records.map((record) => copyOf(kafka, topic, record)))
    const distinct = (key: keyof Copy): number => new Set(copies.map((copy) => copy[key])).size
    const isEpochBump = distinct('producerId') === 1 && distinct('producerEpoch') === copies.length
    if (isEpochBump && value.startsWith(librdkafkaPrefix)) {
      console.log(`      librdkafka has sent a record again with a new epoch: ${JSON.stringify(copies)}`)
    } else {
      faults.push(JSON.stringify(copies))
    }
  }
  return faults
}

async function copyOf(kafka: Kafka, topic: string, record: StoredRecord): Promise<Copy> {
  const { partition, offset: fetchOffset } = record
  const [described] = await kafka.admin().topics.describe(topic)
  const partitions = [createFetchRequestFetchPartition({ partition, fetchOffset, partitionMaxBytes: 1 })]
  const request = FetchRequestType.create({ topics: [createFetchRequestFetchTopic({ topic, partitions })] })
  const leader = broker(described!.partitions[partition]!.leader!)
  const { responses } = await kafka.engine.call(FetchRequestType, request, leader, {
    maxVersion: 12,
    errorOf: (response) => response.responses[0]?.partitions[0]?.errorCode ?? response.errorCode,
  })
  const batch = toSingleBuffer(responses[0]!.partitions[0]!.records ?? EMPTY_BYTES)
  return {
    ...record,
    producerId: batchProducerId(batch, 0),
    producerEpoch: batchProducerEpoch(batch, 0),
    leaderEpoch: batchLeaderEpoch(batch, 0),
  }
}
