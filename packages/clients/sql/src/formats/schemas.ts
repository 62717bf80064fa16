/** Serialization for the formats that use the schema registry. */
import {
  bytesToSend,
  encodeValue,
  type Framed,
  formats,
  isAvro,
  isProtobuf,
  type JsonSchema,
  type KnownSchema,
  mismatch,
  prefix,
  type RegistryClient,
  redactError,
  schemaForWriter,
  writerVersion,
} from '@ottla/schema'
import type { Encoding, Format } from '../catalog/source.ts'
import { BadRecord, SqlError } from '../errors.ts'
import type { Value } from '../language/syntax.ts'
import { findByName, itemOf, type SqlType } from '../types/type.ts'
import { inlineTypeOf, schemaText, typeOfSchema } from './schema-types.ts'
import { avroValue, jsonValue, protobufValue } from './values.ts'

export const SCHEMA_TYPES: Partial<Record<Format, string>> = { AVRO: 'AVRO', PROTOBUF: 'PROTOBUF', JSON_SR: 'JSON' }

type SchemaRoot = Pick<Framed, 'known' | 'message'>

/** For Protobuf, selects the message that the source names, or else the first. */
function selectRoot(known: KnownSchema, { schemaName }: Encoding): SchemaRoot & { readonly path: number[] | null } {
  if (!isProtobuf(known.schema)) return { known, message: null, path: null }
  const messages = known.schema.parsed.file.messageType
  const at = schemaName === undefined ? 0 : messages.findIndex(({ name }) => name === schemaName.split('.').at(-1))
  if (messages[at] === undefined) throw new SqlError(`the schema has no message ${schemaName ?? ''}`.trim())
  return { known, message: messages[at], path: [at] }
}

interface LatestSchema {
  readonly id: number
  readonly known: KnownSchema
  readonly type: SqlType
}

/** The latest version of a subject. null if it has none in this format. */
export async function latestSchema(
  registry: RegistryClient,
  subject: string,
  encoding: Encoding,
): Promise<LatestSchema | null> {
  const latest = await registry.latestVersion(subject)
  if (latest === null || (latest.schemaType ?? 'AVRO') !== SCHEMA_TYPES[encoding.format]) return null
  const known = await registry.byId(latest.id, subject)
  return { id: latest.id, known, type: typeOfSchema(selectRoot(known, encoding)) }
}

function generateSchema(type: SqlType, encoding: Encoding): KnownSchema {
  const schemaType = SCHEMA_TYPES[encoding.format]!
  return { schemaType, schema: formats[schemaType]!.parse(schemaText(type, encoding), []) }
}

/**
 * Writes with the latest schema of the subject if that has all columns, and otherwise registers one. The rules of the
 * subject apply. Rejects with SchemaError.
 */
export async function schemaWriter(
  registry: RegistryClient,
  destination: { readonly topic: string; readonly part: 'key' | 'value' },
  encoding: Encoding,
  type: SqlType,
): Promise<(value: Value) => Promise<Buffer>> {
  const subject = `${destination.topic}-${destination.part}`
  const latest = await latestSchema(registry, subject, encoding)
  const { id, known } =
    latest !== null && canWriteWith(latest, type)
      ? { id: latest.id, known: await schemaForWriter(registry, subject, latest.id) }
      : await writerVersion(registry, subject, generateSchema(type, encoding), true)
  const { path, ...target } = selectRoot(known, encoding)
  const [{ schema }, names] = [known, typeOfSchema(target)]
  const encode = (value: Value): Buffer => {
    if (isAvro(schema)) return encodeValue(target, avroValue(value, schema.type))
    if (isProtobuf(schema)) return encodeValue(target, protobufValue(value, schema.parsed, target.message!))
    const data = encodeValue(target, jsonValue(value, names))
    const violation = mismatch({ ...target, data })
    if (violation !== null) throw new TypeError(violation)
    return data
  }
  return async (value) => {
    let data: Buffer
    try {
      data = encode(value)
    } catch (error) {
      throw new BadRecord(
        `a row does not fit the schema of ${subject}: ${(redactError(error, known) as Error).message}`,
      )
    }
    return await bytesToSend(registry, { ...target, data, prefix: prefix({ id }, path) }, { ...destination, subject })
  }
}

/**
 * A generated schema would replace the references of a handwritten JSON Schema, and is rarely compatible with it. So
 * only a mismatch in the inline part leads to a new version. Validating each row covers the rest.
 */
function canWriteWith({ known, type }: LatestSchema, required: SqlType): boolean {
  if (known.schemaType !== 'JSON') return coversColumns(type, required, false)
  return coversColumns(type, required, true) || coversColumns(inlineTypeOf(known.schema as JsonSchema), required, true)
}

/** Additional column types that each JSON Schema type can store. Every row is still validated. */
const JSON_COMPATIBLE_KINDS: Partial<Record<SqlType['kind'], readonly SqlType['kind'][]>> = {
  BIGINT: ['INTEGER', 'DATE', 'TIME', 'TIMESTAMP'],
  DOUBLE: ['INTEGER', 'BIGINT', 'DECIMAL'],
  STRING: ['BYTES'],
  STRUCT: ['MAP'],
}

function coversColumns(schema: SqlType, required: SqlType, isJson: boolean): boolean {
  if (schema.kind === 'ANY') return true
  if (isJson && schema.kind === 'MAP' && required.kind === 'STRUCT')
    return required.fields.every(({ type }) => coversColumns(schema.item, type, isJson))
  if (schema.kind !== required.kind)
    return isJson && JSON_COMPATIBLE_KINDS[schema.kind]?.includes(required.kind) === true
  if (schema.kind !== 'STRUCT' || required.kind !== 'STRUCT')
    return coversColumns(itemOf(schema), itemOf(required), isJson)
  return required.fields.every(({ name, type }) => {
    const field = findByName(schema.fields, name)
    return field !== undefined && coversColumns(field.type, type, isJson)
  })
}
