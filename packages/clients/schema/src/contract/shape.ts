/** A format-independent description of a schema's types, for traversing fields. */

/** The names are those of Confluent's rules. `COMBINED` is a union. */
export type FieldType =
  | 'RECORD'
  | 'ARRAY'
  | 'MAP'
  | 'COMBINED'
  | 'ENUM'
  | 'FIXED'
  | 'STRING'
  | 'BYTES'
  | 'INT'
  | 'LONG'
  | 'FLOAT'
  | 'DOUBLE'
  | 'BOOLEAN'
  | 'NULL'

export type LogicalType =
  | { readonly kind: 'decimal' | 'unsigned' }
  | { readonly kind: 'timestamp'; readonly nanosOf: (value: unknown) => bigint }
  | { readonly kind: 'enum'; readonly numberOf: (value: unknown) => number }

export interface Shape {
  readonly type: FieldType
  readonly logicalType?: LogicalType | undefined
  /** Tags that the type adds to those of its field. */
  readonly tags?: readonly string[]
  /** True if a value can be replaced by null. */
  readonly isNullable?: boolean
  /** Equal for all uses of a type, so that a walk over a recursive schema ends. */
  readonly identity?: unknown
  /** The fields of a record. Without `value`, all that the schema names. */
  readonly members?: (value?: object) => readonly Member[]
  /** The items of an array, the values of a map, or the branches of a union. */
  readonly inner?: () => readonly Shape[]
  /** The branch of a union for a value. `wrapper` is the property that holds the value, if it names its branch. */
  readonly choose?: (value: unknown) => {
    readonly shape: Shape
    readonly value: unknown
    readonly wrapper: string | null
  }
  /** The properties with which a value of this union can name its branch. */
  readonly wrappers?: readonly string[]
  /** JSON only: the branches, plus object and array shapes that are allowed without a declared type. */
  readonly allowedShapes?: () => readonly Shape[]
  /** True if a list or map cannot hold null, so that such an item is removed. */
  readonly dropsNull?: boolean
}

export interface Member {
  readonly name: string
  readonly fullName: string
  readonly tags: readonly string[]
  readonly shape: Shape
  /** Identifies the field across versions: Avro aliases or the Protobuf field number. */
  readonly aliases?: readonly string[]
}

export const INLINE_TAGS = 'confluent:tags'

export function tagsIn(value: unknown): string[] {
  return [value].flat().filter((item) => typeof item === 'string')
}
