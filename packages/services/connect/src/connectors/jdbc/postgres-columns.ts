/** Maps PostgreSQL result columns to schemas, by type OID. */
import type { FieldDef } from 'pg'
import { exactNumber } from '../../converters/simple.ts'
import { dateSchema, decimalSchema, type Schema, timeSchema, timestampSchema } from '../../data/schema.ts'
import type { Column } from './database.ts'

type TypeMapping = readonly [schema: Schema, read: (text: string) => unknown]

const NUMERIC_OID = 1700
const TEXT_MAPPING: TypeMapping = [{ type: 'string' }, (text) => text]
const TIMESTAMP_MAPPING: TypeMapping = [timestampSchema, parseDate]

const MAPPINGS_BY_OID: Readonly<Record<number, TypeMapping>> = {
  16: [{ type: 'boolean' }, (text) => text === 't'],
  17: [{ type: 'bytes' }, (text) => Buffer.from(text.slice(2), 'hex')],
  20: [{ type: 'int64' }, (text) => exactNumber(BigInt(text))],
  21: [{ type: 'int16' }, Number],
  23: [{ type: 'int32' }, Number],
  700: [{ type: 'float' }, Number],
  701: [{ type: 'double' }, Number],
  1082: [dateSchema, parseDate],
  1083: [timeSchema, (text) => new Date(`1970-01-01T${text}Z`)],
  1114: TIMESTAMP_MAPPING,
  1184: TIMESTAMP_MAPPING,
}

const TIME_KINDS_BY_OID: Readonly<Record<number, NonNullable<Column['time']>>> = {
  1083: 'clock',
  1114: 'local',
  1184: 'instant',
}

/** JSON, UUIDs and all unlisted types map to strings. */
export function columnOf({ name, dataTypeID: id, dataTypeModifier: modifier }: FieldDef): Column {
  const [schema, read] = id === NUMERIC_OID ? decimalMapping(modifier) : (MAPPINGS_BY_OID[id] ?? TEXT_MAPPING)
  const column: Column = { name, schema: { ...schema, optional: true }, read: (raw) => read(String(raw)) }
  if (id !== NUMERIC_OID) return id in TIME_KINDS_BY_OID ? { ...column, time: TIME_KINDS_BY_OID[id]! } : column
  const [precision, scale] = modifier < 4 ? [Infinity, Infinity] : [(modifier - 4) >> 16, (modifier - 4) & 0x7ff]
  return { ...column, numeric: { precision, scale } }
}

/**
 * `2026-01-31 12:00:00.123456`, with `+00` if the type has a time zone, and with ` BC` for early years. JavaScript
 * reads all years if they have a sign and six digits. `infinity` becomes an invalid date, which the converters refuse.
 */
function parseDate(text: string): Date {
  const found = /^(\d+)(-\d\d-\d\d)(?: ([\d:.]+))?(?:\+00)?( BC)?$/.exec(text)
  if (found === null) return new Date(Number.NaN)
  const [, digits, day, clock = '00:00:00', bc] = found
  const year = bc === undefined ? Number(digits) : 1 - Number(digits)
  return new Date(`${year < 0 ? '-' : '+'}${String(Math.abs(year)).padStart(6, '0')}${day}T${clock}Z`)
}

/** Without a fixed scale, only a string preserves all digits. */
function decimalMapping(modifier: number): TypeMapping {
  return modifier < 4 ? TEXT_MAPPING : [decimalSchema((modifier - 4) & 0x7ff), (text) => text]
}
