/** The consumed position in each Kafka log, kept in a table property that every commit updates. */
import * as v from 'valibot'
import type { SinkRecord } from '../../connector.ts'
import type { Table } from './metadata.ts'

export interface Position {
  /** The offset of the next record. */
  readonly offset: number
  /** The highest timestamp so far, in ms. A newer record cannot be in the table, whatever its offset. */
  readonly timestamp: number
  /** The leader epoch and the fingerprint of the last record. */
  readonly leaderEpoch?: number | undefined
  readonly fingerprint?: string | undefined
  /** The first record that the table received from this log. */
  readonly first?: { readonly offset: number; readonly fingerprint?: string | undefined } | undefined
}

/** Keyed by `logKey`. */
export type Positions = Map<string, Position>

const integerSchema = v.pipe(v.number(), v.safeInteger())
const recordEntries = { offset: integerSchema, fingerprint: v.optional(v.string()) }
const positionSchema = v.object({
  ...recordEntries,
  timestamp: v.number(),
  leaderEpoch: v.optional(integerSchema),
  first: v.optional(v.object(recordEntries)),
})
const storedPositionsSchema = v.pipe(v.string(), v.parseJson(), v.record(v.string(), positionSchema))

export function partitionKey(of: Pick<SinkRecord, 'topic' | 'originalTopic' | 'partition'>): string {
  return `${of.originalTopic ?? of.topic}-${of.partition}`
}

/** `TOPIC-PARTITION@CLUSTER_ID/TOPIC_ID` */
export function logKey(record: Pick<SinkRecord, 'topic' | 'originalTopic' | 'partition' | 'log'>): string {
  const { log } = record
  return log === undefined ? partitionKey(record) : `${partitionKey(record)}@${log.clusterId}/${log.topicId}`
}

export function partitionKeyOfLog(key: string): string {
  return key.split('@', 1)[0]!
}

export function positionsProperty(connector: string, branch: string): string {
  return `ottla.offsets.${connector}${branch === 'main' ? '' : `@${branch}`}`
}

export function readPositions(table: Table, property: string): Positions {
  const { success, output } = v.safeParse(storedPositionsSchema, table.properties[property] ?? '{}')
  if (!success) {
    throw new Error(`property ${property} of ${table.name} is damaged. Copy it from an earlier metadata file`)
  }
  return new Map(Object.entries(output))
}

/** The first release keyed positions by partition alone. Each becomes the position of the first log that is read. */
export function migratePositions(positions: Positions, logKeys: Iterable<string>): Positions {
  const migrated = new Map(positions)
  for (const key of logKeys) {
    const position = migrated.get(partitionKeyOfLog(key))
    if (position === undefined || migrated.has(key)) continue
    migrated.delete(partitionKeyOfLog(key))
    migrated.set(key, position)
  }
  return migrated
}

/** Whether a record of the same log precedes the position. One with a higher epoch has replaced a truncated record. */
export function covers(position: Position | undefined, record: Pick<Position, 'offset' | 'leaderEpoch'>): boolean {
  return (
    position !== undefined &&
    record.offset < position.offset &&
    (record.leaderEpoch ?? -1) <= (position.leaderEpoch ?? Infinity)
  )
}

/** Combines two positions in one log. After a truncation, the later one can have the lower offset. */
export function furthestPosition(a: Position | undefined, b: Position): Position {
  if (a === undefined) return b
  const epochs = a.leaderEpoch === undefined || b.leaderEpoch === undefined ? 0 : b.leaderEpoch - a.leaderEpoch
  const { offset, leaderEpoch, fingerprint } = (epochs || b.offset - a.offset) >= 0 ? b : a
  return { offset, timestamp: Math.max(a.timestamp, b.timestamp), leaderEpoch, fingerprint, first: a.first }
}

export function mergePositions(committed: Positions, buffered: Positions): Positions {
  const merged = new Map(committed)
  for (const [key, next] of buffered) {
    merged.set(key, furthestPosition(merged.get(key), next))
  }
  return merged
}
