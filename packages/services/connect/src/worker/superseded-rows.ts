/**
 * Finds the rows that a table's copy must skip: those with outdated column types, whose key has a later record.
 * Compaction may remove them at any time, so skipping them cannot change the result. Writing them would create a target
 * with the old types, or fail in one with the new types.
 */
import type { ConsumerRecord, OffsetRange } from '@ottla/client'
import type { Schema } from '../data/schema.ts'

/** Bounds memory, for all partitions together. A partition with more keys than its share is read several times. */
const MAX_KEYS_IN_MEMORY = 1_000_000
const INITIAL_TAIL_LENGTH = 16

export interface TopicReader {
  /** The committed records of each partition. */
  ranges(): Promise<readonly OffsetRange[]>
  read(
    ranges: readonly OffsetRange[],
    each: (records: readonly ConsumerRecord[]) => void | Promise<void>,
  ): Promise<void>
  /** Resolves to null unless the sink receives the record as a row. */
  rowOf(record: ConsumerRecord): Promise<{ readonly valueSchema: Schema | null } | null>
}

/** The latest offset of each key that occurs between `from` and `to`. */
interface OffsetMap {
  readonly from: number
  readonly to: number
  readonly latest: ReadonlyMap<string, number>
}

export class SupersededRows {
  readonly #topic: TopicReader
  readonly #maxKeys: number
  /** The newest row's schema, and the records that existed when it was determined. */
  #current: { readonly schema: Schema; readonly ranges: ReadonlyMap<number, OffsetRange> } | null = null
  #knownCurrent = new WeakSet<Schema>()
  readonly #offsetMaps = new Map<number, OffsetMap>()

  constructor(topic: TopicReader, maxKeys: number = MAX_KEYS_IN_MEMORY) {
    this.#topic = topic
    this.#maxKeys = maxKeys
  }

  /** Whether the newest row is known to have each of these columns with the same type. Such rows are never skipped. */
  isCurrent(schema: Schema): boolean {
    if (this.#knownCurrent.has(schema)) return true
    if (this.#current === null) return false
    const columns = new Set(columnsOf(this.#current.schema))
    if (!columnsOf(schema).every((column) => columns.has(column))) return false
    this.#knownCurrent.add(schema)
    return true
  }

  /** `schema` describes the row in `record`. Rejects with the reader's errors, after which it may be called again. */
  async includes({ partition, offset, key }: ConsumerRecord, schema: Schema): Promise<boolean> {
    if (this.#current === null) {
      const ranges = await this.#topic.ranges()
      this.#setCurrent((await this.#newestSchema(ranges)) ?? schema, ranges)
    }
    if (key === null || this.isCurrent(schema)) return false
    const range = this.#current!.ranges.get(partition)
    if (range === undefined || offset >= range.to) {
      this.#setCurrent(schema, await this.#topic.ranges())
      return false
    }
    let map = this.#offsetMaps.get(partition)
    if (map === undefined || offset < map.from || offset >= map.to) {
      map = await this.#buildOffsetMap({ ...range, from: offset })
      this.#offsetMaps.set(partition, map)
    }
    return (map.latest.get(key.toString('latin1')) ?? offset) > offset
  }

  /** Frees the memory for records up to this one. */
  release({ partition, offset }: ConsumerRecord): void {
    if (offset + 1 >= (this.#offsetMaps.get(partition)?.to ?? 0)) this.#offsetMaps.delete(partition)
  }

  /** Call when a partition is revoked, or when its offsets may have been reused. */
  reset(): void {
    this.#current = null
    this.#knownCurrent = new WeakSet()
    this.#offsetMaps.clear()
  }

  #setCurrent(schema: Schema, ranges: readonly OffsetRange[]): void {
    this.reset()
    this.#current = { schema, ranges: new Map(ranges.map((range) => [range.partition, range])) }
  }

  /** Searches each partition backwards, because it may end with any number of deletes. */
  async #newestSchema(ranges: readonly OffsetRange[]): Promise<Schema | null> {
    const lastRows = new Map<number, { readonly timestamp: number; readonly schema: Schema | null }>()
    const findLastRow = async (records: readonly ConsumerRecord[]): Promise<void> => {
      for (const record of records.toReversed()) {
        const row = record.value === null ? null : await this.#topic.rowOf(record)
        if (row === null) continue
        lastRows.set(record.partition, { timestamp: record.timestamp, schema: row.valueSchema })
        return
      }
    }
    for (let searched = 0, length = INITIAL_TAIL_LENGTH; ; searched = length, length *= 8) {
      const tails = ranges
        .map((range) => ({ ...range, from: Math.max(range.from, range.to - length), to: range.to - searched }))
        .filter(({ partition, from, to }) => from < to && !lastRows.has(partition))
      if (tails.length === 0) break
      await this.#topic.read(tails, findLastRow)
    }
    return [...lastRows.values()].sort((left, right) => right.timestamp - left.timestamp)[0]?.schema ?? null
  }

  async #buildOffsetMap(range: OffsetRange): Promise<OffsetMap> {
    const maxKeys = this.#maxKeys / this.#current!.ranges.size
    const latest = new Map<string, number>()
    let to = range.from
    let isFull = false
    await this.#topic.read([range], (records) => {
      for (const record of records) {
        const key = record.key?.toString('latin1')
        if (key === undefined) continue
        if (latest.has(key) || latest.size < maxKeys) latest.set(key, record.offset)
        else isFull = true
        if (!isFull) to = record.offset + 1
      }
    })
    return { from: range.from, to, latest }
  }
}

function columnsOf({ fields = [] }: Schema): readonly string[] {
  const omitDefaults = (key: string, value: unknown): unknown => (key === 'default' ? undefined : value)
  return fields.map(({ name, schema }) => JSON.stringify([name, schema], omitDefaults))
}
