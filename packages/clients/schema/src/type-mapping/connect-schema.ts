/** Kafka Connect's schemas. As in ksqlDB, SQL also derives the schemas that it registers from these. */
import { Decimal } from '@ottla/base'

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
 * Describes a value. In Connect, a value of each type is:
 *
 * - `int64`: a number, or a bigint if a number would lose precision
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
  /** The unit of a time that Connect represents as a plain integer, such as `timestamp-micros`. */
  readonly avroLogicalType?: string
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

export const LogicalType = {
  decimal: 'org.apache.kafka.connect.data.Decimal',
  date: 'org.apache.kafka.connect.data.Date',
  time: 'org.apache.kafka.connect.data.Time',
  timestamp: 'org.apache.kafka.connect.data.Timestamp',
} as const

/** Connect has no unions. A struct with this name has a field for each type, and only one of them is set. */
export const UNION = 'io.confluent.connect.avro.Union'
/** An enum maps to a string. This parameter holds the enum's name, and prefixes one parameter per symbol. */
export const ENUM = 'io.confluent.connect.avro.Enum'
/** The parameter with the size of a `fixed` in a union. */
export const FIXED_SIZE = 'connect.fixed.size'

/** Avro represents maps with non-string keys as arrays of entries. */
export function hasTextKeys({ keys }: Schema): boolean {
  return keys?.type === 'string' && keys.optional !== true
}

/** Throws RangeError. */
export function decimalScale(schema: Schema): number {
  const scale = Number(schema.parameters?.['scale'])
  if (!Number.isInteger(scale)) throw new RangeError('the schema of a Decimal requires the parameter `scale`')
  return new Decimal(0n, scale).scale
}

/** Connect's Decimal has no standard precision, but some sources add it as a parameter. */
export function decimalPrecision(schema: Schema, otherwise: number): number {
  const precision = Number(schema.parameters?.['connect.decimal.precision'])
  return Number.isInteger(precision) ? precision : otherwise
}

/** The fields of an entry, for a map that is written as an array. */
export function entryFields({ keys, values }: Schema): Field[] {
  return [
    { name: 'key', schema: keys! },
    { name: 'value', schema: values! },
  ]
}
