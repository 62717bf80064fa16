/** Maps MySQL result columns to schemas, by type code. */
import type { FieldPacket } from 'mysql2'
import { exactNumber } from '../../converters/simple.ts'
import { dateSchema, decimalSchema, type Schema, timeSchema, timestampSchema } from '../../data/schema.ts'
import type { Column } from './database.ts'

type TypeMapping = readonly [schema: Schema, read: (text: string) => unknown]

const UNSIGNED_FLAG = 32
/** The character set id of binary columns. */
const BINARY_CHARSET_ID = 63
const DECIMAL_TYPE = 246
/** MySQL reports JSON as binary, although it is UTF-8 text. */
const JSON_TYPE = 245
const TEXT_MAPPING: TypeMapping = [{ type: 'string' }, (text) => text]
const INT64_MAPPING: TypeMapping = [{ type: 'int64' }, (text) => exactNumber(BigInt(text))]
/** MySQL allows the date 0000-00-00. */
const parseDate = (text: string): Date | null => (text.startsWith('0000') ? null : new Date(text))
const TIMESTAMP_MAPPING: TypeMapping = [timestampSchema, (text) => parseDate(`${text.replace(' ', 'T')}Z`)]

const MAPPINGS_BY_TYPE: Readonly<Record<number, TypeMapping>> = {
  1: [{ type: 'int8' }, Number],
  2: [{ type: 'int16' }, Number],
  3: [{ type: 'int32' }, Number],
  4: [{ type: 'float' }, Number],
  5: [{ type: 'double' }, Number],
  7: TIMESTAMP_MAPPING,
  8: INT64_MAPPING,
  9: [{ type: 'int32' }, Number],
  10: [dateSchema, parseDate],
  11: [timeSchema, (text) => new Date(`1970-01-01T${text}Z`)],
  12: TIMESTAMP_MAPPING,
  // As in JDBC, a YEAR maps to its first day.
  13: [dateSchema, parseDate],
}

const TIME_KINDS_BY_TYPE: Readonly<Record<number, NonNullable<Column['time']>>> = {
  7: 'instant',
  11: 'clock',
  12: 'local',
}

/** Unsigned integers need the next wider type. */
const UNSIGNED_TYPES: Readonly<Record<number, TypeMapping>> = {
  1: [{ type: 'int16' }, Number],
  2: [{ type: 'int32' }, Number],
  3: INT64_MAPPING,
}

/** JSON, enums and all unlisted types map to strings. */
export function columnOf({ name, columnType: type = 0, characterSet, decimals, flags }: FieldPacket): Column {
  const optional = (schema: Schema): Schema => ({ ...schema, optional: true })
  if (type === DECIMAL_TYPE) return { name, schema: optional(decimalSchema(decimals)), read: String }
  const isUnsigned = (Number(flags) & UNSIGNED_FLAG) !== 0
  const [schema, read] = (isUnsigned ? UNSIGNED_TYPES[type] : undefined) ?? MAPPINGS_BY_TYPE[type] ?? TEXT_MAPPING
  if (schema === TEXT_MAPPING[0] && characterSet === BINARY_CHARSET_ID && type !== JSON_TYPE) {
    return { name, schema: optional({ type: 'bytes' }), read: (raw) => raw }
  }
  return {
    name,
    schema: optional(schema),
    read: (raw) => read(String(raw)),
    ...(type in TIME_KINDS_BY_TYPE ? { time: TIME_KINDS_BY_TYPE[type]! } : {}),
  }
}
