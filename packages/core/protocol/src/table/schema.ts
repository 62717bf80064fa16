/** The model of a table. The parser creates it. The generator and the interpreter use it. */

/**
 * An inclusive range of versions. `NO_VERSIONS` is the empty range. `MAX_VERSION` as the last version means "and up".
 */
export interface Versions {
  readonly first: number
  readonly last: number
}

export const MAX_VERSION = 32767
export const NO_VERSIONS: Versions = { first: 0, last: -1 }

export type Primitive =
  | 'bool'
  | 'int8'
  | 'int16'
  | 'uint16'
  | 'int32'
  | 'uint32'
  | 'int64'
  | 'float64'
  | 'string'
  | 'uuid'
  | 'bytes'
  | 'records'

export const PRIMITIVES: ReadonlySet<string> = new Set<Primitive>([
  'bool',
  'int8',
  'int16',
  'uint16',
  'int32',
  'uint32',
  'int64',
  'float64',
  'string',
  'uuid',
  'bytes',
  'records',
])

export type FieldType =
  | { readonly kind: 'primitive'; readonly name: Primitive }
  | { readonly kind: 'struct'; readonly struct: Struct }
  | { readonly kind: 'array'; readonly element: FieldType & { readonly kind: 'primitive' | 'struct' } }

/** The default in the table. null if the table has none: then it is zero, false, empty, or a struct of defaults. */
export type DefaultValue =
  | { readonly kind: 'null' }
  | { readonly kind: 'number'; readonly value: bigint }
  | { readonly kind: 'bool'; readonly value: boolean }

export interface Field {
  /** The name in the table, for example `ThrottleTimeMs`. */
  readonly name: string
  /** The name in Kafka's JSON and in the generated types, for example `throttleTimeMs`. */
  readonly jsonName: string
  readonly type: FieldType
  readonly versions: Versions
  readonly nullable: Versions
  readonly default: DefaultValue | null
  readonly tag: { readonly number: number; readonly versions: Versions } | null
  /** Replaces the message's flexible versions for this field. */
  readonly flexible: Versions | null
  readonly key: boolean
  readonly ignorable: boolean
  readonly zerocopy: boolean
  readonly entity: string | null
  /**
   * Only for int64: the generated type is bigint, because the value may be too large for a number and must be stored or
   * returned exactly.
   */
  readonly bigint: boolean
  /** Only for records: can be written from a list of buffers. */
  readonly chunked: boolean
}

export interface Struct {
  readonly name: string
  readonly versions: Versions
  readonly fields: Field[]
}

export type MessageKind =
  'request' | 'response' | 'header' | 'key' | 'value' | 'data' | 'metadata-record' | 'remote-log-record'

export interface Message {
  readonly kind: MessageKind
  readonly name: string
  /** The API key of requests and responses, the record key of records, else -1. */
  readonly key: number
  readonly versions: Versions
  readonly flexible: Versions
  /** True if the last version is only available when unstable versions are enabled. */
  readonly latestUnstable: boolean
  readonly root: Struct
  /** All structs except the root, in the order of their first use. */
  readonly structs: readonly Struct[]
}

/** One file: an API (request and response), a record of an internal topic (key and value), or a single message. */
export interface Table {
  /** The path below `tables/` without the extension, for example `apis/001-fetch`. */
  readonly path: string
  readonly api: { readonly key: number; readonly name: string; readonly listeners: readonly string[] } | null
  readonly record: { readonly key: number; readonly name: string } | null
  readonly messages: readonly Message[]
}

export function contains(versions: Versions, version: number): boolean {
  return version >= versions.first && version <= versions.last
}

export function isEmpty(versions: Versions): boolean {
  return versions.last < versions.first
}

export function intersect(a: Versions, b: Versions): Versions {
  const first = Math.max(a.first, b.first)
  const last = Math.min(a.last, b.last)
  return last < first ? NO_VERSIONS : { first, last }
}

/** True if strings, bytes and arrays of this field use the compact form in this version. */
export function isFlexible(message: Message, field: Field, version: number): boolean {
  return contains(field.flexible ?? message.flexible, version)
}

/** True if the field is a tagged field in this version. */
export function isTagged(field: Field, version: number): boolean {
  return field.tag !== null && contains(field.tag.versions, version)
}
