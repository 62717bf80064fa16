import { type FramedValue, isJson, LABEL } from '@ottla/schema'
import { ENUM } from '@ottla/schema/connect-schema'
import { type DataType, fromSchema, requiredProperties } from '@ottla/schema/type-mapping'
import type { ColumnType, SchemaColumn } from './csv-rows.ts'

type SchemaRoot = Pick<FramedValue, 'known' | 'message'>

const MAX_TYPES = 100_000
const COLUMN_TYPES: Partial<Record<DataType['kind'], ColumnType>> = {
  string: 'string',
  boolean: 'boolean',
  int8: 'number',
  int16: 'number',
  int32: 'number',
  int64: 'number',
  float: 'number',
  double: 'number',
}

/** The CSV columns for the top-level fields of a record, message or object. Empty for other schemas. */
export function columnsOf(root: SchemaRoot): ReadonlyMap<string, SchemaColumn> {
  const columns = new Map<string, SchemaColumn>()
  const struct = dataTypeOf(root)
  if (struct?.kind !== 'struct') return columns
  const { schemaType } = root.known
  const required = requiredFields(root)
  for (const { name, type } of struct.fields) {
    const isOptional = type.annotations?.optional === true && !required.has(name)
    columns.set(name, {
      type: columnTypeOf(type, schemaType),
      whenEmpty: isOptional ? emptyCellOf(type, schemaType) : undefined,
    })
  }
  return columns
}

export function isStringSchema(root: SchemaRoot): boolean {
  return dataTypeOf(root)?.kind === 'string'
}

function columnTypeOf(type: DataType, schemaType: string): ColumnType | undefined {
  if (isEnum(type, schemaType)) return 'enum'
  return schemaType === 'AVRO' && type.logical?.kind === 'decimal' ? 'number' : COLUMN_TYPES[type.kind]
}

/** Avro has no absent fields: an omitted one would take its default instead of null. */
function emptyCellOf({ kind }: DataType, schemaType: string): SchemaColumn['whenEmpty'] {
  if (schemaType !== 'AVRO') return 'omit'
  return kind === 'string' ? undefined : 'null'
}

/** Returns null if the schema is too large to expand. Its encoder still checks the inferred values. */
function dataTypeOf(root: SchemaRoot): DataType | null {
  try {
    return fromSchema(root, MAX_TYPES)
  } catch (error) {
    if (error instanceof RangeError) return null
    throw error
  }
}

function requiredFields({ known: { schema }, message }: SchemaRoot): ReadonlySet<unknown> {
  if (isJson(schema)) return requiredProperties(schema.document)
  return new Set(message?.field.filter(({ label }) => label === LABEL.required).map(({ name }) => name))
}

/** The type mapping represents an enum as an annotated string. */
function isEnum({ kind, annotations }: DataType, schemaType: string): boolean {
  if (schemaType === 'PROTOBUF') return kind === 'string' && annotations?.name !== undefined
  return schemaType === 'AVRO' && annotations?.parameters?.[ENUM] !== undefined
}
