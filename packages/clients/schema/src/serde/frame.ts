/**
 * Confluent's wire formats: a schema id before the payload, or a GUID in a header. This module is also the `/frame`
 * entry point, which loads no codec.
 */
import { ByteReader, ByteWriter } from '../bytes.ts'
import { SchemaError } from '../format.ts'

const MAGIC_ID = 0
const MAGIC_GUID = 1
const ID_LENGTH = 4
const GUID_LENGTH = 16
const LONG_LENGTH = 8
const MAX_PLAUSIBLE_ID = 2 ** 24

export const headerName = (part: 'key' | 'value'): string => (part === 'key' ? '__key_schema_id' : '__value_schema_id')

/** The two identifiers of a registered schema. */
export interface RegisteredIds {
  readonly id: number
  /** Older registries assign none. */
  readonly guid?: string | undefined
}

export type SchemaName = { readonly id: number } | { readonly guid: string }

export interface Frame {
  readonly schema: SchemaName
  /** Reads the bytes after the schema id. */
  readonly rest: () => ByteReader
}

/** The wire format prefix that precedes the payload. */
export function encodePrefix({ id }: Pick<RegisteredIds, 'id'>, indexes: readonly number[] | null): Buffer {
  const out = new ByteWriter()
  out.byte(MAGIC_ID)
  out.int32(id)
  if (indexes !== null) writeIndexes(out, indexes)
  return out.finish()
}

/** The payload with its wire format prefix. */
export function withPrefix(
  registered: Pick<RegisteredIds, 'id'>,
  indexes: readonly number[] | null,
  data: Buffer,
): Buffer {
  if (indexes !== null) return Buffer.concat([encodePrefix(registered, indexes), data])
  const bytes = Buffer.allocUnsafe(1 + ID_LENGTH + data.length)
  bytes[0] = MAGIC_ID
  bytes.writeInt32BE(registered.id, 1)
  bytes.set(data, 1 + ID_LENGTH)
  return bytes
}

/** The value of the header. */
export function encodeHeader({ guid }: RegisteredIds, indexes: readonly number[] | null): Buffer {
  if (guid === undefined) {
    throw new SchemaError(
      'REGISTRY_FAILED',
      'the schema registry does not support GUIDs. Write the schema id in the payload instead of a header',
    )
  }
  const out = new ByteWriter()
  out.byte(MAGIC_GUID)
  out.raw(Buffer.from(guid.replaceAll('-', ''), 'hex'))
  if (indexes !== null) writeIndexes(out, indexes)
  return out.finish()
}

/** A key or value that carries a schema id or GUID. */
export interface SchemaPayload {
  readonly frame: Frame
  readonly isInHeader: boolean
  readonly bytes: Buffer
}

/** `headerValue` is the value of the `headerName` header, whose last occurrence wins. null if there is no schema. */
export function namedSchema(bytes: Buffer, headerValue: unknown): SchemaPayload | null {
  const last: unknown = Array.isArray(headerValue) ? headerValue.at(-1) : headerValue
  const fromHeader = Buffer.isBuffer(last) ? parseFrame(last) : null
  const frame = fromHeader ?? parseFrame(bytes)
  return frame === null ? null : { frame, isInHeader: fromHeader !== null, bytes }
}

/** Like `namedSchema`, for bytes of unknown format. No registry assigns the id 0, but small longs begin with it. */
export function detectSchema(bytes: Buffer, headerValue: unknown): SchemaPayload | null {
  const payload = namedSchema(bytes, headerValue)
  return payload !== null && 'id' in payload.frame.schema && payload.frame.schema.id === 0 ? null : payload
}

/** True if Java's `LongSerializer` could have written the bytes. */
export function mayBeLong({ isInHeader, bytes }: SchemaPayload): boolean {
  return !isInHeader && bytes.length === LONG_LENGTH
}

/** A guess for when no registry can be asked. False for an id that is probably the start of a number or a UUID. */
export function hasPlausibleId({ frame: { schema }, isInHeader }: SchemaPayload): boolean {
  return isInHeader || ('id' in schema && schema.id > 0 && schema.id < MAX_PLAUSIBLE_ID)
}

export function isLikelySchema(payload: SchemaPayload): boolean {
  return hasPlausibleId(payload) && !mayBeLong(payload)
}

interface ValuedRecord {
  readonly value: Buffer | null
  readonly headers: Readonly<Record<string, unknown>>
}

/** True if the record's value probably has a schema. No registry is asked. */
export function hasValueSchema({ value, headers }: ValuedRecord): boolean {
  const payload = value && detectSchema(value, headers[headerName('value')])
  return payload !== null && isLikelySchema(payload)
}

interface KeyedRecord {
  readonly key: Buffer | null
  readonly headers: Readonly<Record<string, unknown>>
}

/** The `schemaKey` of the schema that the record's key names. undefined if it names none. */
export function keySchemaOf({ key, headers }: KeyedRecord): string | undefined {
  const payload = key && detectSchema(key, headers[headerName('key')])
  return payload !== null && hasPlausibleId(payload) ? schemaKey(payload.frame.schema) : undefined
}

/** The id or GUID as a string. */
export function schemaKey(name: SchemaName): string {
  return 'id' in name ? String(name.id) : name.guid
}

/** Returns null if the bytes name no schema. */
export function parseFrame(bytes: Buffer): Frame | null {
  if (bytes[0] !== MAGIC_ID && bytes[0] !== MAGIC_GUID) return null
  const reader = new ByteReader(bytes)
  const magic = reader.byte()
  if (magic === MAGIC_ID && reader.left >= ID_LENGTH) {
    const id = bytes.readInt32BE(1)
    return { schema: { id }, rest: () => new ByteReader(bytes, 1 + ID_LENGTH) }
  }
  if (magic !== MAGIC_GUID || reader.left < GUID_LENGTH) return null
  const guid = reader
    .raw(GUID_LENGTH)
    .toString('hex')
    .replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-')
  return { schema: { guid }, rest: () => new ByteReader(bytes, 1 + GUID_LENGTH) }
}

/** The first message of a file is so common that it has a short form. */
function writeIndexes(out: ByteWriter, indexes: readonly number[]): void {
  const isFirst = indexes.length === 1 && indexes[0] === 0
  for (const integer of isFirst ? [0] : [indexes.length, ...indexes]) out.long(integer)
}

export function readIndexes(rest: ByteReader): number[] {
  const length = Number(rest.long())
  if (length === 0) return [0]
  if (length < 0 || length > rest.left) throw new RangeError("the record's Protobuf message indexes are corrupt")
  return Array.from({ length }, () => Number(rest.long()))
}
