/** Turns the events of a change stream into records. */

import type { SourceProgress, SourceRecord } from '../../connector.ts'
import type { Schema } from '../../data/schema.ts'
import type { Fields } from '../../data/values.ts'
import { type BsonDocument, encodeDocument } from './bson.ts'
import { type Driver, parseUri } from './connection.ts'
import { type Formatter, formatJson } from './json.ts'
import { copiesExisting, type MongoSourceConfig, parseNamespaceMap } from './source-config.ts'

const TEXT_SCHEMA: Schema = { type: 'string' }
const BYTES_SCHEMA: Schema = { type: 'bytes' }

export class MongoRecords {
  /** The source partition. */
  readonly source: Fields
  readonly #driver: Driver
  readonly #config: MongoSourceConfig
  readonly #namespaceMap: ReadonlyMap<string, string>

  constructor(driver: Driver, config: MongoSourceConfig) {
    const { 'connection.uri': uri, database, collection } = config
    this.#driver = driver
    this.#config = config
    this.#namespaceMap = new Map(Object.entries(parseNamespaceMap(config)))
    const namespace = `${parseUri(uri).servers}/${database}${collection === '' ? '' : `.${collection}`}`
    this.source = { ns: config['offset.partition.name'] || namespace }
  }

  /** `token` is the change stream's resume token. `copyStart` is set during the initial copy. */
  progress(token: unknown, copyStart?: string): SourceProgress {
    const _id = formatJson(this.#driver, token, 'DefaultJson')
    return { source: this.source, offset: copyStart === undefined ? { _id } : { _id, copy: 'true', copyStart } }
  }

  record(document: BsonDocument, copyStart?: string): SourceRecord | SourceProgress {
    const _id = document.get('_id')
    const ns = document.get('ns') as ReadonlyMap<string, string> | undefined
    const documentKey = document.get('documentKey') as BsonDocument | undefined
    const fullDocument = document.get('fullDocument') as BsonDocument | null | undefined
    const config = this.#config
    const progress = this.progress(_id, copyStart)
    const topic = this.#topicOf(ns?.get('db'), ns?.get('coll'))
    const isBare = config['publish.full.document.only']
    const isTombstone = isBare && config['publish.full.document.only.tombstone.on.delete'] && fullDocument === undefined
    const value = isBare ? (fullDocument ?? null) : document
    if (topic === '' || (value === null && !isTombstone)) return progress
    let keyDocument = (config['change.stream.document.key.as.key'] ? documentKey : undefined) ?? new Map([['_id', _id]])
    // A change's key includes the shard key, which a copied document's lacks, and which can change.
    if (copiesExisting(config) && keyDocument.has('_id')) keyDocument = new Map([['_id', keyDocument.get('_id')]])
    const [key, keySchema] = this.#serialize(keyDocument, config['output.format.key'])
    if (value === null) return { ...progress, topic, key, keySchema, value }
    const [written, valueSchema] = this.#serialize(value, config['output.format.value'])
    return { ...progress, topic, key, keySchema, value: written, valueSchema }
  }

  #serialize(document: BsonDocument, format: string): readonly [unknown, Schema] {
    if (format === 'bson') return [encodeDocument(this.#driver, document), BYTES_SCHEMA]
    return [
      formatJson(this.#driver, document, this.#config['output.json.formatter'].split('.').at(-1) as Formatter),
      TEXT_SCHEMA,
    ]
  }

  /** Empty if the event belongs to no database. */
  #topicOf(database = '', collection = ''): string {
    if (database === '') return ''
    const { 'topic.prefix': prefix, 'topic.suffix': suffix, 'topic.separator': separator } = this.#config
    const names = this.#namespaceMap
    const whole = names.get(`${database}.${collection}`) ?? (names.has(database) ? undefined : names.get('*'))
    const middle = whole === undefined ? [names.get(database) ?? database, collection] : [whole]
    return [prefix, ...middle, suffix].filter((part) => part !== '').join(separator)
  }
}
