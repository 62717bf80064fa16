/** The types of columns and expressions. They are plain JSON, so that a command can store them. */

export const PRIMITIVE_KINDS = [
  'BOOLEAN',
  'INTEGER',
  'BIGINT',
  'DOUBLE',
  'STRING',
  'BYTES',
  'DATE',
  'TIME',
  'TIMESTAMP',
] as const

type PrimitiveKind = (typeof PRIMITIVE_KINDS)[number]

export interface Field {
  readonly name: string
  readonly type: SqlType
}

/**
 * `ANY` is the type of null. A type that `isOpen` describes its values only in part: an open `ANY` differs from record
 * to record, and an open struct may have further fields. Only expressions have open types, and no source stores one.
 */
export type SqlType =
  /** `storedAs` is the logical type of Avro or Debezium that a time finer than milliseconds was read from. */
  | { readonly kind: PrimitiveKind | 'ANY'; readonly storedAs?: string; readonly isOpen?: true }
  /** Without a precision, it is any exact number. The numbers of undeclared JSON have this type. */
  | { readonly kind: 'DECIMAL'; readonly precision?: number; readonly scale?: number }
  | { readonly kind: 'ARRAY'; readonly item: SqlType }
  | { readonly kind: 'MAP'; readonly key: SqlType; readonly item: SqlType }
  | { readonly kind: 'STRUCT'; readonly fields: readonly Field[]; readonly isOpen?: true }

export const ANY: SqlType = { kind: 'ANY' }
export const VARIANT: SqlType = { kind: 'ANY', isOpen: true }
export const BOOLEAN: SqlType = { kind: 'BOOLEAN' }
export const INTEGER: SqlType = { kind: 'INTEGER' }
export const BIGINT: SqlType = { kind: 'BIGINT' }
export const DOUBLE: SqlType = { kind: 'DOUBLE' }
export const NUMBER: SqlType = { kind: 'DECIMAL' }
export const STRING: SqlType = { kind: 'STRING' }
export const BYTES: SqlType = { kind: 'BYTES' }
export const DATE: SqlType = { kind: 'DATE' }
export const TIME: SqlType = { kind: 'TIME' }
export const TIMESTAMP: SqlType = { kind: 'TIMESTAMP' }

export const arrayOf = (item: SqlType): SqlType => ({ kind: 'ARRAY', item })
export const mapOf = (item: SqlType): SqlType => ({ kind: 'MAP', key: STRING, item })
export const decimal = (precision: number, scale: number): SqlType => ({ kind: 'DECIMAL', precision, scale })
export const structOf = (fields: readonly Field[]): SqlType => ({
  kind: 'STRUCT',
  fields: fields.map(({ name, type }) => ({ name, type })),
})

export const isInteger = ({ kind }: SqlType): boolean => kind === 'INTEGER' || kind === 'BIGINT'
export const isNumeric = (type: SqlType): boolean => isInteger(type) || ['DOUBLE', 'DECIMAL'].includes(type.kind)
export const isTime = ({ kind }: SqlType): boolean => kind === 'DATE' || kind === 'TIME' || kind === 'TIMESTAMP'
export const isNested = (type: SqlType): boolean => 'item' in type || type.kind === 'STRUCT'

export const isOpen = (type: SqlType): boolean => 'isOpen' in type

/** The type of an inferred column, whose sample cannot have shown every field. */
export function opened(type: SqlType): SqlType {
  if ('item' in type) return { ...type, item: opened(type.item) }
  if (type.kind !== 'STRUCT') return type.kind === 'ANY' ? VARIANT : type
  return { ...type, fields: type.fields.map(({ name, type }) => ({ name, type: opened(type) })), isOpen: true }
}

/** The type that a source stores. */
export function closed(type: SqlType): SqlType {
  if (type.kind === 'MAP') return { ...type, key: closed(type.key), item: closed(type.item) }
  if (type.kind === 'ARRAY') return arrayOf(closed(type.item))
  if (type.kind !== 'STRUCT') return type.kind === 'ANY' ? ANY : type
  return structOf(type.fields.map(({ name, type }) => ({ name, type: closed(type) })))
}

/** The type of the items of an array, or of the values of a map. */
export function itemOf(type: SqlType | undefined): SqlType {
  if (type === undefined) return ANY
  return 'item' in type ? type.item : isOpen(type) ? VARIANT : ANY
}

/** The type as ksqlDB writes it: ``STRUCT<`NAME` STRING>``, `DECIMAL(10, 2)`. */
export function typeText(type: SqlType): string {
  if (type.kind === 'ARRAY') return `ARRAY<${typeText(type.item)}>`
  if (type.kind === 'MAP') return `MAP<${typeText(type.key)}, ${typeText(type.item)}>`
  if (type.kind === 'STRUCT') {
    return `STRUCT<${type.fields.map((field) => `\`${field.name}\` ${typeText(field.type)}`).join(', ')}>`
  }
  return type.kind === 'DECIMAL' && type.precision !== undefined
    ? `DECIMAL(${type.precision}, ${type.scale})`
    : type.kind
}

/** The precision and scale of an exact numeric type, or null if unknown. */
export function digitsOf(type: SqlType): readonly [precision: number, scale: number] | null {
  if (isInteger(type)) return [type.kind === 'INTEGER' ? 10 : 19, 0]
  return type.kind === 'DECIMAL' && type.precision !== undefined ? [type.precision, type.scale ?? 0] : null
}

/** The common supertype, or null. `ANY` is compatible with every type. */
export function commonType(types: readonly SqlType[]): SqlType | null {
  return types.reduce<SqlType | null>((type, other) => type && widen(type, other), ANY)
}

function widen(first: SqlType, second: SqlType): SqlType | null {
  if ([first, second].some((type) => type.kind === 'ANY' && isOpen(type))) return VARIANT
  if (first.kind === 'ANY' || (first.kind === second.kind && 'storedAs' in second)) return second
  if (second.kind === 'ANY' || typeText(first) === typeText(second)) return isOpen(second) ? second : first
  if (isNumeric(first) && isNumeric(second)) return widenNumeric(first, second)
  if ((isOpen(first) || isOpen(second)) && isNested(first) && isNested(second)) return VARIANT
  if ('item' in first && first.kind === second.kind) {
    const item = widen(first.item, itemOf(second))
    return item && { ...first, item }
  }
  return widenStructs(first, second)
}

function widenStructs(first: SqlType, second: SqlType): SqlType | null {
  if (first.kind !== 'STRUCT' || second.kind !== 'STRUCT' || first.fields.length !== second.fields.length) return null
  const fields = first.fields.flatMap(({ name, type }, index) => {
    const both = second.fields[index]!.name === name ? widen(type, second.fields[index]!.type) : null
    return both === null ? [] : [{ name, type: both }]
  })
  return fields.length === first.fields.length ? structOf(fields) : null
}

function widenNumeric(first: SqlType, second: SqlType): SqlType {
  if (first.kind === 'DOUBLE' || second.kind === 'DOUBLE') return DOUBLE
  if (isInteger(first) && isInteger(second)) return BIGINT
  const [left, right] = [digitsOf(first), digitsOf(second)]
  if (left === null || right === null) return NUMBER
  const scale = Math.max(left[1], right[1])
  return decimal(Math.max(left[0] - left[1], right[0] - right[1]) + scale, scale)
}

/** True if `to` holds every value of `from` exactly, and formats can read the one as the other. */
export function isWidening(from: SqlType, to: SqlType): boolean {
  if ('item' in from && from.kind === to.kind) return isWidening(from.item, itemOf(to))
  if (from.kind === 'INTEGER' && to.kind === 'BIGINT') return true
  return typeText(from.kind === 'DECIMAL' && to.kind === 'DECIMAL' ? widen(from, to)! : from) === typeText(to)
}

/** Gives a numeric field the type that holds every widening of it. */
export function widestField<F extends Field>(field: F): F {
  const { kind } = field.type
  return kind === 'INTEGER' || kind === 'DECIMAL' ? { ...field, type: kind === 'INTEGER' ? BIGINT : NUMBER } : field
}

/** Finds an exact match, or else a unique case-insensitive one. */
export function findByName<T extends { readonly name: string }>(all: readonly T[], name: string): T | undefined {
  const exact = all.find((candidate) => candidate.name === name)
  if (exact !== undefined) return exact
  const upper = name.toUpperCase()
  const similar = all.filter((candidate) => candidate.name.toUpperCase() === upper)
  return similar.length === 1 ? similar[0] : similar.find((candidate) => candidate.name === upper)
}
