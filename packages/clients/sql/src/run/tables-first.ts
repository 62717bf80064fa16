import {
  type ConsumerRecord,
  type Kafka,
  type PartitionRange,
  type ReadOptions,
  readRanges,
  type TopicPartition,
} from '@ottla/client'

type RecordsHandler = (records: readonly ConsumerRecord[]) => Promise<ConsumerRecord | null>

const keyOf = ({ topic, partition }: TopicPartition): string => `${topic}/${partition}`

/**
 * Wraps the handler of a live read, so that a stream's records are preceded by all updates that its tables had when
 * the records were fetched. `tables` holds the offsets at which the live read of those topics begins.
 */
export function tablesFirst(
  kafka: Kafka,
  tables: readonly PartitionRange[],
  process: RecordsHandler,
  options: ReadOptions,
): RecordsHandler {
  const topics = [...new Set(tables.map(({ topic }) => topic))]
  if (topics.length === 0) return process
  const positions = new Map(tables.map((range) => [keyOf(range), range.from]))
  /** The last record that was read ahead, until the live read delivers it too. */
  const readAheadTo = new Map<string, number>()

  const readAhead = async (): Promise<void> => {
    const ends = await kafka.admin().offsets.list(topics, 'end', { isolation: 'committed' })
    const ranges = ends.map((end) => ({ ...end, from: positions.get(keyOf(end)) ?? 0, to: end.offset }))
    const processAhead: RecordsHandler = (records) => {
      readAheadTo.set(keyOf(records[0]!), records.at(-1)!.offset)
      return process(records)
    }
    await readRanges(kafka, ranges, processAhead, { ...options, includesNewPartitions: false })
    for (const range of ranges) positions.set(keyOf(range), range.to)
  }

  return async (records) => {
    const last = records.at(-1)!
    if (!topics.includes(last.topic)) {
      // This batch holds a part of the budget, so another read could wait for it forever.
      if (options.responseBudget?.isUnderPressure !== true) await readAhead()
      return await process(records)
    }
    const key = keyOf(last)
    const processedOffset = readAheadTo.get(key) ?? -1
    if (last.offset >= processedOffset) readAheadTo.delete(key)
    if (last.offset <= processedOffset) return null
    positions.set(key, last.offset + 1)
    return await process(records.filter(({ offset }) => offset > processedOffset))
  }
}
