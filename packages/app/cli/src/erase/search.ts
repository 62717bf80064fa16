/** Finds the records whose key is the id of a person. */
import { type Kafka, type PartitionRange, readRanges } from '@ottla/client'
import { Progress } from '../client/progress.ts'

export interface KeyMatches {
  /** Excludes tombstones. */
  records: number
  /** The partitions of these records. */
  readonly partitions: Set<number>
  /** The largest timestamp, including tombstones. */
  newestMs: number
}

/** Scans all partitions, because partitioners vary. Includes aborted records, which are also on disk. */
export async function search(kafka: Kafka, topics: readonly string[], id: string): Promise<Map<string, KeyMatches>> {
  const { offsets } = kafka.admin()
  const ranges: PartitionRange[] = []
  for (const topic of topics) {
    const [starts, ends] = await Promise.all([offsets.list(topic, 'start'), offsets.list(topic, 'end')])
    const startOf = new Map(starts.map(({ partition, offset }) => [partition, offset]))
    for (const { partition, offset: to } of ends) ranges.push({ topic, partition, from: startOf.get(partition)!, to })
  }
  const idBytes = Buffer.from(id)
  const found = new Map<string, KeyMatches>()
  const progress = new Progress(
    'searching',
    ranges.reduce((sum, { from, to }) => sum + to! - from, 0),
  )
  const take: Parameters<typeof readRanges>[2] = (records) => {
    progress.done += records.length
    for (const { topic, partition, key, value, timestamp } of records) {
      if (key === null || !idBytes.equals(key)) continue
      const entry = found.get(topic) ?? { records: 0, partitions: new Set(), newestMs: 0 }
      found.set(topic, entry)
      entry.newestMs = Math.max(entry.newestMs, timestamp < 0 ? kafka.engine.world.clock.now() : timestamp)
      if (value === null) continue
      entry.records++
      entry.partitions.add(partition)
    }
    return Promise.resolve(null)
  }
  await readRanges(kafka, ranges, take, { isolationLevel: 'read_uncommitted' }).finally(() => progress.end())
  return found
}
