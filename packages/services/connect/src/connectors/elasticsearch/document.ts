/** Converts records to bulk API operations. */
import type { SinkRecord } from '../../connector.ts'
import { toJson } from '../../converters/json-value.ts'
import { textOf } from '../../converters/simple.ts'
import { isFields } from '../../data/values.ts'
import { DataError } from '../../errors.ts'
import type { SearchConfig } from './config.ts'

const MAX_NAME_BYTES = 255
const MAX_ID_BYTES = 512

/** Index names must be lower case. */
export function indexNameOf(config: SearchConfig, topic: string): string {
  const mapped = config['topic.index.map'].find((pair) => pair.startsWith(`${topic}:`))?.slice(topic.length + 1)
  return (mapped ?? topic).toLowerCase().slice(0, MAX_NAME_BYTES)
}

export interface Operation {
  readonly record: SinkRecord
  /** `create` is for ids that are derived from the offset. */
  readonly action: 'create' | 'index' | 'update' | 'delete'
  readonly target: { readonly _index: string; readonly _id: string }
  readonly version: { readonly version: number; readonly version_type: 'external' | 'external_gte' } | null
  /** The document as JSON. null for a deletion. */
  readonly source: string | null
}

/** The lines of an operation in a bulk request. */
export function formatBulkLines({ action, target, version, source }: Operation): string {
  if (action === 'update') {
    return `${JSON.stringify({ update: { ...target, retry_on_conflict: 5 } })}\n{"doc":${source},"doc_as_upsert":true}\n`
  }
  const header = `${JSON.stringify({ [action]: { ...target, ...version } })}\n`
  return source === null ? header : `${header}${source}\n`
}

/** Returns null if the record changes nothing. Throws a DataError. */
export function operationOf(config: SearchConfig, record: SinkRecord): Operation | null {
  const ignoresKey = config['key.ignore'] || config['topic.key.ignore'].includes(record.topic)
  const { topic, partition, offset, value, valueSchema } = record
  if (value === null) {
    const behavior = config['behavior.on.null.values'].toUpperCase()
    // Without keys, there is no document to delete.
    if (behavior === 'IGNORE' || (behavior === 'DELETE' && (ignoresKey || record.key === null))) return null
    if (behavior === 'FAIL') {
      throw new DataError('cannot index the record: the record has no value. See behavior.on.null.values')
    }
  }
  const target = {
    _index: indexNameOf(config, topic),
    _id: ignoresKey ? `${topic}+${partition}+${offset}` : documentIdOf(record),
  }
  if (target._id === '' || Buffer.byteLength(target._id) > MAX_ID_BYTES) {
    throw new DataError(`a document id must be 1 to ${MAX_ID_BYTES} bytes long`)
  }
  // Updates cannot have external versions, so the version of an upserted document is unrelated to any offset.
  const isUpsert = config['write.method'].toUpperCase() === 'UPSERT'
  const version = ignoresKey || isUpsert ? null : versionOf(config, record)
  if (value === null) return { record, action: 'delete', target, version, source: null }
  const document = toJson(valueSchema, value, { decimals: 'NUMERIC', useDefaults: 'if-required', hasDatesInMs: true })
  if (!isFields(document)) throw new DataError('the record value must be a struct or a map to be indexed as a document')
  const keyedAction = isUpsert ? 'update' : 'index'
  return { record, action: ignoresKey ? 'create' : keyedAction, target, version, source: JSON.stringify(document) }
}

function documentIdOf({ key, keySchema }: SinkRecord): string {
  if (key === null) throw new DataError('the record has no key to use as the document id. See key.ignore')
  if (typeof key !== 'object') return textOf(keySchema, key)
  throw new DataError('a document id must be a string or a number, not an object. See key.ignore')
}

function versionOf(config: SearchConfig, { headers, offset }: SinkRecord): Operation['version'] {
  const name = config['external.version.header']
  if (name === null) return { version: offset, version_type: 'external_gte' }
  const version = Number(headers.findLast(({ key }) => key === name)?.value ?? Number.NaN)
  if (Number.isSafeInteger(version) && version >= 0) return { version, version_type: 'external' }
  throw new DataError(`header ${name} does not contain a valid document version`)
}
