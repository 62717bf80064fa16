/** The consumed position of each Kafka partition, kept in a table property that every commit updates. */
import * as v from 'valibot'
import type { SinkRecord } from '../../connector.ts'
import type { Table } from './metadata.ts'

export interface Position {
  /** The offset of the next record. */
  readonly offset: number
  /** The highest timestamp so far, in ms. A newer record at a lower offset indicates a recreated topic. */
  readonly timestamp: number
}

/** Keyed by `TOPIC-PARTITION`. */
export type Positions = Map<string, Position>

const stored = v.pipe(
  v.string(),
  v.parseJson(),
  v.record(v.string(), v.object({ offset: v.pipe(v.number(), v.safeInteger()), timestamp: v.number() })),
)

export function partitionKey(of: Pick<SinkRecord, 'topic' | 'originalTopic' | 'partition'>): string {
  return `${of.originalTopic ?? of.topic}-${of.partition}`
}

export function positionsProperty(connector: string, branch: string): string {
  return `ottla.offsets.${connector}${branch === 'main' ? '' : `@${branch}`}`
}

export function positionsOf(table: Table, property: string): Positions {
  const { success, output } = v.safeParse(stored, table.properties[property] ?? '{}')
  if (!success) throw new Error(`the property ${property} of ${table.name} is damaged. Copy it from the last snapshot`)
  return new Map(Object.entries(output))
}

export function furthest(a: Position | undefined, b: Position): Position {
  if (a === undefined) return b
  return { offset: Math.max(a.offset, b.offset), timestamp: Math.max(a.timestamp, b.timestamp) }
}
