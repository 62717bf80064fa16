import { string } from '../config/key.ts'
import type { Config, ConfigDef } from '../config/read.ts'
import { exactNumber } from '../converters/simple.ts'
import {
  type Data,
  dateSchema,
  LogicalType,
  optional,
  type Schema,
  timeSchema,
  timestampSchema,
} from '../data/schema.ts'
import { kindOf, MS_PER_DAY } from '../data/values.ts'
import { ConfigError, DataError } from '../errors.ts'
import { type DateFormat, dateFormat } from './date-format.ts'
import { changeFields, USE_DEFAULTS_CONFIG, useDefaultsSetting } from './fields.ts'
import { keyValueTransformations, type TransformationType } from './transformation.ts'

const config = {
  field: string('The field to convert. If empty, the entire key or value is converted.', { default: '' }),
  'target.type': string('The type to convert the timestamp to.', {
    oneOf: ['string', 'unix', 'Date', 'Time', 'Timestamp'],
  }),
  format: string('The pattern for string timestamps, such as `yyyy-MM-dd HH:mm:ss`.', { default: '' }),
  'unix.precision': string('The unit of numeric timestamps.', {
    default: 'milliseconds',
    oneOf: ['nanoseconds', 'microseconds', 'milliseconds', 'seconds'],
  }),
  ...useDefaultsSetting,
} satisfies ConfigDef

const NANOS_PER_MS = 1_000_000n
const NANOS_PER_UNIT: Readonly<Record<string, bigint>> = {
  nanoseconds: 1n,
  microseconds: 1000n,
  milliseconds: NANOS_PER_MS,
  seconds: 1_000_000_000n,
}
const TARGET_SCHEMAS: Readonly<Record<string, Schema>> = {
  string: { type: 'string' },
  unix: { type: 'int64' },
  Date: dateSchema,
  Time: timeSchema,
  Timestamp: timestampSchema,
}
const TEMPORAL_TYPES: ReadonlySet<string | undefined> = new Set([
  LogicalType.date,
  LogicalType.time,
  LogicalType.timestamp,
])

/** Changes the type or the form of a time. */
export const timestampConverter: readonly TransformationType[] = keyValueTransformations(
  'TimestampConverter',
  config,
  (values) => {
    const { field } = values
    const target = createTargetConverter(values)
    const schemaOf = (schema: Schema): Schema => {
      if (!TEMPORAL_TYPES.has(schema.name) && schema.type !== 'string' && schema.type !== 'int64') {
        throw new DataError(`TimestampConverter requires a time, a string or an int64, not ${schema.type}`)
      }
      const changed = TARGET_SCHEMAS[values['target.type']]!
      return schema.optional === true ? optional(changed) : changed
    }
    if (field === '') {
      return ({ schema, value }): Data => ({
        schema: schema === null ? null : schemaOf(schema),
        value: target(value ?? null),
      })
    }
    return changeFields({
      name: 'TimestampConverter',
      useDefaults: values[USE_DEFAULTS_CONFIG],
      schema: ({ fields = [], ...schema }) => ({
        ...schema,
        fields: fields.map((candidate) =>
          candidate.name === field ? { name: field, schema: schemaOf(candidate.schema) } : candidate,
        ),
      }),
      value: (fields, schema) => {
        const isKnown = schema === null || schema.fields?.some(({ name }) => name === field) === true
        return isKnown ? { ...fields, [field]: target(fields[field] ?? null) } : fields
      },
    })
  },
)

function createTargetConverter(values: Config<typeof config>): (value: unknown) => unknown {
  const { format, 'target.type': type } = values
  if (type === 'string' && format.trim() === '') {
    throw new ConfigError('TimestampConverter requires `format` for strings')
  }
  const formatter = format.trim() === '' ? null : dateFormat(format)
  const unit = NANOS_PER_UNIT[values['unix.precision']]!
  return (value) => (value === null ? null : convertDate(type, dateOf(value, formatter, unit), formatter, unit))
}

function dateOf(value: unknown, formatter: DateFormat | null, unit: bigint): Date {
  if (value instanceof Date) return value
  if (typeof value === 'bigint' || Number.isSafeInteger(value)) {
    return new Date(Number((BigInt(value as number | bigint) * unit) / NANOS_PER_MS))
  }
  if (typeof value !== 'string') throw new DataError(`TimestampConverter requires a time, not ${kindOf(value)}`)
  if (formatter === null) throw new DataError('TimestampConverter requires `format` to read a string')
  return formatter.read(value)
}

function convertDate(type: string, date: Date, formatter: DateFormat | null, unit: bigint): unknown {
  const ms = date.getTime()
  if (type === 'string') return formatter!.write(date)
  if (type === 'unix') return exactNumber((BigInt(ms) * NANOS_PER_MS) / unit)
  if (type === 'Date') return new Date(Math.floor(ms / MS_PER_DAY) * MS_PER_DAY)
  return type === 'Time' ? new Date(((ms % MS_PER_DAY) + MS_PER_DAY) % MS_PER_DAY) : date
}
