/** Generates sample values for Avro schemas. */
import { jsonNumber } from '@ottla/base'
import { type Avro, type Fixed, type Primitive, type RecordType, shortName, type Union } from '../avro/types.ts'
import { inUnion } from '../avro/unions.ts'
import { ByteWriter } from '../bytes.ts'
import { bytesInJson, entryOf, fieldOf, MAX_PARTS, type Maker, type Place, SampleDataError, TOP } from './maker.ts'
import { DAY_MS, plausibleDecimal, plausibleLong, plausibleNumber, plausibleText, plausibleTime } from './plausible.ts'

/** The number of parts in the smallest value of each record. A record that must always contain itself has no entry. */
type Sizes = ReadonlyMap<RecordType, number>

export function avroMaker(type: Avro): (maker: Maker) => unknown {
  const sizes = smallestSizes(type)
  return (maker) => madeUp(maker, sizes, type, TOP)
}

function madeUp(maker: Maker, sizes: Sizes, type: Avro, place: Place): unknown {
  maker.count(place, type.kind === 'fixed' ? type.size : 0)
  const entries = (inner: Avro): unknown[] =>
    Array.from({ length: sizeOf(inner, sizes) > MAX_PARTS ? 0 : maker.entries(place) }, (_, at) =>
      madeUp(maker, sizes, inner, entryOf(place, at)),
    )
  if (type.kind === 'record') {
    if (!sizes.has(type) && place.trail.includes(type)) throw new SampleDataError(place, 'is infinitely recursive')
    const inside = maker.enter(place, [type], shortName(type.name))
    return Object.fromEntries(
      type.fields.map((field) => [
        maker.copy(place, field.name),
        madeUp(maker, sizes, field.type, fieldOf(inside, field.name)),
      ]),
    )
  }
  if (type.kind === 'union') {
    const branch = chosenBranch(maker, sizes, type, place)
    return inUnion(type, branch, madeUp(maker, sizes, branch, place))
  }
  if (type.kind === 'array') return entries(type.items)
  if (type.kind === 'map')
    return Object.fromEntries(entries(type.values).map((one) => [plausibleText(maker, TOP), one]))
  if (type.kind !== 'enum') return simple(maker, type, place)
  if (type.symbols.length === 0) throw new SampleDataError(place, 'is an enum without symbols')
  return maker.copy(place, maker.oneOf(type.symbols))
}

function chosenBranch(maker: Maker, sizes: Sizes, { branches }: Union, place: Place): Avro {
  const [smallest] = branches.toSorted((a, b) => sizeOf(a, sizes) - sizeOf(b, sizes))
  if (smallest === undefined) throw new SampleDataError(place, 'is a union without types')
  const limit = maker.isFull(place) ? 1 : MAX_PARTS
  const filled = branches.filter((branch) => branch.kind !== 'null' && sizeOf(branch, sizes) <= limit)
  const empty = branches.find(({ kind }) => kind === 'null')
  if (filled.length === 0) return empty ?? smallest
  return empty !== undefined && maker.skips() ? empty : maker.oneOf(filled)
}

function simple(maker: Maker, type: Primitive | Fixed, place: Place): unknown {
  const { logicalType } = type.props
  const logical = typeof logicalType === 'string' ? logicalType : ''
  switch (type.kind) {
    case 'null':
      return null
    case 'boolean':
      return maker.oneOf([true, false])
    case 'string':
      return plausibleText(maker, place, logical)
    case 'float':
    case 'double':
      return plausibleNumber(maker, place, false)
    case 'int':
      if (logical === 'date') return Math.floor(plausibleTime(maker, place) / DAY_MS)
      return logical === 'time-millis' ? maker.between(0, DAY_MS - 1) : plausibleNumber(maker, place, true)
    case 'long': {
      if (logical === 'time-micros') return maker.between(0, DAY_MS - 1) * 1000
      const unit = /timestamp-(millis|micros|nanos)$/.exec(logical)?.[1]
      if (unit === undefined) return plausibleLong(maker, place)
      const factor = unit === 'nanos' ? 1_000_000n : unit === 'micros' ? 1000n : 1n
      return jsonNumber(String(BigInt(plausibleTime(maker, place)) * factor))
    }
    case 'bytes':
    case 'fixed':
      return bytesInJson(bytesFor(maker, type, logical, place))
  }
}

function bytesFor(maker: Maker, type: Primitive | Fixed, logical: string, place: Place): Buffer {
  const size = type.kind === 'fixed' ? type.size : undefined
  const { precision, scale } = type.props
  if (logical === 'decimal' && isCount(precision)) {
    return plausibleDecimal(maker, place, precision, isCount(scale) ? scale : 0, size)
  }
  if (logical === 'uuid' && size === 16)
    return Buffer.from(plausibleText(maker, place, 'uuid').replaceAll('-', ''), 'hex')
  // Months, days and ms, each in four bytes with the lowest byte first.
  if (logical === 'duration' && size === 12) return Buffer.alloc(12).fill(maker.between(1, 30), 4, 5)
  if (logical !== 'big-decimal' || size !== undefined) return maker.bytes(size ?? 6)
  const [out, digits] = [new ByteWriter(), plausibleDecimal(maker, place, 9, 2)]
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
  if (type.kind === 'union') return Math.min(...type.branches.map((branch) => sizeOf(branch, sizes)))
  return type.kind === 'enum' && type.symbols.length === 0 ? Number.POSITIVE_INFINITY : 1
}

/** Iterates to a fixed point, because records can be mutually recursive. */
function smallestSizes(top: Avro): Sizes {
  const types = new Set([top])
  for (const type of types) for (const inner of innerTypes(type)) types.add(inner)
  const records = [...types].filter((type) => type.kind === 'record').reverse()
  const sizes = new Map<RecordType, number>()
  for (let isChanged = true; isChanged; ) {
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
