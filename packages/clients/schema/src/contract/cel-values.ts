/** Converts decoded values to and from CEL. CEL does not mix `int` and `double`, so the schema picks the type. */
import { type CelInput, type CelValue, celUint, isCelList, isCelMap, isCelUint } from '@bufbuild/cel'
import { create } from '@bufbuild/protobuf'
import { isReflectMessage } from '@bufbuild/protobuf/reflect'
import { type Timestamp, TimestampSchema, timestampDate, timestampFromDate } from '@bufbuild/protobuf/wkt'
import { Decimal } from '@ottla/base'
import { isPlainObject } from '../plain-object.ts'
import { STEP_WORK, spendWork } from '../work.ts'
import type { Field, VisitedRecord } from './fields.ts'

const NANOS_PER_SECOND = 1_000_000_000n

/** A value that is already converted to CEL. */
class ConvertedValue {
  readonly value: CelInput

  constructor(value: CelInput) {
    this.value = value
  }
}

/** Preserves the full precision of timestamps that an expression passes through. */
const originalValues = new WeakMap<object, unknown>()

export function fieldToCel(value: unknown, { type, logicalType }: Pick<Field, 'type' | 'logicalType'>): CelInput {
  if (value === null || value instanceof Decimal) return toCel(value)
  if (logicalType?.kind === 'enum') return BigInt(logicalType.numberOf(value))
  if (logicalType?.kind === 'unsigned') return celUint(BigInt(value as number))
  if (logicalType?.kind === 'timestamp') {
    const all = logicalType.nanosOf(value instanceof Date ? 0 : value)
    const nanos = ((all % NANOS_PER_SECOND) + NANOS_PER_SECOND) % NANOS_PER_SECOND
    const exact =
      value instanceof Date
        ? timestampFromDate(value)
        : create(TimestampSchema, { seconds: (all - nanos) / NANOS_PER_SECOND, nanos: Number(nanos) })
    originalValues.set(exact, value)
    return exact
  }
  return typeof value === 'number' && (type === 'FLOAT' || type === 'DOUBLE' || logicalType?.kind === 'decimal')
    ? value
    : toCel(value)
}

export function recordToCel({ map }: Pick<VisitedRecord, 'map'>): CelInput {
  return toCel(map((value, field) => new ConvertedValue(fieldToCel(value, field)), { hasPlainUnions: true }))
}

function toCel(value: unknown): CelInput {
  if (value instanceof ConvertedValue) return value.value
  if (Array.isArray(value)) return value.map(toCel)
  if (value instanceof Decimal) {
    // Arithmetic with a string is an error. That is better than a result with wrong digits.
    const near = Number(value.toString())
    return Number.isFinite(near) && Decimal.of(near).compare(value) === 0 ? near : value.toString()
  }
  if (isPlainObject(value)) return new Map(Object.entries(value).map(([name, item]) => [name, toCel(item)]))
  return Number.isSafeInteger(value) ? BigInt(value as number) : (value as CelInput)
}

export function fromCel(value: CelValue): unknown {
  spendWork(STEP_WORK + (typeof value === 'string' ? value.length : 0))
  if (isCelUint(value)) return fromCel(value.value)
  if (typeof value === 'bigint') return Number.isSafeInteger(Number(value)) ? Number(value) : value
  if (value instanceof Uint8Array) return Buffer.from(value)
  if (isCelList(value)) return Array.from(value, fromCel)
  if (isCelMap(value)) {
    return Object.fromEntries(Array.from(value, ([key, item]) => [String(fromCel(key)), fromCel(item)]))
  }
  if (isReflectMessage(value, TimestampSchema)) {
    return originalValues.get(value.message) ?? timestampDate(value.message as Timestamp)
  }
  if (typeof value === 'object' && value !== null) throw new TypeError('its result has an unsupported type')
  return value
}
