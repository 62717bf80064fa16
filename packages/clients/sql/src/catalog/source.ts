import { SqlError } from '../errors.ts'
import type { ColumnDefinition, SourceKind } from '../language/syntax.ts'
import type { SqlType } from '../types/type.ts'

/** `AUTO` is the format of an inferred declaration: a record has a schema id, or is JSON, text or bytes. */
export const FORMATS = [
  'KAFKA',
  'JSON',
  'JSON_SR',
  'AVRO',
  'PROTOBUF',
  'PROTOBUF_NOSR',
  'DELIMITED',
  'NONE',
  'AUTO',
] as const

export type Format = (typeof FORMATS)[number]

export type Column = ColumnDefinition

/** How a key or a value is stored. */
export interface Encoding {
  readonly format: Format
  /** True if the declaration names no format, so that data which fits another one as well is refused. */
  readonly isAssumed?: boolean
  /** For `DELIMITED`. Default: a comma. */
  readonly delimiter?: string
  /** True if a single column is serialized as a bare value rather than as a field of an object. */
  readonly isUnwrapped?: boolean
  /** True if the key is a record even with a single column, as in a captured table and the results of its queries. */
  readonly isRecord?: boolean
  /** True if the value is a Debezium change event, whose `after` holds the columns. */
  readonly isEnvelope?: boolean
  /** The full name of the Avro record or the Protobuf message. */
  readonly schemaName?: string
  /** The registry id of the schema to write with. Default: the latest version of the subject, or a generated schema. */
  readonly schemaId?: number
  /** How a generated Protobuf schema represents null. */
  readonly nulls?: 'lost' | 'optional' | 'wrapper'
}

/** Tells the rows from after a migration from those that a declaration describes. */
export interface Baseline {
  /** The types in the schema, which the declared columns may differ from. */
  readonly type: SqlType
  /** Absent for embedded schemas. */
  readonly schemaId?: number | undefined
  /** The timestamp of a connector's newest row. Without it, only higher schema ids count as migrations. */
  readonly recordTime?: number | undefined
}

/** A stream or a table. It is plain JSON. */
export interface Source {
  readonly name: string
  readonly kind: SourceKind
  readonly topic: string
  /** Empty for an undeclared topic without records, whose names cannot be checked. */
  readonly columns: readonly Column[]
  readonly key: Encoding
  readonly value: Encoding
  /** Set if the keys are windowed. `sizeMs` is unused for sessions. */
  readonly window: { readonly type: 'tumbling' | 'hopping' | 'session'; readonly sizeMs: number } | null
  /** The event time column, or null for the record timestamp. */
  readonly timestamp: { readonly column: string; readonly pattern: string | null } | null
  readonly isReadOnly: boolean
  /** True for a database table. Writing to it would register schemas that break its connector. */
  readonly isCaptured?: boolean
  /** True for a table that only filters or projects one that `isDatedByCapture`. */
  readonly keepsCaptureTimes?: boolean
  /** For a database table, its shape when it was declared. */
  readonly baseline?: Baseline
  /** True for a stream that contains only the first record of each key. */
  readonly isDeduplicated?: boolean
  /** The `create` statement. Empty for an undeclared topic. */
  readonly statement: string
  /** Other topics with this name that its owner was not authorized to shadow. A server sets this for its clients. */
  readonly conflicts?: readonly string[]
}

export function ambiguousName(text: string, { kind, name, topic }: Source): SqlError {
  return new SqlError(
    `${text} is ambiguous: it is a topic, and another user has declared ${kind} ${name} over topic ${topic}. Drop that ${kind}, or quote the name with its exact case`,
  )
}

/**
 * True for an undeclared topic and the results derived from it. Its key is not made of columns, so its rows are stored
 * with their key bytes and their whole value.
 */
export const hasRawKey = (source: Pick<Source, 'key'>): boolean => source.key.format === 'AUTO'

/** True for an undeclared topic whose sample has no objects. Its only column is the whole value. */
export function isTextTopic({ statement, columns }: Source): boolean {
  return statement === '' && columns.length === 1 && columns[0]!.name === '_value'
}

/** True if the versions of a table's rows are those of the database transactions that wrote them. */
export function isDatedByCapture({ isCaptured, keepsCaptureTimes, timestamp }: Source): boolean {
  return timestamp === null && (isCaptured === true || keepsCaptureTimes === true)
}

/** A bare null would be a record without a key, and some formats write a null field like zero or an empty string. */
export function canHoldNull({ format, nulls, isRecord }: Encoding, columnCount: number): boolean {
  return format !== 'DELIMITED' && nulls !== 'lost' && (columnCount > 1 || isRecord === true)
}

export const keyColumns = ({ columns }: Pick<Source, 'columns'>): Column[] =>
  columns.filter(({ role }) => role === 'key')

/** The columns in `Row.value`, which include header columns. */
export const nonKeyColumns = ({ columns }: Pick<Source, 'columns'>): Column[] =>
  columns.filter(({ role }) => role !== 'key')

/** The value columns. An `AUTO` key is untyped, so its columns are also stored in the value. */
export const valueColumns = (source: Pick<Source, 'columns' | 'key'>): Column[] =>
  source.columns.filter(({ role }) => role === 'value' || (role === 'key' && hasRawKey(source)))

export function undeclaredSource(topic: string, columns: readonly Column[]): Source {
  const auto = { format: 'AUTO' } as const
  const plain = { window: null, timestamp: null, isReadOnly: false, statement: '' }
  return { name: topic, kind: 'stream', topic, columns, key: auto, value: auto, ...plain }
}
