/**
 * Schemas of keys, values and headers. They are those of Kafka Connect, and have the form that JsonConverter writes.
 */

import { isDeepStrictEqual } from 'node:util'

export type SchemaType =
  | 'int8'
  | 'int16'
  | 'int32'
  | 'int64'
  | 'float'
  | 'double'
  | 'boolean'
  | 'string'
  | 'bytes'
  | 'array'
  | 'map'
  | 'struct'

/**
 * Describes a value. In this program, a value of each type is:
 *
 * - `int64`: a number, or a bigint if a number would lose digits
 * - `bytes`: a Buffer
 * - `array`, `struct`: an array, an object
 * - `map`: an object if its keys are strings, otherwise a Map
 * - Decimal: its text, such as `12.50`. Date, Time and Timestamp: a Date
 */
export interface Schema {
  readonly type: SchemaType
  /** True if the value may be null. Default: false. */
  readonly optional?: boolean
  /** For logical types, such as `org.apache.kafka.connect.data.Decimal`, and for records of other programs. */
  readonly name?: string
  readonly version?: number
  readonly doc?: string
  readonly parameters?: Readonly<Record<string, string>>
  /** Used in place of null. */
  readonly default?: unknown
  /** Only for `struct`. */
  readonly fields?: readonly Field[]
  /** Only for `array`. */
  readonly items?: Schema
  /** Only for `map`. */
  readonly keys?: Schema
  readonly values?: Schema
}

export interface Field {
  readonly name: string
  readonly schema: Schema
}

/** A value with its schema. The schema is null if the source of the data has none. */
export interface Data {
  readonly schema: Schema | null
  readonly value: unknown
}

export const NOTHING: Data = { schema: null, value: null }

export const LogicalType = {
  decimal: 'org.apache.kafka.connect.data.Decimal',
  date: 'org.apache.kafka.connect.data.Date',
  time: 'org.apache.kafka.connect.data.Time',
  timestamp: 'org.apache.kafka.connect.data.Timestamp',
} as const

export const struct = (
  fields: Readonly<Record<string, Schema>>,
  more: Omit<Schema, 'type' | 'fields'> = {},
): Schema => ({
  type: 'struct',
  fields: Object.entries(fields).map(([name, schema]) => ({ name, schema })),
  ...more,
})

export const optional = (schema: Schema): Schema => ({ ...schema, optional: true })

export const timestampSchema: Schema = { type: 'int64', name: LogicalType.timestamp, version: 1 }
export const dateSchema: Schema = { type: 'int32', name: LogicalType.date, version: 1 }
export const timeSchema: Schema = { type: 'int32', name: LogicalType.time, version: 1 }

/** `scale` is the number of digits after the decimal point. */
export function decimalSchema(scale: number): Schema {
  return { type: 'bytes', name: LogicalType.decimal, version: 1, parameters: { scale: String(scale) } }
}

export function fieldOf(schema: Schema, name: string): Field | undefined {
  return schema.fields?.find((field) => field.name === name)
}

/** Converters return the same object for the same schema, so the slow comparison is rare. */
export function isSameSchema(a: Schema | null, b: Schema | null): boolean {
  return a === b || isDeepStrictEqual(a, b)
}

/** The schema for a type of another format, and a function that converts a value of this type. */
export interface Typed {
  readonly schema: Schema
  readonly read: (value: unknown) => unknown
}
