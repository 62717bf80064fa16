/** Converts records to write operations. All functions can throw a DataError. */

import { randomUUID } from 'node:crypto'
import { Decimal } from '@ottla/base'
import type { AnyBulkWriteOperation, Document } from 'mongodb'
import type { SinkRecord } from '../../connector.ts'
import { fieldOf, LogicalType, type Schema } from '../../data/schema.ts'
import { entriesOf, isFields, kindOf } from '../../data/values.ts'
import { DataError } from '../../errors.ts'
import type { Driver } from './connection.ts'
import { parseDocuments } from './json.ts'
import { type MongoSinkConfig, strategyOf } from './sink-config.ts'

export type Write = AnyBulkWriteOperation

/** null if the record changes nothing. */
export function writeOf(driver: Driver, config: MongoSinkConfig, record: SinkRecord): Write | null {
  const key = (): Document => documentOf(driver, record.key, record.keySchema, 'key')
  const isEvent = config['change.data.capture.handler'] !== ''
  if (record.value === null) {
    if (isEvent || !config['delete.on.null.values']) return null
    const whole = key()
    const isWhole = strategyOf(config['document.id.strategy']) === 'FullKey' || !('_id' in whole)
    return { deleteOne: { filter: equalityFilter({ _id: isWhole ? whole : (whole['_id'] as unknown) }) } }
  }
  const value = documentOf(driver, record.value, record.valueSchema, 'value')
  if (isEvent) return writeOfEvent(value)
  const { _id: given, ...fields } = value
  const isKept = given !== undefined && !config['document.id.strategy.overwrite.existing']
  const _id: unknown = isKept ? given : idOf(driver, config, record, key, value)
  const filter = equalityFilter({ _id })
  const document: Document = { _id, ...fields }
  switch (strategyOf(config['writemodel.strategy'])) {
    case 'InsertOneDefault':
      return { insertOne: { document } }
    case 'UpdateOneDefault':
      return { updateOne: { filter, update: { $set: fields }, upsert: true } }
    case 'UpdateOneTimestamps': {
      const now = new Date()
      return {
        updateOne: {
          filter,
          update: { $set: { ...fields, _modifiedTS: now }, $setOnInsert: { _insertedTS: now } },
          upsert: true,
        },
      }
    }
    case 'ReplaceOneBusinessKey':
      if (!isFields(_id) || _id instanceof driver.BSON.BSONValue) {
        throw new DataError(
          'ReplaceOneBusinessKeyStrategy needs an id with fields. Use PartialValueStrategy, and set document.id.strategy.overwrite.existing',
        )
      }
      return { replaceOne: { filter: equalityFilter(_id), replacement: fields, upsert: true } }
    default:
      return { replaceOne: { filter, replacement: document, upsert: true } }
  }
}

/** Prevents a record from injecting operators such as `$ne` into a filter. */
function equalityFilter(fields: Document): Document {
  return Object.fromEntries(Object.entries(fields).map(([name, value]: [string, unknown]) => [name, { $eq: value }]))
}

function idOf(
  driver: Driver,
  config: MongoSinkConfig,
  record: SinkRecord,
  key: () => Document,
  value: Document,
): unknown {
  const provided = ({ _id }: Document, part: string): unknown => {
    if ((_id ?? null) === null) throw new DataError(`document.id.strategy needs the field _id in the ${part}`)
    return _id
  }
  switch (strategyOf(config['document.id.strategy'])) {
    case 'Uuid':
      return randomUUID()
    case 'KafkaMetaData':
      return `${record.topic}#${record.partition}#${record.offset}`
    case 'FullKey':
      return key()
    case 'ProvidedInKey':
      return provided(key(), 'key')
    case 'ProvidedInValue':
      return provided(value, 'value')
    case 'PartialValue': {
      const names = config['document.id.strategy.partial.value.projection.list']
      const isAllowed = config['document.id.strategy.partial.value.projection.type'].toLowerCase() === 'allowlist'
      const fields = Object.entries(value).filter(([name]) => names.includes(name) === isAllowed)
      // An empty filter would match any document.
      if (fields.length === 0) throw new DataError('the value has none of the fields of its id')
      return Object.fromEntries(fields)
    }
    default:
      return new driver.ObjectId()
  }
}

interface Event {
  readonly operationType?: string
  readonly documentKey: Document
  readonly fullDocument?: Document | null
  readonly updateDescription: {
    readonly updatedFields: Document
    readonly removedFields: readonly string[]
    readonly truncatedArrays?: readonly unknown[]
  }
}

/** Replays a change stream event from another collection. */
function writeOfEvent(event: Document): Write | null {
  const { operationType, documentKey, fullDocument, updateDescription } = event as Event
  if (operationType === undefined)
    throw new DataError('the value is not an event of a change stream, because it has no operationType')
  if (!['insert', 'replace', 'update', 'delete'].includes(operationType)) return null
  if (!('_id' in documentKey)) throw new DataError('the event has no documentKey with an _id')
  const filter = equalityFilter(documentKey)
  if (operationType === 'delete') return { deleteOne: { filter } }
  if (isFields(fullDocument)) return { replaceOne: { filter, replacement: fullDocument, upsert: true } }
  const { updatedFields, removedFields, truncatedArrays = [] } = updateDescription
  if (truncatedArrays.length > 0) {
    throw new DataError(
      'the update has shortened an array. Set change.stream.full.document=updateLookup for the source',
    )
  }
  return {
    updateOne: {
      filter,
      update: { $set: updatedFields, $unset: Object.fromEntries(removedFields.map((name) => [name, ''])) },
    },
  }
}

/** A string is JSON, and bytes are BSON. */
function documentOf(driver: Driver, value: unknown, schema: Schema | null, part: string): Document {
  if (value instanceof Uint8Array) return driver.BSON.deserialize(value, { promoteValues: false, bsonRegExp: true })
  const document =
    typeof value === 'string' ? parseDocuments(driver, value) : bsonOf(driver, value, schema ?? undefined)
  if (isFields(document) && !(document instanceof driver.BSON.BSONValue)) return document
  throw new DataError(
    `the ${part} must have fields, but it is ${kindOf(value)}. The transformation HoistField puts it into a field`,
  )
}

function bsonOf(driver: Driver, value: unknown, schema: Schema | undefined): unknown {
  if ((value ?? null) === null) return null
  if (schema?.name === LogicalType.decimal || value instanceof Decimal)
    return driver.Decimal128.fromString(String(value as string))
  if (typeof value === 'bigint') return driver.Long.fromBigInt(value)
  if (typeof value === 'number') {
    const type = schema?.type ?? (Number.isSafeInteger(value) ? 'int64' : 'double')
    return type === 'int64'
      ? driver.Long.fromNumber(value)
      : type.startsWith('int')
        ? new driver.Int32(value)
        : new driver.Double(value)
  }
  if (Array.isArray(value)) return value.map((item) => bsonOf(driver, item, schema?.items))
  if (!isFields(value) && !(value instanceof Map)) return value
  const inner = (name: string): Schema | undefined => schema?.values ?? (schema && fieldOf(schema, name)?.schema)
  return Object.fromEntries(
    entriesOf(value).map(([name, one]) => [String(name), bsonOf(driver, one, inner(String(name)))]),
  )
}
