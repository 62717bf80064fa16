/** Derives an index mapping from a record schema. */
import { isDeepStrictEqual } from 'node:util'
import { TextType } from '../../data/logical-text.ts'
import { LogicalType, type Schema } from '../../data/schema.ts'

const ELASTICSEARCH_TYPES: Readonly<Record<string, string>> = {
  int8: 'byte',
  int16: 'short',
  int32: 'integer',
  int64: 'long',
  float: 'float',
  double: 'double',
  boolean: 'boolean',
  bytes: 'binary',
  [LogicalType.decimal]: 'double',
  [LogicalType.date]: 'date',
  [LogicalType.time]: 'date',
  [LogicalType.timestamp]: 'date',
}

/** Strings support full-text search, and sorting by the `keyword` subfield. */
const TEXT_MAPPING = { type: 'text', fields: { keyword: { type: 'keyword', ignore_above: 256 } } }

/** Values that the server cannot index, such as `infinity` and NaN, are still stored in the document. */
const LENIENT_DATE = { type: 'date', ignore_malformed: true }
const LENIENT_DOUBLE = { type: 'double', ignore_malformed: true }
/** No time is this long. The limit only distinguishes the mapping from a `keyword` that the user has chosen. */
const TIME_MAPPING = { type: 'keyword', ignore_above: 47 }

const TEXT_TYPE_MAPPINGS: ReadonlyMap<string | undefined, object> = new Map<string, object>([
  [TextType.date, LENIENT_DATE],
  [TextType.timestamp, LENIENT_DATE],
  [TextType.zonedTimestamp, LENIENT_DATE],
  [TextType.time, TIME_MAPPING],
  [TextType.decimal, LENIENT_DOUBLE],
])

/** After a column has become a decimal, the server would otherwise index 1.75 as 1. */
const STRICT_LONG = { type: 'long', coerce: false }

const WIDE_MAPPINGS: Readonly<Record<string, object>> = {
  byte: STRICT_LONG,
  short: STRICT_LONG,
  integer: STRICT_LONG,
  long: STRICT_LONG,
  float: LENIENT_DOUBLE,
  double: LENIENT_DOUBLE,
}

/** The wide mappings, by the values that they index correctly. A strict `long` rejects fractions itself. */
const MAPPING_KINDS: readonly (readonly { readonly type: string }[])[] = [
  [STRICT_LONG, LENIENT_DOUBLE],
  [LENIENT_DATE],
  [TEXT_MAPPING],
  [TIME_MAPPING],
  [{ type: 'boolean' }],
  [{ type: 'binary' }],
]

/** Whether the sink would have chosen `existing` for another kind of value. Other mappings are the user's. */
export function isMappedForOtherKind(existing: object, schema: Schema): boolean {
  const kind = MAPPING_KINDS.find((mappings) => mappings.some((mapping) => isDeepStrictEqual(mapping, existing)))
  const { type } = mappingOf(schema, true) as { type?: string }
  return kind?.every((mapping) => mapping.type !== type) === true
}

/** The type of a mapped field can never change, so `isWide` chooses the widest one. */
export function mappingOf(schema: Schema, isWide: boolean): object {
  // All other types are in the table.
  // oxlint-disable-next-line typescript/switch-exhaustiveness-check
  switch (schema.type) {
    case 'struct':
      return {
        properties: Object.fromEntries(schema.fields!.map((field) => [field.name, mappingOf(field.schema, isWide)])),
      }
    case 'array':
      return mappingOf(schema.items!, isWide)
    case 'map':
      return { type: 'object' }
    case 'string':
      return TEXT_TYPE_MAPPINGS.get(schema.name) ?? TEXT_MAPPING
    default: {
      const type = ELASTICSEARCH_TYPES[schema.name ?? ''] ?? ELASTICSEARCH_TYPES[schema.type]!
      return (isWide ? WIDE_MAPPINGS[type] : undefined) ?? { type }
    }
  }
}
