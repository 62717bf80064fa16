/** Adds incremental snapshots, table refreshes, heartbeats and offsets to the changes from a database log. */

import type { SourceProgress, SourceRecord, TaskContext } from '../../connector.ts'
import { struct } from '../../data/schema.ts'
import type { Fields } from '../../data/values.ts'
import type { ReadContext } from '../../worker/cluster-source.ts'
import type { StreamItem } from './envelope.ts'
import type { SnapshotDatabase } from './snapshot/chunks.ts'
import { IncrementalSnapshots } from './snapshot/incremental.ts'
import { type SyncContext, type TableSource, TableSync } from './table-mode/table-sync.ts'

export type Records = readonly (SourceRecord | SourceProgress)[]

type Context = SyncContext & Partial<ReadContext & Pick<TaskContext<never>, 'reportRetry'>>

const schemaNameOptions = (name: string) => ({ name: `io.debezium.connector.common.${name}`, version: 1 })
const HEARTBEAT_KEY_SCHEMA = struct({ serverName: { type: 'string' } }, schemaNameOptions('ServerNameKey'))
const HEARTBEAT_VALUE_SCHEMA = struct({ ts_ms: { type: 'int64' } }, schemaNameOptions('Heartbeat'))

/** Lives as long as the task, across database reconnections. */
export class ChangeStream {
  readonly #context: Context
  readonly #source: Fields
  readonly #snapshots: IncrementalSnapshots
  /** null unless the connector is in table mode. */
  readonly #tableSync: TableSync | null
  /** The log position, and the complete offset last passed to the worker. */
  #position: Fields = {}
  #offset: Fields = {}
  #lastHeartbeatAtMs = 0
  /** In table mode: true from the first record of a database transaction until its commit. */
  #isInTransaction = false

  /** `stored` is the offset with which the task starts. */
  constructor(context: Context, stored: Fields | null) {
    this.#context = context
    this.#source = { server: context.config['topic.prefix'] }
    this.#snapshots = new IncrementalSnapshots(context, stored)
    this.#tableSync = context.config['ottla.table.mode']
      ? new TableSync(context, context.compactedTopics!, stored)
      : null
  }

  /** Call when the stream skips part of the log. In table mode, this takes the place of a snapshot. */
  invalidateTables(mayHaveLostKeys = false): void {
    this.#tableSync?.resyncAll(mayHaveLostKeys)
    this.#isInTransaction = false
  }

  /**
   * `start` is the offset at which `batches` begins. Batches may be empty. Each is yielded before the next query, so a
   * connection failure cannot lose it.
   */
  async *follow(
    batches: AsyncIterable<readonly StreamItem[]>,
    start: Fields,
    database: SnapshotDatabase,
    tableSource?: TableSource,
  ): AsyncIterable<Records> {
    this.#snapshots.discardChunk()
    await this.#tableSync?.connect(tableSource!)
    this.#moveTo(start)
    for await (const batch of batches) {
      if (this.#tableSync !== null) yield* this.#syncTables(this.#tableSync, tableSource!, batch)
      else if (batch.length > 0) yield this.#records(batch)
      if (await this.#snapshots.advance(database)) {
        yield [this.#progress()]
      }
      if (!this.#isInTransaction) yield* this.#heartbeat(database)
      // An idle database yields no records that would show the recovery.
      this.#context.reportRetry?.(null)
      this.#context.reportFailure?.(this.#tableSync?.problem ?? null)
    }
  }

  /** An event takes effect after the records before it, and its offset is sent only afterwards. */
  async *#syncTables(sync: TableSync, source: TableSource, batch: readonly StreamItem[]): AsyncIterable<Records> {
    let items: StreamItem[] = []
    for (const item of batch) {
      if ('event' in item) {
        yield* this.#transactions(items)
        await sync.apply(item)
        items = []
      }
      items.push('topic' in item && !sync.admits(item) ? { source: item.source, offset: item.offset } : item)
    }
    yield* this.#transactions(items)
    const checkpoint = () => ({ source: this.#source, offset: this.#offset })
    for await (const records of sync.refresh(source, checkpoint, this.#isInTransaction)) {
      yield [...records, this.#progress()]
    }
  }

  /** Yields the complete transactions apart from an incomplete one, because the worker commits only between batches. */
  *#transactions(items: readonly StreamItem[]): Iterable<Records> {
    const marked: StreamItem[] = []
    let completeCount = 0
    for (const item of items) {
      if ('topic' in item) this.#isInTransaction = true
      if ('isCommit' in item) {
        if (!this.#isInTransaction) continue
        this.#isInTransaction = false
      }
      marked.push({ ...item, continuesTransaction: this.#isInTransaction })
      if (!this.#isInTransaction) completeCount = marked.length
    }
    if (completeCount > 0) yield this.#records(marked.slice(0, completeCount))
    if (completeCount < marked.length) yield this.#records(marked.slice(completeCount))
  }

  #progress(): SourceProgress {
    const progress = { source: this.#source, offset: this.#moveTo(this.#position) }
    return { ...progress, ...(this.#isInTransaction && { continuesTransaction: true }) }
  }

  /**
   * One change may have several records, such as a deletion and its tombstone. Only the last one gets the new offset,
   * so a restart between them loses nothing.
   */
  #records(batch: readonly StreamItem[]): Records {
    const all: (SourceRecord | SourceProgress)[] = []
    let group: (SourceRecord | SourceProgress)[] = []
    for (const [index, entry] of batch.entries()) {
      if ('change' in entry) group = group.concat(this.#snapshots.observe(entry))
      else group.push(entry)
      if (batch[index + 1]?.offset === entry.offset) continue
      const last = group.pop() ?? { source: this.#source }
      for (const record of group) all.push({ ...record, offset: this.#offset })
      all.push({ ...last, offset: this.#moveTo(entry.offset) })
      group = []
    }
    return all
  }

  #moveTo(position: Fields): Fields {
    this.#position = position
    this.#offset = { ...position, ...this.#snapshots.stored, ...this.#tableSync?.stored }
    return this.#offset
  }

  async *#heartbeat(database: SnapshotDatabase): AsyncIterable<Records> {
    const { config, logger } = this.#context
    const { 'heartbeat.interval.ms': intervalMs, 'heartbeat.action.query': query, 'topic.prefix': serverName } = config
    const now = Date.now()
    if (intervalMs <= 0 || now < this.#lastHeartbeatAtMs + intervalMs) return
    this.#lastHeartbeatAtMs = now
    const prefix = config['topic.heartbeat.prefix'] ?? config['heartbeat.topics.prefix']
    const topic = config['topic.heartbeat.name'] ?? `${prefix}${config['topic.delimiter']}${serverName}`
    const content = {
      key: { serverName },
      keySchema: HEARTBEAT_KEY_SCHEMA,
      value: { ts_ms: now },
      valueSchema: HEARTBEAT_VALUE_SCHEMA,
    }
    yield [{ topic, partition: 0, ...content, source: this.#source, offset: this.#offset }]
    if (query.trim() === '') return
    try {
      await database.execute(query)
    } catch (error) {
      if (database.isRetriable(error)) throw error
      logger.log('warn', 'heartbeat.action.query failed', { reason: (error as Error).message })
    }
  }
}
