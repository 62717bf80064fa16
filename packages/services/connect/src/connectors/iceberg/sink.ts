/** Appends or upserts records into Iceberg tables, exactly once. Accepts the settings of Apache Iceberg's own sink. */

import { backoffMs, drained, Mutex } from '@ottla/base'
import { Pattern } from '@ottla/base/pattern'
import { openObjectStore } from '@ottla/object-store'
import type { ConfigDefOf, Props } from '../../config/read.ts'
import {
  type Connector,
  type SinkContext,
  type SinkRecord,
  type SinkTask,
  sinkConnector,
  type TopicOffset,
} from '../../connector.ts'
import { isFields } from '../../data/values.ts'
import { ConfigError, DataError, RetriableError } from '../../errors.ts'
import { pause } from '../../timers.ts'
import { Catalog, usesSigV4 } from './catalog.ts'
import { type IcebergConfig, icebergConfig, otherIcebergSettings } from './config.ts'
import { readPartitionBy } from './partitions.ts'
import { partitionKey } from './positions.ts'
import type { OpenStore } from './storage.ts'
import { TableWriter, type WriterContext } from './table-writer.ts'

const MAX_TABLES = 1000
const TABLE_NAME = /^[^.\p{Cc}]{1,255}(\.[^.\p{Cc}]{1,255}){1,9}$/u

type Context = SinkContext<ConfigDefOf<IcebergConfig>>

export const icebergSink: Connector = sinkConnector({
  class: 'org.apache.iceberg.connect.IcebergSinkConnector',
  version: '1.0.0',
  config: icebergConfig,
  otherSettings: otherIcebergSettings,
  validate: validateConfig,
  open: (context) => IcebergTask.open(context, openObjectStore),
})

export class IcebergTask implements SinkTask {
  readonly #context: Context
  readonly #writerContext: WriterContext
  readonly #routes: readonly (readonly [table: string, values: Pattern | null])[]
  readonly #writers = new Map<string, TableWriter>()
  /** The offsets after the last received records, and after the records committed to all tables. */
  readonly #receivedOffsets = new Map<string, TopicOffset>()
  #committedOffsets = new Map<string, TopicOffset>()
  readonly #closed = new AbortController()
  /** The error of a background commit, thrown by the worker's next call. */
  #failure: Error | null = null
  /** After a failed commit, the task takes no records, and its status shows why. */
  #isCommitOverdue = false
  /** Serializes writes, commits and revocations. */
  readonly #mutex = new Mutex()

  /** Rejects with a RetriableError if the catalog is unavailable. */
  static async open(context: Context, openStore: OpenStore): Promise<IcebergTask> {
    const [problem] = Object.entries(validateConfig(context.config, context.props))
    if (problem !== undefined) throw new ConfigError(problem.join(': '))
    const task = new IcebergTask(context, openStore)
    try {
      await task.#writerContext.catalog.settings()
      for (const [table] of task.#routes) await task.#writerOf(table)
    } catch (error) {
      await task.close()
      throw error
    }
    void task.#commitPeriodically()
    return task
  }

  private constructor(context: Context, openStore: OpenStore) {
    const { config, props, signal } = context
    this.#context = context
    this.#writerContext = { ...context, openStore, catalog: new Catalog(config, props, signal, context.logger) }
    this.#routes = config['iceberg.tables'].map((table) => {
      const regex = props[`iceberg.table.${table}.route-regex`]
      return [table, regex === undefined ? null : Pattern.ofConfig(regex)]
    })
  }

  write(records: readonly SinkRecord[]): Promise<void> {
    return this.#runExclusive(async () => {
      const bytes = [...this.#writers.values()].reduce((sum, writer) => sum + writer.bytes, 0)
      if (this.#isCommitOverdue || bytes >= this.#context.config['ottla.buffer.bytes']) await this.#commit()
      const byWriter = new Map<TableWriter, SinkRecord[]>()
      for (const record of records) {
        try {
          for (const table of this.#tablesOf(record)) {
            const writer = this.#writers.get(table) ?? (await this.#writerOf(table))
            if (byWriter.has(writer)) byWriter.get(writer)!.push(record)
            else byWriter.set(writer, [record])
          }
        } catch (error) {
          if (!(error instanceof DataError)) throw error
          await this.#context.reject(record, error)
        }
      }
      for (const [writer, own] of byWriter) await writer.add(own)
      for (const record of records) {
        const { originalTopic: topic = record.topic, partition, offset } = record
        this.#receivedOffsets.set(partitionKey(record), { topic, partition, offset: offset + 1 })
      }
    })
  }

  flush(): Promise<readonly TopicOffset[]> {
    return this.#runExclusive(async () => [...this.#committedOffsets.values()])
  }

  checkCopy(): Promise<void> {
    return this.#runExclusive(async () => {
      for (const writer of this.#writers.values()) await writer.load()
    })
  }

  onLogChanged(): Promise<void> {
    return this.commit()
  }

  onPartitionsRevoked(partitions: readonly Omit<TopicOffset, 'offset'>[]): void {
    const sources = new Set(partitions.map(partitionKey))
    // Queued behind a running commit, which still needs its rows, and ahead of later calls.
    void this.#mutex.runExclusive(() => {
      for (const writer of this.#writers.values()) writer.drop(sources)
      for (const source of sources) {
        this.#receivedOffsets.delete(source)
        this.#committedOffsets.delete(source)
      }
    })
  }

  /** Discards buffered rows, which the next task reads again. */
  async close(): Promise<void> {
    this.#closed.abort()
    await drained(this.#mutex)
    for (const writer of this.#writers.values()) await writer.close()
  }

  /** Commits the buffered rows now. */
  commit(): Promise<void> {
    return this.#runExclusive(() => this.#commit())
  }

  async #commit(): Promise<void> {
    this.#isCommitOverdue = true
    for (const writer of this.#writers.values()) await writer.commit()
    this.#isCommitOverdue = false
    this.#committedOffsets = new Map(this.#receivedOffsets)
  }

  async #commitPeriodically(): Promise<void> {
    const { config, reportRetry } = this.#context
    const signal = AbortSignal.any([this.#context.signal, this.#closed.signal])
    const intervalMs = config['iceberg.control.commit.interval-ms']
    for (let failures = 0; this.#failure === null;) {
      const waitMs = failures === 0 ? intervalMs : Math.min(intervalMs, backoffMs(failures, 500, 30_000))
      await pause(waitMs, signal)
      if (signal.aborted) return
      try {
        await this.commit()
        if (failures > 0) reportRetry(null)
        failures = 0
      } catch (error) {
        if (signal.aborted) return
        failures++
        reportRetry((error as Error).message)
        if (!(error instanceof RetriableError)) this.#failure = error as Error
      }
    }
  }

  #tablesOf({ value }: SinkRecord): readonly string[] {
    const { 'iceberg.tables.route-field': field, 'iceberg.tables.dynamic-enabled': isDynamic } = this.#context.config
    if (value === null && !this.#context.config['iceberg.tables.upsert-mode-enabled']) return []
    if (field === null) return this.#context.config['iceberg.tables']
    let found = value
    for (const name of field.split('.')) found = isFields(found) && Object.hasOwn(found, name) ? found[name] : null
    if (!['string', 'number', 'bigint', 'boolean'].includes(typeof found)) {
      throw new DataError(`cannot choose a table: the record has no string or number in the route field ${field}`)
    }
    const route = String(found)
    if (isDynamic) return [route.toLowerCase()]
    return this.#routes.filter(([, values]) => values!.matches(route)).map(([table]) => table)
  }

  async #writerOf(table: string): Promise<TableWriter> {
    const Failure = this.#context.config['iceberg.tables.dynamic-enabled'] ? DataError : ConfigError
    if (!TABLE_NAME.test(table)) throw new Failure('a table name must have the form NAMESPACE.TABLE')
    if (this.#writers.size >= MAX_TABLES) {
      throw new Failure(`cannot open another table: a task can write to at most ${MAX_TABLES} tables`)
    }
    const writer = new TableWriter(table, this.#writerContext)
    if (!(await writer.isUsable())) {
      throw new Failure(`table ${table} does not exist. Create it, or set iceberg.tables.auto-create-enabled=true`)
    }
    this.#writers.set(table, writer)
    return writer
  }

  #runExclusive<T>(work: () => Promise<T>): Promise<T> {
    return this.#mutex.runExclusive(() => (this.#failure === null ? work() : Promise.reject(this.#failure)))
  }
}

/** Validates settings that depend on each other. */
function validateConfig(config: IcebergConfig, props: Props): Readonly<Record<string, string>> {
  const problems: Record<string, string> = {}
  const { 'iceberg.tables': tables, 'iceberg.tables.dynamic-enabled': isDynamic } = config
  const hasRoute = config['iceberg.tables.route-field'] !== null
  if (isDynamic === tables.length > 0) {
    problems['iceberg.tables'] = 'Set either iceberg.tables or iceberg.tables.dynamic-enabled'
  } else if (!tables.every((table) => TABLE_NAME.test(table))) {
    problems['iceberg.tables'] = 'Write NAMESPACE.TABLE'
  }
  if (isDynamic && !hasRoute) problems['iceberg.tables.route-field'] = 'Specify the field that contains the table name'
  for (const table of tables) {
    if (hasRoute === (props[`iceberg.table.${table}.route-regex`] !== undefined)) continue
    problems['iceberg.tables.route-field'] = `Set both this and iceberg.table.${table}.route-regex, or neither`
  }
  for (const [name, value] of Object.entries(props)) {
    const [, table] = /^iceberg\.table\.(.+)\.(?:partition-by|commit-branch|route-regex|id-columns)$/.exec(name) ?? []
    if (table !== undefined && !isDynamic && !tables.includes(table)) problems[name] = `Add ${table} to iceberg.tables`
    try {
      if (/^iceberg\..*partition-by$/.test(name)) readPartitionBy(value)
      if (/^iceberg\..*\.route-regex$/.test(name)) Pattern.ofConfig(value)
    } catch (error) {
      problems[name] = (error as Error).message
    }
  }
  return { ...problems, ...validateUpserts(config, props), ...validateAuthentication(config) }
}

function validateUpserts(config: IcebergConfig, props: Props): Readonly<Record<string, string>> {
  if (config['iceberg.tables.upsert-mode-enabled']) {
    return config['iceberg.tables.route-field'] === null
      ? {}
      : {
          'iceberg.tables.route-field':
            'Upserts cannot be routed, because a tombstone has no fields. Use a connector for each table',
        }
  }
  const idSettings = Object.keys(props).filter((name) => /^iceberg\..*id-columns$/.test(name) && props[name] !== '')
  return Object.fromEntries(idSettings.map((name) => [name, 'Requires iceberg.tables.upsert-mode-enabled=true']))
}

function validateAuthentication(config: IcebergConfig): Readonly<Record<string, string>> {
  const problems: Record<string, string> = {}
  const hasLogin = (config['iceberg.catalog.token'] ?? config['iceberg.catalog.credential']) !== null
  const type = config['iceberg.catalog.rest.auth.type']
  if (hasLogin ? usesSigV4(config) || type === 'none' : type === 'oauth2') {
    problems['iceberg.catalog.rest.auth.type'] =
      'oauth2 requires iceberg.catalog.token or credential, and other authentication types accept neither'
  }
  const region = config['iceberg.catalog.rest.signing-region'] ?? config['iceberg.catalog.client.region']
  if (usesSigV4(config) && region === null) problems['iceberg.catalog.rest.signing-region'] = 'SigV4 requires a region'
  return problems
}
