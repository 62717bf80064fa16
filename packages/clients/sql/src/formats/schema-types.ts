/** Converts between SQL types and the data types of `@ottla/schema`. */
import type { FramedValue, JsonSchema } from '@ottla/schema'
import { timeUnitByName } from '@ottla/schema/avro'
import { LogicalType, type Schema } from '@ottla/schema/connect-schema'
import * as mapping from '@ottla/schema/type-mapping'
import type { Encoding } from '../catalog/source.ts'
import { withSqlErrors } from '../functions/numbers.ts'
import { arrayOf, mapOf, type SqlType, structOf } from '../types/type.ts'
import { databaseTypeOf, MAX_TYPES } from './database-types.ts'

const WRAPPER_NAME = /^google\.protobuf\.(?:Bool|Bytes|Double|Float|String|U?Int(?:32|64))Value$/
const AVRO_NAME = 'io.confluent.ksql.avro_schemas.KsqlDataSourceSchema'

const SQL_KINDS = {
  boolean: 'BOOLEAN',
  int8: 'INTEGER',
  int16: 'INTEGER',
  int32: 'INTEGER',
  int64: 'BIGINT',
  float: 'DOUBLE',
  double: 'DOUBLE',
  string: 'STRING',
  bytes: 'BYTES',
  null: 'ANY',
  union: 'ANY',
  any: 'ANY',
} as const

const CONNECT_SCHEMAS: Readonly<Record<string, Schema>> = {
  BOOLEAN: { type: 'boolean' },
  INTEGER: { type: 'int32' },
  BIGINT: { type: 'int64' },
  DOUBLE: { type: 'double' },
  STRING: { type: 'string' },
  BYTES: { type: 'bytes' },
  DATE: { type: 'int32', name: LogicalType.date },
  TIME: { type: 'int32', name: LogicalType.time },
  TIMESTAMP: { type: 'int64', name: LogicalType.timestamp },
}

const VARIABLE_DECIMAL: Schema = {
  type: 'struct',
  name: mapping.VARIABLE_SCALE_DECIMAL,
  fields: [
    { name: 'scale', schema: { type: 'int32' } },
    { name: 'value', schema: { type: 'bytes' } },
  ],
}

export type SchemaRoot = Pick<FramedValue, 'known' | 'message'>

/**
 * The type of decoded values. Unions and recursive references are `ANY`. Throws SqlError if the schema is too large.
 */
export function typeOfSchema(root: SchemaRoot): SqlType {
  return withSqlErrors(() => sqlType(mapping.fromSchema(root, MAX_TYPES), root.known.schemaType === 'JSON'))
}

/** The type that a declaration infers. Unlike in `typeOfSchema`, entry lists are maps and wrappers are primitives. */
export function declaredTypeOf(root: SchemaRoot): SqlType {
  return withSqlErrors(() => sqlType(collapse(mapping.fromSchema(root, MAX_TYPES)), root.known.schemaType === 'JSON'))
}

/** The type that a declaration infers from the `schema` of Connect's JSON. Throws SqlError if it is too large. */
export function embeddedTypeOf(schema: unknown): SqlType {
  return withSqlErrors(() => sqlType(mapping.fromEmbeddedSchema(schema, MAX_TYPES)))
}

function collapse(type: mapping.DataType): mapping.DataType {
  if (type.kind === 'struct') {
    return { ...type, fields: type.fields.map((field) => ({ ...field, type: collapseChild(field.type) })) }
  }
  if (type.kind === 'map') return { ...type, values: collapseChild(type.values) }
  if (type.kind !== 'array') return type
  const items = collapseChild(type.items)
  const entry = type.isMap && items.kind === 'struct' ? entryOf(items.fields) : null
  return entry === null ? { ...type, items } : { kind: 'map', keys: entry.key.type, values: entry.value.type }
}

function collapseChild(type: mapping.DataType): mapping.DataType {
  const isWrapper =
    type.kind === 'struct' && type.fields.length === 1 && WRAPPER_NAME.test(type.annotations?.name ?? '')
  return isWrapper ? type.fields[0]!.type : collapse(type)
}

/** The two fields of a map entry, or null for any other struct. */
export function entryOf<F extends { readonly name: string }>(fields: readonly F[]): { key: F; value: F } | null {
  const [key, value] = fields
  return fields.length === 2 && key?.name === 'key' && value?.name === 'value' ? { key, value } : null
}

/** The type of a JSON Schema, with `ANY` for everything that it does not declare inline. */
export function inlineTypeOf({ document }: JsonSchema): SqlType {
  return sqlType(mapping.fromJsonSchema(document, MAX_TYPES, 'inline'), true)
}

function sqlType(type: mapping.DataType, isJson = false): SqlType {
  const databaseType = isJson ? null : databaseTypeOf(type)
  if (databaseType !== null) return databaseType
  const { logical } = type
  if (logical !== undefined) return { ...logical, kind: logical.kind.toUpperCase() as Uppercase<typeof logical.kind> }
  if (type.kind === 'array') return arrayOf(sqlType(type.items, isJson))
  if (type.kind === 'map') return mapOf(sqlType(type.values, isJson))
  if (type.kind === 'struct') {
    return structOf(type.fields.map((field) => ({ ...field, type: sqlType(field.type, isJson) })))
  }
  // Stored declarations have BIGINT for these, and must keep matching their subjects.
  if (isJson && (type.kind === 'int8' || type.kind === 'int16')) return { kind: 'BIGINT' }
  return { kind: SQL_KINDS[type.kind] }
}

/** The schema to register for a type. Names and optional fields are ksqlDB's, so that its consumers keep working. */
export function schemaText(type: SqlType, { format, schemaName, nulls = 'lost' }: Encoding): string {
  if (format === 'JSON_SR') {
    return JSON.stringify(mapping.toJsonSchema(connectSchema(type, null), { decimals: 'NUMERIC' }))
  }
  const paths = new Set<string>()
  let structs = 0
  const nameOf = (path: string): string => {
    structs++
    if (format !== 'AVRO') return (structs === 1 ? schemaName : null) ?? `ConnectDefault${structs}`
    // The columns A_B and A->B have the same path.
    while (paths.has(path)) path += '_'
    paths.add(path)
    return (schemaName ?? AVRO_NAME) + path
  }
  const schema = connectSchema(type, nameOf, format === 'AVRO')
  if (format === 'AVRO') return mapping.toAvroSchema(schema, { hasMetadata: false, keepsTimeUnits: true })
  return withSqlErrors(() => mapping.toProtobufSchema(schema, { nulls, hasNativeMaps: true }).text)
}

/** `nameOf` names each struct, outermost first. */
export function connectSchema(
  type: SqlType,
  nameOf: ((path: string) => string) | null,
  isAvro = false,
  path = '',
): Schema {
  const inner = (child: SqlType, step: string): Schema => ({
    ...connectSchema(child, nameOf, isAvro, path + step),
    optional: true,
  })
  if (type.kind === 'ARRAY') return { type: 'array', items: inner(type.item, '') }
  if (type.kind === 'MAP') return { type: 'map', keys: { type: 'string' }, values: inner(type.item, '_MapValue') }
  if (isAvro && 'storedAs' in type) {
    const { storedAs } = type
    if (!storedAs.startsWith('io.debezium.')) return { type: 'int64', avroLogicalType: storedAs }
    return { type: timeUnitByName(storedAs) === null ? 'string' : 'int64', name: storedAs }
  }
  if (type.kind === 'DECIMAL') {
    if (isAvro && type.precision === undefined) return VARIABLE_DECIMAL
    const parameters = { 'connect.decimal.precision': `${type.precision}`, scale: `${type.scale}` }
    return { type: 'bytes', name: LogicalType.decimal, parameters }
  }
  if (type.kind !== 'STRUCT') return CONNECT_SCHEMAS[type.kind]!
  const name = nameOf && { name: nameOf(path) }
  const fields = type.fields.map((field) => ({ name: field.name, schema: inner(field.type, `_${field.name}`) }))
  return { type: 'struct', ...name, fields }
}
