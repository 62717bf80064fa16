/** Schemas as JSON, in the form of Kafka's JsonConverter. */

import { parseJson } from '@ottla/base'
import type { Field, Schema, SchemaType } from '../data/schema.ts'
import { type Fields, isFields } from '../data/values.ts'
import { ConfigError, DataError } from '../errors.ts'
import { fromJson, toJson } from './json-value.ts'

const SCHEMA_TYPES: ReadonlySet<unknown> = new Set<SchemaType>([
  'int8',
  'int16',
  'int32',
  'int64',
  'float',
  'double',
  'boolean',
  'string',
  'bytes',
  'array',
  'map',
  'struct',
])

/** The keys have the same order as those of Apache Kafka, so that equal schemas have equal bytes. */
export function schemaToJson(schema: Schema): Record<string, unknown> {
  const { type, fields, items, keys, values, optional = false, name, version, doc, parameters } = schema
  const json: Record<string, unknown> = { type }
  if (fields !== undefined) {
    json['fields'] = fields.map((field) => ({ ...schemaToJson(field.schema), field: field.name }))
  }
  if (items !== undefined) json['items'] = schemaToJson(items)
  if (keys !== undefined) json['keys'] = schemaToJson(keys)
  if (values !== undefined) json['values'] = schemaToJson(values)
  json['optional'] = optional
  if (name !== undefined) json['name'] = name
  if (version !== undefined) json['version'] = version
  if (doc !== undefined) json['doc'] = doc
  if (parameters !== undefined) json['parameters'] = parameters
  if (schema.default !== undefined) json['default'] = toJson(schema, schema.default, { decimals: 'BASE64' })
  return json
}

export function schemaFromJson(json: unknown): Schema {
  if (!isFields(json) || !SCHEMA_TYPES.has(json['type'])) {
    throw new DataError(
      `a JSON envelope schema requires a known \`type\`, not ${JSON.stringify(isFields(json) ? json['type'] : json)}`,
    )
  }
  const schema: { -readonly [K in keyof Schema]: Schema[K] } = { type: json['type'] as SchemaType }
  if (schema.type === 'struct') schema.fields = fieldsFromJson(json)
  if (schema.type === 'array') schema.items = schemaFromJson(json['items'])
  if (schema.type === 'map') {
    schema.keys = schemaFromJson(json['keys'])
    schema.values = schemaFromJson(json['values'])
  }
  if (json['optional'] === true) schema.optional = true
  if (typeof json['name'] === 'string') schema.name = json['name']
  if (typeof json['version'] === 'number') schema.version = json['version']
  if (typeof json['doc'] === 'string') schema.doc = json['doc']
  if (isFields(json['parameters'])) schema.parameters = json['parameters'] as Record<string, string>
  if ((json['default'] ?? null) !== null) schema.default = fromJson(schema, json['default'])
  return schema
}

function fieldsFromJson(json: Fields): Field[] {
  if (!Array.isArray(json['fields'])) throw new DataError('a struct schema requires `fields`')
  return json['fields'].map((field: unknown) => {
    if (!isFields(field) || typeof field['field'] !== 'string') {
      throw new DataError('each struct field requires a name in `field`')
    }
    return { name: field['field'], schema: schemaFromJson(field) }
  })
}

/** Returns null for an empty setting. Throws a ConfigError. */
export function parseSchemaSetting(name: string, text: string): Schema | null {
  try {
    return text.trim() === '' ? null : schemaFromJson(parseJson(text))
  } catch (error) {
    throw new ConfigError(`${name} is not a valid schema: ${(error as Error).message}`)
  }
}
