/** Kafka Connect's schemas for keys, values and headers, in the shape that JsonConverter writes. */

import { isDeepStrictEqual } from 'node:util'
import { type Field, LogicalType, type Schema } from '@ottla/schema/connect-schema'

export { type Field, LogicalType, type Schema, type SchemaType } from '@ottla/schema/connect-schema'

/** A value and its schema, which is null for schemaless data. */
export interface Data {
  readonly schema: Schema | null
  readonly value: unknown
}

export const NULL_DATA: Data = { schema: null, value: null }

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

export function findField(schema: Schema, name: string): Field | undefined {
  return schema.fields?.find((field) => field.name === name)
}

/** Converters return the same object for the same schema, so the slow comparison is rare. */
export function isSameSchema(a: Schema | null, b: Schema | null): boolean {
  return a === b || isDeepStrictEqual(a, b)
}
