/**
 * `org.apache.kafka.connect.storage.SimpleHeaderConverter`: headers are strings, and their types are guessed from the
 * text.
 */
import { parseJson } from '@ottla/base'
import {
  type Data,
  dateSchema,
  LogicalType,
  NULL_DATA,
  type Schema,
  timeSchema,
  timestampSchema,
} from '../data/schema.ts'
import type { Converter } from './converter.ts'
import { textOf } from './simple.ts'

const INTEGER_SCHEMAS: readonly (readonly [bits: number, Schema])[] = [
  [8, { type: 'int8' }],
  [16, { type: 'int16' }],
  [32, { type: 'int32' }],
  [64, { type: 'int64' }],
]

export const headerConverter: Converter = {
  toBytes: (_topic, { schema, value }) => ((value ?? null) === null ? null : Buffer.from(stringOf(schema, value))),
  fromBytes: (_topic, bytes) => (bytes === null ? NULL_DATA : inferValue(bytes.toString())),
}

/** The schema determines a time's format. Apache Kafka uses the value, so times before 1970 lose their date. */
function stringOf(schema: Schema | null, value: unknown): string {
  const text = textOf(schema, value)
  if (schema?.name === LogicalType.date) return text.slice(0, text.indexOf('T'))
  return schema?.name === LogicalType.time ? text.slice(text.indexOf('T') + 1) : text
}

export function inferValue(text: string): Data {
  if (text === 'null') return NULL_DATA
  if (text === 'true' || text === 'false') return { schema: { type: 'boolean' }, value: text === 'true' }
  if (/^-?\d{1,19}$/.test(text)) return parseInteger(text)
  if (/^-?\d+\.\d+(?:[eE][+-]?\d+)?$/.test(text)) return { schema: { type: 'double' }, value: Number(text) }
  if (/^\d{4}-\d\d-\d\d$/.test(text)) return parseTime(dateSchema, text, text)
  if (/^\d\d:\d\d:\d\d\.\d{3}Z$/.test(text)) return parseTime(timeSchema, `1970-01-01T${text}`, text)
  if (/^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z$/.test(text)) return parseTime(timestampSchema, text, text)
  if (/^[[{]/.test(text)) {
    try {
      return { schema: null, value: parseJson(text) }
    } catch {
      // Not valid JSON, so treat it as a string.
    }
  }
  return stringData(text)
}

const stringData = (text: string): Data => ({ schema: { type: 'string' }, value: text })

function parseInteger(text: string): Data {
  const value = BigInt(text)
  const found = INTEGER_SCHEMAS.find(([bits]) => BigInt.asIntN(bits, value) === value)
  if (found === undefined || String(value) !== text) return stringData(text)
  return { schema: found[1], value: parseJson(text) }
}

function parseTime(schema: Schema, iso: string, text: string): Data {
  const value = new Date(iso)
  return Number.isNaN(value.getTime()) ? stringData(text) : { schema, value }
}
