/** Serialization for the formats that use the schema registry. */
import type { Awaitable } from '@ottla/base'
import {
  bytesToSend,
  encodePrefix,
  encodeValue,
  findMismatch,
  formats,
  isAvro,
  isProtobuf,
  type JsonSchema,
  type KnownSchema,
  type RegistryClient,
  redactError,
  schemaForWriter,
  writerVersion,
} from '@ottla/schema'
import type { Encoding, Format } from '../catalog/source.ts'
import { BadRecord, SqlError } from '../errors.ts'
import type { Value } from '../language/syntax.ts'
import { findByName, isWidening, itemOf, type SqlType, typeText } from '../types/type.ts'
import { declaredTypeOf, entryOf, inlineTypeOf, type SchemaRoot, schemaText, typeOfSchema } from './schema-types.ts'
import { avroValue, jsonValue, protobufValue, type RoundingListener } from './values.ts'

export const SCHEMA_TYPES: Partial<Record<Format, string>> = { AVRO: 'AVRO', PROTOBUF: 'PROTOBUF', JSON_SR: 'JSON' }

/** For Protobuf, selects the message that the source names, or else the first. */
function selectRoot(known: KnownSchema, { schemaName }: Encoding): SchemaRoot & { readonly path: number[] | null } {
  if (!isProtobuf(known.schema)) return { known, message: null, path: null }
  const messages = known.schema.parsed.file.messageType
  const index = schemaName === undefined ? 0 : messages.findIndex(({ name }) => name === schemaName.split('.').at(-1))
  if (messages[index] === undefined) throw new SqlError(`the schema does not define message ${schemaName ?? ''}`.trim())
  return { known, message: messages[index], path: [index] }
}

interface RegisteredSchema {
  readonly id: number
  readonly known: KnownSchema
  readonly type: SqlType
}

/** The latest version of a subject. null if it has none in this format. */
export async function latestSchema(
  registry: RegistryClient,
  subject: string,
  encoding: Encoding,
): Promise<RegisteredSchema | null> {
  const latest = await registry.latestVersion(subject)
  if (latest === null || (latest.schemaType ?? 'AVRO') !== SCHEMA_TYPES[encoding.format]) return null
  const known = await registry.byId(latest.id, subject)
  return { id: latest.id, known, type: typeOfSchema(selectRoot(known, encoding)) }
}

/** The type that a declaration without columns gets. null if the subject has no schema in this format. */
export async function inferType(
  registry: RegistryClient,
  subject: string,
  encoding: Encoding,
): Promise<SqlType | null> {
  const found = await (encoding.schemaId === undefined ? latestSchema : pinnedSchema)(registry, subject, encoding)
  return found && declaredTypeOf(selectRoot(found.known, encoding))
}

/** The schema of `KEY_SCHEMA_ID` or `VALUE_SCHEMA_ID`. */
async function pinnedSchema(registry: RegistryClient, subject: string, encoding: Encoding): Promise<RegisteredSchema> {
  const id = encoding.schemaId!
  const known = await registry.byId(id, subject)
  if (known.schemaType !== SCHEMA_TYPES[encoding.format]) {
    throw new SqlError(`schema ${id} has type ${known.schemaType}, but the format is ${encoding.format}`)
  }
  return { id, known, type: typeOfSchema(selectRoot(known, encoding)) }
}

async function writerSchema(
  registry: RegistryClient,
  subject: string,
  encoding: Encoding,
  type: SqlType,
  autoRegister: boolean,
): Promise<Pick<RegisteredSchema, 'id' | 'known'>> {
  if (encoding.schemaId === undefined) {
    const latest = await latestSchema(registry, subject, encoding)
    const fits = latest !== null && canWriteWith(latest, type)
    if (!fits && autoRegister) return await writerVersion(registry, subject, generateSchema(type, encoding), true)
    const id = fits ? latest.id : await findSchemaIdForColumns(registry, subject, encoding, type)
    return { id, known: await schemaForWriter(registry, subject, id) }
  }
  const pinned = await pinnedSchema(registry, subject, encoding)
  const { id } = pinned
  if (!canWriteWith(pinned, type)) {
    throw new SqlError(
      `cannot write rows with schema ${id}: its type is ${typeText(pinned.type)}, which cannot store ${typeText(type)}`,
    )
  }
  const missing = missingField(pinned.known, type)
  if (missing !== undefined) {
    throw new SqlError(`schema ${id} has no default for ${missing}, so the query must select it`)
  }
  const known = await schemaForWriter(registry, subject, id)
  return (await registry.isVersionOf(subject, known))
    ? { id, known }
    : await writerVersion(registry, subject, known, autoRegister)
}

/** The version that was generated for these columns, or else the newest one that can store them. */
async function findSchemaIdForColumns(
  registry: RegistryClient,
  subject: string,
  encoding: Encoding,
  type: SqlType,
): Promise<number> {
  const generated = await registry.find(subject, generateSchema(type, encoding), true)
  if (generated !== null) return generated.id
  for (const id of (await registry.idsOf(subject)).toReversed()) {
    const known = await registry.byId(id, subject)
    if (known.schemaType !== SCHEMA_TYPES[encoding.format]) continue
    if (canWriteWith({ id, known, type: typeOfSchema(selectRoot(known, encoding)) }, type)) return id
  }
  throw new SqlError(`no version of ${subject} can store ${typeText(type)}. Register one, or create the query again`)
}

function missingField({ schema }: KnownSchema, type: SqlType): string | undefined {
  if (!isAvro(schema) || schema.type.kind !== 'record' || type.kind !== 'STRUCT') return undefined
  return schema.type.fields.find(
    (field) => field.default === undefined && findByName(type.fields, field.name) === undefined,
  )?.name
}

function generateSchema(type: SqlType, encoding: Encoding): KnownSchema {
  const schemaType = SCHEMA_TYPES[encoding.format]!
  return { schemaType, schema: formats[schemaType]!.parse(schemaText(type, encoding), []) }
}

interface WriteTarget {
  readonly topic: string
  readonly part: 'key' | 'value'
  /** If false, an earlier version takes the place of a new registration. */
  readonly autoRegister: boolean
  readonly onRounded: RoundingListener
}

/**
 * Writes with the pinned schema, or with the latest one if that has all columns, or else registers one. The rules of
 * the subject apply. Rejects with SchemaError.
 */
export async function schemaWriter(
  registry: RegistryClient,
  { autoRegister, onRounded, ...destination }: WriteTarget,
  encoding: Encoding,
  type: SqlType,
): Promise<(value: Value) => Awaitable<Buffer>> {
  const subject = `${destination.topic}-${destination.part}`
  const { id, known } = await writerSchema(registry, subject, encoding, type, autoRegister)
  const { path, ...target } = selectRoot(known, encoding)
  const [{ schema }, names] = [known, typeOfSchema(target)]
  const encode = (value: Value): Buffer => {
    if (isAvro(schema)) return encodeValue(target, avroValue(value, schema.type, onRounded))
    if (isProtobuf(schema)) return encodeValue(target, protobufValue(value, schema.parsed, target.message!, onRounded))
    const data = encodeValue(target, jsonValue(value, names))
    const violation = findMismatch({ ...target, data })
    if (violation !== null) throw new TypeError(violation)
    return data
  }
  const prefix = encodePrefix({ id }, path)
  const context = { ...destination, subject }
  return (value) => {
    let data: Buffer
    try {
      data = encode(value)
    } catch (error) {
      throw new BadRecord(
        `a row does not match the schema of ${subject}: ${(redactError(error, known) as Error).message}`,
      )
    }
    return bytesToSend(registry, { known, message: target.message, data, prefix }, context)
  }
}

/**
 * A generated schema would replace the references of a handwritten JSON Schema, and is rarely compatible with it. So
 * only a mismatch in the inline part leads to a new version. Validating each row covers the rest.
 */
function canWriteWith({ known, type }: RegisteredSchema, required: SqlType): boolean {
  if (known.schemaType !== 'JSON') return coversColumns(type, required, known.schemaType)
  return (
    coversColumns(type, required, 'JSON') || coversColumns(inlineTypeOf(known.schema as JsonSchema), required, 'JSON')
  )
}

/** Additional column types that each JSON Schema type can store. Every row is still validated. */
const JSON_COMPATIBLE_KINDS: Partial<Record<SqlType['kind'], readonly SqlType['kind'][]>> = {
  BIGINT: ['INTEGER', 'DATE', 'TIME', 'TIMESTAMP'],
  DOUBLE: ['INTEGER', 'BIGINT', 'DECIMAL'],
  STRING: ['BYTES'],
  STRUCT: ['MAP'],
}

function coversColumns(schema: SqlType, required: SqlType, schemaType: string): boolean {
  if (schema.kind === 'ANY') return true
  const isJson = schemaType === 'JSON'
  const content = contentOf(schema, required, schemaType)
  if (content !== null) return coversColumns(content, required, schemaType)
  if (isJson && schema.kind === 'MAP' && required.kind === 'STRUCT') {
    return required.fields.every(({ type }) => coversColumns(schema.item, type, schemaType))
  }
  if (schema.kind !== required.kind) {
    return isJson && JSON_COMPATIBLE_KINDS[schema.kind]?.includes(required.kind) === true
  }
  if (schema.kind === 'DECIMAL') return isJson || isWidening(required, schema)
  if (schema.kind !== 'STRUCT' || required.kind !== 'STRUCT') {
    return coversColumns(itemOf(schema), itemOf(required), schemaType)
  }
  return required.fields.every(({ name, type }) => {
    const field = findByName(schema.fields, name)
    return field !== undefined && coversColumns(field.type, type, schemaType)
  })
}

/** The map that an entry list stores, or the primitive inside a Protobuf wrapper, if the column has such a type. */
function contentOf(schema: SqlType, required: SqlType, schemaType: string): SqlType | null {
  if (required.kind === 'MAP' && schema.kind === 'ARRAY' && schema.item.kind === 'STRUCT') {
    const entry = entryOf(schema.item.fields)
    return entry && { ...required, item: entry.value.type }
  }
  if (schemaType !== 'PROTOBUF' || schema.kind !== 'STRUCT' || !WRAPPED_KINDS.includes(required.kind)) return null
  return schema.fields.length === 1 && schema.fields[0]!.name === 'value' ? schema.fields[0]!.type : null
}

const WRAPPED_KINDS = ['BOOLEAN', 'INTEGER', 'BIGINT', 'DOUBLE', 'STRING', 'BYTES']
