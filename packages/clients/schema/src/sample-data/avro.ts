/** Generates sample values for Avro schemas. */
import { jsonNumber } from '@ottla/base'
import { minOf } from '@ottla/base/arrays'
import { type Avro, type Fixed, type Primitive, type RecordType, shortName, type Union } from '../avro/types.ts'
import { wrapUnion } from '../avro/unions.ts'
import { ByteWriter } from '../bytes.ts'
import { DAY_MS, plausibleDecimal, plausibleLong, plausibleNumber, plausibleText, plausibleTime } from './plausible.ts'
import {
  bytesInJson,
  entryPosition,
  fieldPosition,
  MAX_NODES,
  type Position,
  ROOT,
  SampleDataError,
  type Sampler,
} from './sampler.ts'

/** The minimum number of nodes in a value of each record type. Infinitely recursive records have no entry. */
type Sizes = ReadonlyMap<RecordType, number>

export function avroGenerator(type: Avro): (sampler: Sampler) => unknown {
  const sizes = smallestSizes(type)
  return (sampler) => generate(sampler, sizes, type, ROOT)
}

function generate(sampler: Sampler, sizes: Sizes, type: Avro, position: Position): unknown {
  sampler.count(position, type.kind === 'fixed' ? type.size : 0)
  const entries = (inner: Avro): unknown[] =>
    Array.from({ length: sizeOf(inner, sizes) > MAX_NODES ? 0 : sampler.entries(position) }, (_, index) =>
      generate(sampler, sizes, inner, entryPosition(position, index)),
    )
  if (type.kind === 'record') {
    if (!sizes.has(type) && position.ancestors.includes(type)) {
      throw new SampleDataError(position, 'is infinitely recursive')
    }
    const inside = sampler.enter(position, [type], shortName(type.name))
    return Object.fromEntries(
      type.fields.map((field) => [
        sampler.copy(position, field.name),
        generate(sampler, sizes, field.type, fieldPosition(inside, field.name)),
      ]),
    )
  }
  if (type.kind === 'union') {
    const branch = chooseBranch(sampler, sizes, type, position)
    return wrapUnion(type, branch, generate(sampler, sizes, branch, position))
  }
  if (type.kind === 'array') return entries(type.items)
  if (type.kind === 'map') {
    return Object.fromEntries(entries(type.values).map((value) => [plausibleText(sampler, ROOT), value]))
  }
  if (type.kind !== 'enum') return samplePrimitive(sampler, type, position)
  if (type.symbols.length === 0) throw new SampleDataError(position, 'is an enum without symbols')
  return sampler.copy(position, sampler.oneOf(type.symbols))
}

function chooseBranch(sampler: Sampler, sizes: Sizes, { branches }: Union, position: Position): Avro {
  const [smallest] = branches.toSorted((a, b) => sizeOf(a, sizes) - sizeOf(b, sizes))
  if (smallest === undefined) throw new SampleDataError(position, 'is a union without types')
  const limit = sampler.isFull(position) ? 1 : MAX_NODES
  const filled = branches.filter((branch) => branch.kind !== 'null' && sizeOf(branch, sizes) <= limit)
  const empty = branches.find(({ kind }) => kind === 'null')
  if (filled.length === 0) return empty ?? smallest
  return empty !== undefined && sampler.shouldOmit() ? empty : sampler.oneOf(filled)
}

function samplePrimitive(sampler: Sampler, type: Primitive | Fixed, position: Position): unknown {
  const { logicalType } = type.props
  const logical = typeof logicalType === 'string' ? logicalType : ''
  switch (type.kind) {
    case 'null':
      return null
    case 'boolean':
      return sampler.oneOf([true, false])
    case 'string':
      return plausibleText(sampler, position, logical)
    case 'float':
    case 'double':
      return plausibleNumber(sampler, position, false)
    case 'int':
      if (logical === 'date') return Math.floor(plausibleTime(sampler, position) / DAY_MS)
      return logical === 'time-millis' ? sampler.between(0, DAY_MS - 1) : plausibleNumber(sampler, position, true)
    case 'long': {
      if (logical === 'time-micros') return sampler.between(0, DAY_MS - 1) * 1000
      const unit = /timestamp-(millis|micros|nanos)$/.exec(logical)?.[1]
      if (unit === undefined) return plausibleLong(sampler, position)
      const factor = unit === 'nanos' ? 1_000_000n : unit === 'micros' ? 1000n : 1n
      return jsonNumber(String(BigInt(plausibleTime(sampler, position)) * factor))
    }
    case 'bytes':
    case 'fixed':
      return bytesInJson(bytesFor(sampler, type, logical, position))
  }
}

function bytesFor(sampler: Sampler, type: Primitive | Fixed, logical: string, position: Position): Buffer {
  const size = type.kind === 'fixed' ? type.size : undefined
  const { precision, scale } = type.props
  if (logical === 'decimal' && isCount(precision)) {
    return plausibleDecimal(sampler, position, precision, isCount(scale) ? scale : 0, size)
  }
  if (logical === 'uuid' && size === 16) {
    return Buffer.from(plausibleText(sampler, position, 'uuid').replaceAll('-', ''), 'hex')
  }
  // Months, days and milliseconds, each a little-endian 32-bit integer.
  if (logical === 'duration' && size === 12) return Buffer.alloc(12).fill(sampler.between(1, 30), 4, 5)
  if (logical !== 'big-decimal' || size !== undefined) return sampler.bytes(size ?? 6)
  const out = new ByteWriter()
  const digits = plausibleDecimal(sampler, position, 9, 2)
  out.long(digits.length)
  out.raw(digits)
  out.long(2)
  return out.finish()
}

function isCount(value: unknown): value is number {
  return Number.isInteger(value) && (value as number) >= 0
}

function sizeOf(type: Avro, sizes: Sizes): number {
  if (type.kind === 'record') return sizes.get(type) ?? Number.POSITIVE_INFINITY
  if (type.kind === 'union') return minOf(type.branches.map((branch) => sizeOf(branch, sizes)))
  return type.kind === 'enum' && type.symbols.length === 0 ? Number.POSITIVE_INFINITY : 1
}

/** Iterates to a fixed point, because records can be mutually recursive. */
function smallestSizes(top: Avro): Sizes {
  const types = new Set([top])
  for (const type of types) {
    for (const inner of innerTypes(type)) types.add(inner)
  }
  const records = [...types].filter((type) => type.kind === 'record').reverse()
  const sizes = new Map<RecordType, number>()
  for (let isChanged = true; isChanged;) {
    isChanged = false
    for (const record of records) {
      const size = record.fields.reduce((sum, { type }) => sum + sizeOf(type, sizes), 1)
      if (size >= sizeOf(record, sizes)) continue
      sizes.set(record, size)
      isChanged = true
    }
  }
  return sizes
}

function innerTypes(type: Avro): readonly Avro[] {
  if (type.kind === 'record') return type.fields.map((field) => field.type)
  if (type.kind === 'union') return type.branches
  return type.kind === 'array' ? [type.items] : type.kind === 'map' ? [type.values] : []
}
