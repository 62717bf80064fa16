import { createFetchRequest, FetchRequestType, nextBatch, readRecords, toSingleBuffer } from '@ottla/protocol'
import { type Engine, leaderOf } from '../internal.ts'

export interface StoredRecord {
  readonly partition: number
  readonly offset: number
  readonly key: string | null
  readonly value: string | null
  readonly headers: readonly string[]
}

/** Reads all records of a partition, without a consumer. */
export async function readPartition(engine: Engine, topic: string, partition: number): Promise<StoredRecord[]> {
  const records: StoredRecord[] = []
  const [info] = await engine.topics([topic])
  for (let offset = 0; ;) {
    const request = createFetchRequest({
      maxWaitMs: 0,
      minBytes: 0,
      maxBytes: 10_000_000,
      sessionEpoch: -1,
      topics: [
        {
          topic,
          topicId: info!.id,
          partitions: [
            {
              partition,
              currentLeaderEpoch: -1,
              fetchOffset: offset,
              lastFetchedEpoch: -1,
              logStartOffset: -1,
              partitionMaxBytes: 10_000_000,
              replicaDirectoryId: 'AAAAAAAAAAAAAAAAAAAAAA',
              highWatermark: 2n ** 63n - 1n,
              unknownTags: null,
            },
          ],
          unknownTags: null,
        },
      ],
    })
    const response = await engine.call(FetchRequestType, request, leaderOf(topic, partition))
    const bytes = toSingleBuffer(response.responses[0]?.partitions[0]?.records ?? [])
    const before = offset
    for (let at = 0, size = nextBatch(bytes, 0); size > 0; at += size, size = nextBatch(bytes, at)) {
      const read = readRecords(bytes, at)
      if (read.records === null) throw new Error(read.error)
      for (const record of read.records) {
        if (record.offset < offset) continue
        records.push({
          partition,
          offset: record.offset,
          key: record.key?.toString() ?? null,
          value: record.value?.toString() ?? null,
          headers: record.headers.map(({ key, value }) => `${key}=${value?.toString() ?? 'null'}`),
        })
        offset = record.offset + 1
      }
    }
    if (offset === before) return records
  }
}
