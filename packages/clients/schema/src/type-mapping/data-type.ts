import type { Union } from '../avro/types.ts'
import type { TimeKind } from '../times.ts'
import type { Schema, SchemaType } from './connect-schema.ts'

export type PrimitiveType = Exclude<SchemaType, 'array' | 'map' | 'struct'>

interface DataField {
  readonly name: string
  readonly type: DataType
}

type Structure =
  | { readonly kind: PrimitiveType | 'null' }
  /** With `isMap`, the items are structs of `key` and `value`, which is how converters write keys of any type. */
  | { readonly kind: 'array'; readonly items: DataType; readonly isMap: boolean }
  | { readonly kind: 'map'; readonly keys: DataType; readonly values: DataType }
  /** With `isPartial`, the schema also allows values that are not objects. */
  | { readonly kind: 'struct'; readonly fields: readonly DataField[]; readonly isPartial?: boolean }
  /** One field for each branch except null. */
  | { readonly kind: 'union'; readonly fields: readonly DataField[]; readonly source: Union }
  /** A recursive reference, or JSON without a single type. */
  | { readonly kind: 'any' }

/**
 * The type of a decoded value, whatever its format, with all references resolved. It is a superset of Connect's and
 * SQL's types, so each decides for itself what to do with a union or a recursive type.
 */
export type DataType = Structure & {
  readonly annotations?: Annotations
  /** Includes times that Connect treats as plain integers, such as `timestamp-micros`. */
  readonly logical?:
    | { readonly kind: TimeKind }
    | { readonly kind: 'decimal'; readonly precision?: number; readonly scale?: number }
    | undefined
}

interface Annotations extends Pick<Schema, 'optional' | 'name' | 'avroLogicalType' | 'version' | 'doc' | 'parameters'> {
  /** Returns a decoded value. It is lazy, because registries also store schemas with invalid defaults. */
  readonly default?: () => unknown
}

export const ANY: DataType = { kind: 'any' }

/** Ignores null and undefined. */
export function annotate(type: DataType, added: { readonly [K in keyof Annotations]?: unknown }): DataType {
  const defined = Object.entries(added).filter(([, value]) => value !== undefined && value !== null)
  return { ...type, annotations: { ...type.annotations, ...Object.fromEntries(defined) } }
}

/** Applies `connect.type`, with which converters mark the integers that Avro and Protobuf lack. */
export function narrowInteger(kind: PrimitiveType, hint: unknown): PrimitiveType {
  return kind === 'int32' && (hint === 'int8' || hint === 'int16') ? hint : kind
}

const MAX_DEPTH = 500

/** Bounds the inlining of named types, with which a few lines can stand for billions of types. */
export class Expansion {
  readonly #maxTypes: number
  readonly #ancestors = new Set<unknown>()
  #types = 0

  constructor(maxTypes: number) {
    this.#maxTypes = maxTypes
  }

  count(types = 1): void {
    this.#types += types
    if (this.#types > this.#maxTypes) throw new RangeError(`the schema has more than ${this.#maxTypes} types`)
  }

  /** Returns `ANY` for a definition that is already being expanded. */
  expand(definition: unknown, build: () => DataType): DataType {
    if (this.#ancestors.has(definition)) return ANY
    if (this.#ancestors.size >= MAX_DEPTH) {
      throw new RangeError(`the schema is nested more than ${MAX_DEPTH} levels deep`)
    }
    this.#ancestors.add(definition)
    const type = build()
    this.#ancestors.delete(definition)
    return type
  }
}
