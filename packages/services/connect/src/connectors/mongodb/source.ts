/** Change data capture for MongoDB, compatible with the settings, records and offsets of MongoDB's own connector. */

import { Pattern } from '@ottla/base/pattern'
import type { ChangeStreamOptions, ClientSession, Document, MongoClient, Timestamp } from 'mongodb'
import {
  type Connector,
  type SourceContext,
  type SourceProgress,
  type SourceRecord,
  sourceConnector,
} from '../../connector.ts'
import { ConfigError } from '../../errors.ts'
import { withReconnect } from '../reconnect.ts'
import { type BsonDocument, decodeDocument } from './bson.ts'
import { classifyError, createClient, type Driver, loadDriver } from './connection.ts'
import { otherMongoSourceSettings, validateTolerance } from './other-settings.ts'
import { parseDocuments } from './parse-json.ts'
import {
  copiesExisting,
  type MongoSourceConfig,
  mongoSourceConfig,
  validateMongoSourceConfig,
} from './source-config.ts'
import { MongoRecords } from './source-records.ts'

type Records = readonly (SourceRecord | SourceProgress)[]

/** A change stream cannot return raw BSON, except for the elements of an array. */
const WRAP_EVENT_STAGE = { $replaceRoot: { newRoot: { _id: '$_id', event: ['$$ROOT'] } } }
/** Bounds how long a stopping task waits for the server. */
const MAX_AWAIT_MS = 1000
const HISTORY_LOST_CODE = 286
const SYSTEM_DATABASES: readonly string[] = ['admin', 'config', 'local']

export const NO_REPLICA_SET_CODE =
  'MongoDB supports change streams only in a replica set. Start the server with --replSet rs0, and run rs.initiate() once'

export const mongoSource: Connector = sourceConnector({
  class: 'com.mongodb.kafka.connect.MongoSourceConnector',
  version: '1.0.0',
  config: mongoSourceConfig,
  otherSettings: otherMongoSourceSettings,
  validate: (config, props) => ({ ...validateMongoSourceConfig(config), ...validateTolerance(props) }),
  async *read(context) {
    const driver = await loadDriver()
    const changes = new ChangeReader(driver, context)
    yield* withReconnect(
      context,
      () => changes.read(),
      (error) => classifyError(error) === 'transient',
    )
  },
})

class ChangeReader {
  readonly #driver: Driver
  readonly #config: MongoSourceConfig
  readonly #signal: AbortSignal
  readonly #records: MongoRecords
  /** Where to resume after reconnecting. null before the first start, or while the initial copy is incomplete. */
  #start: Pick<ChangeStreamOptions, 'startAfter' | 'startAtOperationTime'> | null
  /** The cluster time of the first attempt to copy. Only the changes since then delete what that attempt has sent. */
  #copyStart: Timestamp | null

  constructor(driver: Driver, { config, signal, offsetOf }: SourceContext<typeof mongoSourceConfig>) {
    this.#driver = driver
    this.#config = config
    this.#signal = signal
    this.#records = new MongoRecords(driver, config)
    const offset = offsetOf(this.#records.source)
    this.#start =
      offset === null || 'copy' in offset ? null : { startAfter: JSON.parse(offset['_id'] as string) as unknown }
    const copyStart = offset?.['copyStart']
    this.#copyStart = typeof copyStart === 'string' ? new driver.Timestamp(BigInt(copyStart)) : null
  }

  async *read(): AsyncIterable<Records> {
    const client = await createClient(this.#driver, this.#config['connection.uri'])
    try {
      if (this.#start === null) {
        await using session = client.startSession({ causalConsistency: true })
        const { operationTime } = await client.db('admin').command({ hello: 1 }, { session })
        if (!(operationTime instanceof this.#driver.Timestamp)) throw new ConfigError(NO_REPLICA_SET_CODE)
        const { t, i } = (this.#copyStart ??= operationTime)
        if (copiesExisting(this.#config)) yield* this.#copy(client, session, this.#copyStart.toString())
        // The copy already includes the change at that time.
        this.#start = { startAtOperationTime: new this.#driver.Timestamp({ t, i: i + 1 }) }
      }
      while (!this.#signal.aborted) yield* this.#follow(client)
    } catch (error) {
      if (Number((error as { code?: unknown }).code) !== HISTORY_LOST_CODE) throw error
      throw new ConfigError(
        'the change stream history at the stored offset is no longer available. Set a new offset.partition.name to start over',
      )
    } finally {
      await client.close()
    }
  }

  /** Ends if the collection or the database is dropped. */
  async *#follow(client: MongoClient): AsyncIterable<Records> {
    const config = this.#config
    const { database, collection, 'change.stream.full.document.before.change': before } = config
    const after = config['change.stream.full.document'] || (config['publish.full.document.only'] ? 'updateLookup' : '')
    const watched =
      database === '' ? client : collection === '' ? client.db(database) : client.db(database).collection(collection)
    const stream = watched.watch<Document, { event: [Uint8Array] }>(
      [...this.#stages(config.pipeline), WRAP_EVENT_STAGE],
      {
        fieldsAsRaw: { event: true },
        ...this.#start,
        ...(after === '' ? {} : { fullDocument: after }),
        ...(before === '' ? {} : { fullDocumentBeforeChange: before }),
        batchSize: config['poll.max.batch.size'],
        maxAwaitTimeMS: Math.min(config['poll.await.time.ms'], MAX_AWAIT_MS),
      },
    )
    try {
      while (!this.#signal.aborted && !stream.closed) {
        const events: BsonDocument[] = []
        do {
          const wrapped = await stream.tryNext()
          if (wrapped !== null) events.push(decodeDocument(this.#driver, wrapped.event[0]))
        } while (stream.bufferedCount() > 0)
        // The resume token advances even without events, which keeps the stored one from expiring.
        const token: unknown = events.at(-1)?.get('_id') ?? stream.resumeToken
        if ((token ?? null) === null) continue
        const records: (SourceRecord | SourceProgress)[] = []
        for (const event of events) {
          const isMove = await this.#isMovedToOtherShard(client, event)
          records.push(isMove ? this.#records.progress(event.get('_id')) : this.#records.record(event))
        }
        this.#start = { startAfter: token }
        yield records.length === 0 ? [this.#records.progress(token)] : records
        if (events.at(-1)?.get('operationType') === 'invalidate') return
      }
    } finally {
      await stream.close()
    }
  }

  /**
   * A new shard key can move a document with a delete and an insert in one transaction, and the stream may have the
   * insert first. Any document that exists now has an insert of its own, so it needs no tombstone.
   */
  async #isMovedToOtherShard(client: MongoClient, event: BsonDocument): Promise<boolean> {
    if (event.get('operationType') !== 'delete' || !event.has('txnNumber')) return false
    const key = event.get('documentKey') as BsonDocument | undefined
    const ns = event.get('ns') as ReadonlyMap<string, string> | undefined
    if (key === undefined || key.size < 2 || ns === undefined) return false
    if (!this.#config['publish.full.document.only'] || !copiesExisting(this.#config)) return false
    const options = { projection: { _id: 1 }, readPreference: 'primary', readConcern: { level: 'majority' } } as const
    const collection = client.db(ns.get('db')).collection(ns.get('coll')!)
    return (await collection.findOne({ _id: { $eq: key.get('_id') as never } }, options)) !== null
  }

  /**
   * Each document becomes an event, as if it was inserted now. The session makes a secondary catch up first, and the
   * read concern excludes writes that a failover could roll back.
   */
  async *#copy(client: MongoClient, session: ClientSession, copyStart: string): AsyncIterable<Records> {
    const config = this.#config
    const chosen = this.#stages(config['startup.mode.copy.existing.pipeline'] || config['copy.existing.pipeline'])
    for (const [db, coll] of await this.#collections(client)) {
      const event = {
        _id: { _id: '$_id', copyingData: true },
        operationType: 'insert',
        documentKey: { _id: '$_id' },
        fullDocument: '$$ROOT',
        ns: { $literal: { db, coll } },
      }
      const stages = [...chosen, { $replaceRoot: { newRoot: event } }, ...this.#stages(config.pipeline)]
      const cursor = client
        .db(db)
        .collection(coll)
        .aggregate<Uint8Array>(stages, {
          session,
          readConcern: { level: 'majority' },
          raw: true,
          batchSize: config['poll.max.batch.size'],
        })
      while (await cursor.hasNext()) {
        yield cursor
          .readBufferedDocuments()
          .map((document) => this.#records.record(decodeDocument(this.#driver, document), copyStart))
      }
    }
  }

  async #collections(client: MongoClient): Promise<readonly (readonly [database: string, collection: string])[]> {
    const { database, collection, 'copy.existing.namespace.regex': older } = this.#config
    if (collection !== '') return [[database, collection]]
    const pattern = Pattern.ofConfig(this.#config['startup.mode.copy.existing.namespace.regex'] || older)
    const all =
      database === ''
        ? (await client.db().admin().listDatabases({ nameOnly: true, readPreference: 'primary' })).databases
        : [{ name: database }]
    const found: [string, string][] = []
    for (const { name: db } of all.filter(({ name }) => !SYSTEM_DATABASES.includes(name))) {
      for (const name of await listCollections(client, db)) {
        if (pattern.isFoundIn(`${db}.${name}`)) found.push([db, name])
      }
    }
    return found
  }

  #stages(text: string): Document[] {
    const stages = parseDocuments(this.#driver, text.trim() || '[]') as BsonDocument[]
    return stages.map((stage) => Object.fromEntries(stage))
  }
}

export async function listCollections(client: MongoClient, database: string): Promise<readonly string[]> {
  const all = await client
    .db(database)
    .listCollections({ type: 'collection' }, { nameOnly: true, authorizedCollections: true, readPreference: 'primary' })
    .toArray()
  return all
    .map(({ name }) => name)
    .filter((name) => !name.startsWith('system.'))
    .sort()
}
