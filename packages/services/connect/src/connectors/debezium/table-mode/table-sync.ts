/**
 * Keeps each topic equal to its table where the log alone cannot: initially, after TRUNCATE, and after DDL that changes
 * rows without logging them. The package's README lists the steps of a refresh.
 */

import { createHash, randomUUID } from 'node:crypto'
import { shellQuote } from '@ottla/base/escape'
import type { SourceContext, SourceRecord } from '../../../connector.ts'
import type { Schema } from '../../../data/schema.ts'
import type { Fields } from '../../../data/values.ts'
import type { CompactedTopics } from '../../../worker/compacted-topics.ts'
import { captureRequestOf } from '../../../worker/resync-requests.ts'
import type { CaptureContext } from '../config.ts'
import type { CapturedTable, Checkpoint, TableEvent } from '../envelope.ts'
import { tableTopic } from '../names.ts'
import { literalNameOf } from '../patterns.ts'
import type { ChunkReader, Key } from '../snapshot/chunks.ts'
import type { TableId } from '../table-filter.ts'
import { ContractWatcher } from './contract-watcher.ts'
import { DescriptorPublisher, type TableIdentity } from './descriptor-publisher.ts'
import { checkDistinctTopics } from './validate.ts'

const OFFSET_FIELD = 'ottla_tables'
/** Matches no version of a table. */
const STALE = ''
const NO_KEY: Schema = { type: 'struct', fields: [] }
const TOPIC_CHECK_INTERVAL_MS = 5000
const MISSING_TABLE_POLL_INTERVAL_MS = 2000

export interface VersionedTable {
  readonly name: TableId
  /** Changes with the table's definition. */
  readonly version: string
}

export interface TableScan {
  readonly table: CapturedTable
  /** The `source` field of the records. */
  readonly source: Fields
  readonly reader: ChunkReader
}

/** Belongs to one connection. */
export interface TableSource {
  /** How often to look for new versions. Infinity if the log reports DDL. */
  readonly pollIntervalMs: number
  /** Throws a ConfigError if a table cannot be captured completely. */
  list(): Promise<readonly VersionedTable[]>
  /** Resolves to a test of whether the stream has passed the current end of the log. */
  barrier(): Promise<() => boolean>
  /** Resolves once queries see every transaction that has been streamed. */
  untilVisible(): Promise<void>
  /**
   * Blocks DDL, but not writes, during `read`. Resolves to null if the table's columns have changed. `read` must
   * never wait for Kafka: a migration that waits for this lock also blocks all of the application's queries.
   */
  withLock<T>(table: VersionedTable, read: () => Promise<T>): Promise<T | null>
  /** Requires the lock, as does the result's reader. */
  scan(table: VersionedTable): Promise<TableScan>
}

interface TopicState {
  /** A digest of the topic id. */
  readonly id?: string
  readonly partitions?: number
  /** A digest of the key's encoding. */
  readonly key?: string | undefined
  /** A digest of the table version that all rows have. Absent until the first refresh completes. */
  readonly version?: string
  /** These two are published once the table is current. */
  readonly generation?: string
  readonly request?: string
}

export type SyncContext = CaptureContext & Pick<SourceContext<never>, 'offsetOf'>

const digest = (value: unknown): string =>
  createHash('sha256').update(JSON.stringify(value)).digest('base64url').slice(0, 11)

/** Lives as long as the task. Its state is part of the offset, so a crash repeats whatever was not committed. */
export class TableSync {
  readonly #context: SyncContext
  readonly #topics: CompactedTopics
  readonly #descriptors: DescriptorPublisher
  readonly #contracts: ContractWatcher
  /** By topic: why it no longer follows its table. The other tables continue. */
  readonly #problems = new Map<string, string>()
  /** The topics that take no records until they are recreated. */
  readonly #grownTopics = new Set<string>()
  readonly #topicIds = new Map<string, string>()
  readonly #states: Map<string, TopicState>
  readonly #preparedTopics = new Set<string>()
  readonly #keyDigests = new WeakMap<Schema, string>()
  #stored: Fields | null = null
  #nextPollAtMs = 0
  #nextTopicCheckAtMs = 0
  #capturedTopics: readonly string[] = []
  /** When each missing table was first missed, by qualified name. */
  #missingSinceMs: ReadonlyMap<string, number> = new Map()
  /** The tables to refresh once the stream has no more changes from their earlier versions. */
  #pending: { readonly tables: readonly VersionedTable[]; readonly isReached: () => boolean } | null = null

  constructor(context: SyncContext, topics: CompactedTopics, offset: Fields | null) {
    this.#context = context
    this.#topics = topics
    this.#contracts = new ContractWatcher(topics)
    this.#descriptors = new DescriptorPublisher(topics, context.props['name']!)
    this.#states = new Map(JSON.parse((offset?.[OFFSET_FIELD] as string | undefined) ?? '[]') as [string, TopicState][])
  }

  /** The fields to add to each offset. */
  get stored(): Fields {
    this.#stored ??= { [OFFSET_FIELD]: JSON.stringify([...this.#states]) }
    return this.#stored
  }

  /** Why some tables are not captured, or null. */
  get problem(): string | null {
    return this.#problems.size === 0 ? null : [...this.#problems.values()].join(' | ')
  }

  /** Call for each new connection, before streaming. Throws a ConfigError for an unsuitable table or topic. */
  async connect(source: TableSource): Promise<void> {
    await this.#poll(source)
  }

  /** Call when the log cannot vouch for any table. Copies are reconciled only if the topics may have lost keys. */
  resyncAll(mayHaveLostKeys: boolean): void {
    for (const topic of this.#states.keys()) {
      if (mayHaveLostKeys) this.#resync(topic)
      else this.#invalidate(topic)
    }
  }

  /** All earlier records must have been yielded to the worker. */
  async apply({ event, name }: TableEvent): Promise<void> {
    if (event === 'stale') {
      for (const topic of name === null ? this.#states.keys() : [this.#topicOf(name)]) this.#invalidate(topic)
      this.#nextPollAtMs = 0
      return
    }
    await this.#clear(this.#topicOf(name))
  }

  /** False if the record would not replace earlier records of its row. That stops its table until a refresh. */
  admits({ topic, keySchema = NO_KEY }: SourceRecord): boolean {
    if (this.#grownTopics.has(topic)) return false
    const key = this.#keyDigests.get(keySchema) ?? digest([keySchema, this.#context.props['key.converter']])
    this.#keyDigests.set(keySchema, key)
    const known = this.#states.get(topic)?.key
    if (known === undefined) this.#update(topic, { key })
    else if (known !== key) this.#stop(topic, `the key of topic ${topic} has changed its columns, types or converter`)
    return (known ?? key) === key
  }

  /**
   * Call between batches. Yields the rows of outdated tables, unless that would divide a streamed transaction, and an
   * empty batch whenever `stored` has changed.
   */
  async *refresh(
    source: TableSource,
    checkpoint: () => Checkpoint,
    isInTransaction = false,
  ): AsyncIterable<readonly SourceRecord[]> {
    if (performance.now() >= this.#nextTopicCheckAtMs) await this.#checkTopics()
    if (this.#contracts.poll()) this.#nextPollAtMs = 0
    if (this.#pending === null && performance.now() >= this.#nextPollAtMs) await this.#poll(source)
    if (isInTransaction || this.#pending?.isReached() !== true) return
    const { tables } = this.#pending
    this.#pending = null
    await source.untilVisible()
    for (const table of tables) yield* this.#refreshTable(source, table, checkpoint)
  }

  async #poll(source: TableSource): Promise<void> {
    const all = await source.list()
    const topics = all.map(({ name }) => this.#topicOf(name))
    checkDistinctTopics(
      all.map(({ name }) => name.join('.')),
      topics,
    )
    for (const topic of topics) {
      await this.#prepare(topic)
      await this.#contracts.add(topic)
    }
    this.#capturedTopics = topics
    await this.#checkTopics()
    // A table that is captured again later has missed changes.
    const captured = new Set(topics)
    for (const topic of this.#states.keys()) {
      if (captured.has(topic)) continue
      this.#invalidate(topic)
      this.#problems.delete(topic)
    }
    await this.#descriptors.withdrawExcept(captured)
    const tables: VersionedTable[] = []
    for (const table of all) {
      const identity = this.#identityOf(table)
      const request = captureRequestOf(this.#context.offsetOf, identity.table)
      if (request !== (this.#states.get(identity.topic)!.request ?? '')) this.#resync(identity.topic, { request })
      await this.#describeOnce(source, table)
      const state = this.#states.get(identity.topic)!
      if (state.version === this.#versionOf(table)) {
        await this.#descriptors.complete(identity, state)
      } else {
        await this.#descriptors.reading(identity, 0)
        if (!this.#grownTopics.has(identity.topic)) tables.push(table)
      }
    }
    this.#pending = tables.length === 0 ? null : { tables, isReached: await source.barrier() }
    this.#checkMissingTables(captured)
    const intervalMs = this.#missingSinceMs.size > 0 ? MISSING_TABLE_POLL_INTERVAL_MS : source.pollIntervalMs
    this.#nextPollAtMs = performance.now() + intervalMs
  }

  /** An outdated table is described by its refresh instead, because its earlier rows may still be in the stream. */
  async #describeOnce(source: TableSource, table: VersionedTable): Promise<void> {
    const identity = this.#identityOf(table)
    const { version, key } = this.#states.get(identity.topic)!
    if (this.#descriptors.hasSchemas(identity) || (key !== undefined && version !== this.#versionOf(table))) return
    const scan = await source.withLock(table, () => source.scan(table))
    if (scan !== null) await this.#describe(identity, scan)
  }

  /** Needs no row. From then on, queries can depend on the key. False if the table is stopped. */
  async #describe(identity: TableIdentity, { table, source }: TableScan): Promise<boolean> {
    const nulls = table.layout.names.map(() => null)
    const [sample] = table.records({ op: 'r', before: null, after: nulls, source }, { source: {}, offset: {} })
    if (!this.admits(sample!)) return false
    this.#descriptors.setSchemas(identity, await this.#topics.schemasOf(sample!))
    return true
  }

  /**
   * Reports a table that was captured, and is still listed by name, if it stays missing. Tables that match only a
   * wildcard may come and go, like the temporary tables of an online migration.
   */
  #checkMissingTables(capturedTopics: ReadonlySet<string>): void {
    const { config, props } = this.#context
    const topicOf = (name: string): string => {
      const [owner, ...table] = name.split('.')
      return this.#topicOf([owner!, table.join('.')])
    }
    const missing = config['table.include.list']
      .flatMap((pattern) => literalNameOf(pattern) ?? [])
      .filter((name) => this.#states.has(topicOf(name)) && !capturedTopics.has(topicOf(name)))
    const nowMs = performance.now()
    this.#missingSinceMs = new Map(missing.map((name) => [name, this.#missingSinceMs.get(name) ?? nowMs]))
    for (const [name, sinceMs] of this.#missingSinceMs) {
      if (nowMs - sinceMs < config['ottla.missing.table.timeout.ms']) continue
      this.#problems.set(
        topicOf(name),
        `table ${name} was renamed or dropped, so its topic and its copies no longer follow it. Restore the table, or repeat \`ottla connect create\` with --name ${shellQuote(props['name']!)} and the current --tables. A renamed table gets a new topic`,
      )
    }
  }

  /** A recreated topic needs all rows again. Added partitions would move keys. */
  async #checkTopics(): Promise<void> {
    for (const { name: topic, id, partitions } of await this.#topics.describe(this.#capturedTopics)) {
      this.#topicIds.set(topic, id)
      const known = this.#states.get(topic)
      if (known?.id !== digest(id)) {
        if (known?.id !== undefined) await this.#topics.prepare(topic)
        this.#grownTopics.delete(topic)
        this.#update(topic, { id: digest(id), partitions: partitions.length, key: undefined })
        this.#invalidate(topic)
        this.#nextPollAtMs = 0
      } else if (partitions.length > known.partitions!) {
        this.#grownTopics.add(topic)
        this.#stop(topic, `topic ${topic} has grown from ${known.partitions} to ${partitions.length} partitions`)
      }
    }
    this.#nextTopicCheckAtMs = performance.now() + TOPIC_CHECK_INTERVAL_MS
  }

  async *#refreshTable(
    source: TableSource,
    table: VersionedTable,
    checkpoint: () => Checkpoint,
  ): AsyncIterable<readonly SourceRecord[]> {
    const identity = this.#identityOf(table)
    const { topic } = identity
    const version = this.#versionOf(table)
    const earlier = await this.#topics.written(topic)
    const scan = await source.withLock(table, () => source.scan(table))
    if (scan === null) {
      this.#nextPollAtMs = 0
      return
    }
    this.#invalidate(topic)
    if (!(await this.#describe(identity, scan))) return
    this.#problems.delete(topic)
    await this.#descriptors.reading(identity, 0)
    this.#context.logger.log('info', 'reading all rows of a table', { table: identity.table })
    let lastKey: Key | null = null
    let rowsRead = 0
    const readPage = () => scan.reader.page(lastKey, this.#context.config['snapshot.fetch.size'])
    do {
      const page = await source.withLock(table, readPage)
      if (page === null) {
        this.#nextPollAtMs = 0
        return
      }
      lastKey = page.end
      yield page.rows.flatMap((after) =>
        scan.table.records({ op: 'r', before: null, after, source: scan.source }, checkpoint()),
      )
      rowsRead += page.rows.length
      await this.#descriptors.reading(identity, rowsRead)
    } while (lastKey !== null)
    const isUnknown = this.#states.get(topic)!.version === undefined
    if ((await this.#topics.deleteKeys(topic, earlier)) > 0 && isUnknown) {
      // Records of unknown origin may encode a key differently, so a tombstone may have deleted a row that exists.
      this.#update(topic, { version: STALE })
      this.#nextPollAtMs = 0
    } else {
      this.#update(topic, { version })
      const startOffsets = earlier.toSorted((left, right) => left.partition - right.partition).map(({ to }) => to)
      await this.#descriptors.complete(identity, this.#states.get(topic)!, startOffsets)
    }
    yield []
  }

  #stop(topic: string, cause: string): void {
    this.#invalidate(topic)
    this.#problems.set(
      topic,
      `${cause}, so new records would not replace earlier ones. The other tables continue. To capture this one again, run \`ottla topic delete ${shellQuote(topic)}\``,
    )
  }

  async #clear(topic: string): Promise<void> {
    await this.#prepare(topic)
    await this.#topics.deleteKeys(topic, await this.#topics.written(topic))
  }

  async #prepare(topic: string): Promise<void> {
    if (this.#preparedTopics.has(topic)) return
    await this.#topics.prepare(topic)
    await this.#topics.allowMigrations(topic)
    this.#preparedTopics.add(topic)
  }

  /** Unlike after a migration, copies may have rows that the topic has lost. */
  #resync(topic: string, change: TopicState = {}): void {
    this.#invalidate(topic)
    this.#update(topic, { ...change, generation: digest(randomUUID()) })
  }

  #invalidate(topic: string): void {
    if (this.#states.get(topic)?.version !== undefined) this.#update(topic, { version: STALE })
  }

  #update(topic: string, change: TopicState): void {
    this.#states.set(topic, { ...this.#states.get(topic), ...change })
    this.#stored = null
  }

  /** Excluding or masking a column also changes every row, as does a contract. */
  #versionOf({ name: table, version }: VersionedTable): string {
    const { props } = this.#context
    const rules = Object.keys(props)
      .filter((name) => name.startsWith('column.'))
      .sort()
    const contract = this.#contracts.of(this.#topicOf(table))
    return digest([version, rules.map((name) => [name, props[name]]), ...(contract === '' ? [] : [contract])])
  }

  #identityOf({ name }: VersionedTable): TableIdentity {
    const topic = this.#topicOf(name)
    return { topic, table: name.join('.'), topicId: this.#topicIds.get(topic)! }
  }

  #topicOf(name: TableId): string {
    return tableTopic(this.#context.config, name)
  }
}
