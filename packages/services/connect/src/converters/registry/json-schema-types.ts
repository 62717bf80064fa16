/**
 * Schemas of Connect as JSON Schema and back. Keywords that begin with `connect.` keep what JSON Schema cannot say, as
 * in Confluent's converter.
 */
import { parseJson } from '@ottla/base'
import { isObject, type JsonDocument, type JsonObject } from '@ottla/schema'
import { hasTextKeys } from '../../avro/value.ts'
import { LogicalType, optional, type Schema, type SchemaType } from '../../data/schema.ts'
import { fromJson, type JsonOptions, toJson } from '../json-value.ts'

/** The type of JSON Schema, and `connect.type`. */
const SIMPLE: Readonly<Partial<Record<SchemaType, readonly [string, string?]>>> = {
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
const WITHOUT_HINT: Readonly<Record<string, SchemaType>> = {
  integer: 'int64',
  number: 'double',
  boolean: 'boolean',
  string: 'string',
}

/** `JSON.stringify` leaves out the keywords that are undefined. */
export function jsonSchemaOf(schema: Schema, options: JsonOptions): JsonObject {
  const own = {
    ...shapeOf(schema, options),
    title: schema.name,
    description: schema.doc,
    default: (schema.default ?? null) === null ? undefined : toJson(schema, schema.default, options),
    'connect.version': schema.version,
    'connect.parameters': schema.parameters,
  }
  return schema.optional === true ? { oneOf: [{ type: 'null' }, own] } : own
}

function shapeOf(schema: Schema, options: JsonOptions): JsonObject {
  const object = (fields: NonNullable<Schema['fields']>): JsonObject => {
    const properties = fields.map((field, at) => [
      field.name,
      { ...jsonSchemaOf(field.schema, options), 'connect.index': at },
    ])
    return { type: 'object', properties: Object.fromEntries(properties) }
  }
  if (schema.type === 'struct') return object(schema.fields!)
  if (schema.type === 'array') return { type: 'array', items: jsonSchemaOf(schema.items!, options) }
  if (schema.type === 'map') {
    if (hasTextKeys(schema))
      return { type: 'object', 'connect.type': 'map', additionalProperties: jsonSchemaOf(schema.values!, options) }
    const items = object([
      { name: 'key', schema: schema.keys! },
      { name: 'value', schema: schema.values! },
    ])
    return { type: 'array', 'connect.type': 'map', items }
  }
  const [type, hint] = SIMPLE[schema.type]!
  const isNumber = schema.name === LogicalType.decimal && options.decimals === 'NUMERIC'
  return { type: isNumber ? 'number' : type, 'connect.type': hint }
}

/** A part of a JSON Schema that has no equal in Connect. */
class NoEqual extends Error {}

/** null if Connect cannot describe the values: they may have several types, or the schema contains itself. */
export function schemaOfJsonSchema(document: JsonDocument): Schema | null {
  try {
    return schemaAt(document, document.root, [])
  } catch (error) {
    if (error instanceof NoEqual) return null
    throw error
  }
}

/** `outer` has the schemas that contain this one. */
function schemaAt(document: JsonDocument, json: unknown, outer: readonly unknown[]): Schema {
  if (!isObject(json) || outer.includes(json) || 'allOf' in json) throw new NoEqual()
  const inner = (part: unknown): Schema => schemaAt(document, part, [...outer, json])
  const { $ref, type } = json
  if (typeof $ref === 'string') {
    const found = document.find($ref, json)
    return schemaAt(found.document, found.schema, [...outer, json])
  }
  const choices = Array.isArray(type)
    ? type.map((one: unknown) => ({ ...json, type: one }))
    : (json['oneOf'] ?? json['anyOf'])
  if (!Array.isArray(choices)) return annotated(plainOf(json, inner), json)
  const others = choices.filter((one) => !isObject(one) || one['type'] !== 'null')
  if (others.length !== 1) throw new NoEqual()
  return others.length === choices.length ? inner(others[0]) : optional(inner(others[0]))
}

function plainOf(json: JsonObject, inner: (part: unknown) => Schema): Schema {
  const { type = Array.isArray(json['enum']) ? typeof json['enum'][0] : null, properties, 'connect.type': hint } = json
  if (type === 'array') {
    const items = inner(json['items'])
    if (hint !== 'map') return { type: 'array', items }
    return { type: 'map', keys: items.fields![0]!.schema, values: items.fields![1]!.schema }
  }
  if (type === 'object') {
    if (!isObject(properties))
      return { type: 'map', keys: { type: 'string' }, values: inner(json['additionalProperties']) }
    const required = (json['required'] ?? []) as readonly string[]
    const fields = Object.entries(properties).map(([name, part]) => {
      const at = isObject(part) ? (part['connect.index'] as number | undefined) : undefined
      // Converters write every field, and they do not use `required`.
      return {
        name,
        schema: at !== undefined || required.includes(name) ? inner(part) : optional(inner(part)),
        at: at ?? 0,
      }
    })
    return { type: 'struct', fields: fields.sort((a, b) => a.at - b.at).map(({ name, schema }) => ({ name, schema })) }
  }
  const hinted = Object.entries(SIMPLE).find(([, one]) => hint !== undefined && one[1] === hint)?.[0]
  const found = (hinted as SchemaType | undefined) ?? WITHOUT_HINT[type as string]
  if (found === undefined) throw new NoEqual()
  return { type: found }
}

function annotated(plain: Schema, json: JsonObject): Schema {
  const { title: name, description: doc, 'connect.version': version, 'connect.parameters': parameters } = json
  const given = Object.entries({ name, doc, version, parameters }).filter(([, one]) => one !== undefined)
  const schema: Schema = { ...plain, ...Object.fromEntries(given) }
  if ((json['default'] ?? null) === null) return schema
  return { ...schema, default: fromJson(schema, parseJson(JSON.stringify(json['default']))) }
}
