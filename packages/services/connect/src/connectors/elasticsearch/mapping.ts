/** Derives an index mapping from a record schema. */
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

export function mappingOf(schema: Schema): object {
  // All other types are in the table.
  // oxlint-disable-next-line typescript/switch-exhaustiveness-check
  switch (schema.type) {
    case 'struct':
      return { properties: Object.fromEntries(schema.fields!.map((field) => [field.name, mappingOf(field.schema)])) }
    case 'array':
      return mappingOf(schema.items!)
    case 'map':
      return { type: 'object' }
    case 'string':
      return TEXT_MAPPING
    default:
      return { type: ELASTICSEARCH_TYPES[schema.name ?? ''] ?? ELASTICSEARCH_TYPES[schema.type]! }
  }
}
