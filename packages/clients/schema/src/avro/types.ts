/** An Avro schema after parsing. Each use of a name is the same object as its definition. */
import type { JsonObject } from '../json-text.ts'

export const PRIMITIVES = ['null', 'boolean', 'int', 'long', 'float', 'double', 'bytes', 'string'] as const

interface CommonAttributes {
  /** All attributes without a meaning in the specification, and `logicalType`. */
  readonly props: JsonObject
}

export interface NamedAttributes extends CommonAttributes {
  /** Fully qualified. */
  readonly name: string
  readonly doc: string | null
  readonly aliases: readonly string[]
}

export interface Primitive extends CommonAttributes {
  readonly kind: (typeof PRIMITIVES)[number]
}

export interface ArrayType extends CommonAttributes {
  readonly kind: 'array'
  readonly items: Avro
}

export interface MapType extends CommonAttributes {
  readonly kind: 'map'
  readonly values: Avro
}

export interface Union extends CommonAttributes {
  readonly kind: 'union'
  readonly branches: readonly Avro[]
}

export interface Fixed extends NamedAttributes {
  readonly kind: 'fixed'
  readonly size: number
}

export interface Enum extends NamedAttributes {
  readonly kind: 'enum'
  readonly symbols: readonly string[]
  readonly default: string | null
}

export interface Field extends CommonAttributes {
  readonly name: string
  readonly doc: string | null
  readonly aliases: readonly string[]
  readonly type: Avro
  /** undefined means no default. null is a valid default. */
  readonly default: unknown
  readonly order: string
}

export interface RecordType extends NamedAttributes {
  readonly kind: 'record'
  readonly isError: boolean
  /** Filled after the creation, because a field may have the type of its own record. */
  readonly fields: Field[]
}

export type NamedType = Fixed | Enum | RecordType
export type Avro = Primitive | ArrayType | MapType | Union | NamedType

export function isNamed(type: Avro): type is NamedType {
  return type.kind === 'record' || type.kind === 'enum' || type.kind === 'fixed'
}

export function shortName(name: string): string {
  return name.slice(name.lastIndexOf('.') + 1)
}

/** The namespace of a full name, or null. */
export function namespaceOf(name: string): string | null {
  const dot = name.lastIndexOf('.')
  return dot === -1 ? null : name.slice(0, dot)
}
