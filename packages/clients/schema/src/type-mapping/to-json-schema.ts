/** Connect's schemas as JSON Schema. As in Confluent's converter, `connect.*` keywords keep what it cannot express. */
import type { JsonObject } from '../json-text.ts'
import { entryFields, hasTextKeys, LogicalType, type Schema, type SchemaType } from './connect-schema.ts'

interface JsonOptions {
  readonly decimals: 'BASE64' | 'NUMERIC'
  /** Returns the default of a schema as JSON. */
  readonly encodeDefault?: (schema: Schema) => unknown
}

/** The type of JSON Schema, and `connect.type`. */
export const PRIMITIVES: Readonly<Partial<Record<SchemaType, readonly [string, string?]>>> = {
  int8: ['integer', 'int8'],
  int16: ['integer', 'int16'],
  int32: ['integer', 'int32'],
  int64: ['integer', 'int64'],
  float: ['number', 'float32'],
  double: ['number', 'float64'],
  bytes: ['string', 'bytes'],
  boolean: ['boolean'],
  string: ['string'],
}

/** `JSON.stringify` omits the keywords that are undefined. */
export function toJsonSchema(schema: Schema, options: JsonOptions): JsonObject {
  const own = {
    ...shapeOf(schema, options),
    title: schema.name,
    description: schema.doc,
    default: (schema.default ?? null) === null ? undefined : options.encodeDefault?.(schema),
    'connect.version': schema.version,
    'connect.parameters': schema.parameters,
  }
  return schema.optional === true ? { oneOf: [{ type: 'null' }, own] } : own
}

function shapeOf(schema: Schema, options: JsonOptions): JsonObject {
  const object = (fields: NonNullable<Schema['fields']>): JsonObject => {
    const properties = fields.map((field, index) => [
      field.name,
      { ...toJsonSchema(field.schema, options), 'connect.index': index },
    ])
    return { type: 'object', properties: Object.fromEntries(properties) }
  }
  if (schema.type === 'struct') return object(schema.fields!)
  if (schema.type === 'array') return { type: 'array', items: toJsonSchema(schema.items!, options) }
  if (schema.type === 'map') {
    if (hasTextKeys(schema)) {
      return { type: 'object', 'connect.type': 'map', additionalProperties: toJsonSchema(schema.values!, options) }
    }
    return { type: 'array', 'connect.type': 'map', items: object(entryFields(schema)) }
  }
  const [type, hint] = PRIMITIVES[schema.type]!
  const isNumber = schema.name === LogicalType.decimal && options.decimals === 'NUMERIC'
  return { type: isNumber ? 'number' : type, 'connect.type': hint }
}
