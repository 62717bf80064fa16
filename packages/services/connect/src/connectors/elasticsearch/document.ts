/** Converts records to bulk API operations. */
import type { SinkRecord } from '../../connector.ts'
import { toJson } from '../../converters/json-value.ts'
import { textOf } from '../../converters/simple.ts'
import { isFields } from '../../data/values.ts'
import { DataError } from '../../errors.ts'
import type { SearchConfig } from './config.ts'

const MAX_NAME_BYTES = 255

/** Index names must be lower case. */
export function indexOf(config: SearchConfig, topic: string): string {
  const mapped = config['topic.index.map'].find((pair) => pair.startsWith(`${topic}:`))?.slice(topic.length + 1)
  return (mapped ?? topic).toLowerCase().slice(0, MAX_NAME_BYTES)
}

/** The bulk request lines for a record, or null if it changes nothing. Throws a DataError. */
export function operationOf(config: SearchConfig, record: SinkRecord): string | null {
  const ignoresKey = config['key.ignore'] || config['topic.key.ignore'].includes(record.topic)
  const { topic, partition, offset, value, valueSchema } = record
  if (value === null) {
    const behavior = config['behavior.on.null.values'].toUpperCase()
    // Without keys, there is no document to delete.
    if (behavior === 'IGNORE' || (behavior === 'DELETE' && (ignoresKey || record.key === null))) return null
    if (behavior === 'FAIL') throw new DataError('the record has no value. See behavior.on.null.values')
  }
  const target = { _index: indexOf(config, topic), _id: ignoresKey ? `${topic}+${partition}+${offset}` : idOf(record) }
  // External versioning makes a redelivered record a no-op.
  const version = ignoresKey ? {} : { version: versionOf(config, record), version_type: 'external' }
  if (value === null) return `${JSON.stringify({ delete: { ...target, ...version } })}\n`
  const document = toJson(valueSchema, value, { decimals: 'NUMERIC' })
  if (!isFields(document)) throw new DataError('a document needs a value that is an object with fields')
  if (config['write.method'].toUpperCase() === 'INSERT') {
    return `${JSON.stringify({ index: { ...target, ...version } })}\n${JSON.stringify(document)}\n`
  }
  const update = { update: { ...target, retry_on_conflict: 5 } }
  return `${JSON.stringify(update)}\n${JSON.stringify({ doc: document, doc_as_upsert: true })}\n`
}

function idOf({ key, keySchema }: SinkRecord): string {
  if (key === null) throw new DataError('the record has no key for the id of the document. See key.ignore')
  if (typeof key !== 'object') return textOf(keySchema, key)
  throw new DataError('the id of a document must be a string or a number, and not an object. See key.ignore')
}

function versionOf(config: SearchConfig, { headers, offset }: SinkRecord): number {
  const name = config['external.version.header']
  if (name === null) return offset
  const version = Number(headers.findLast(({ key }) => key === name)?.value ?? Number.NaN)
  if (Number.isSafeInteger(version) && version >= 0) return version
  throw new DataError(`the header ${name} is not a version`)
}
