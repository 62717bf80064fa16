/** Writes values in Avro's binary format. */

import { Decimal } from '@ottla/base'
import { ByteWriter } from '../bytes.ts'
import { describeIntegerRange, fitsInteger } from '../integers.ts'
import { bytesOf, floatOf } from '../json-forms.ts'
import { isMismatch, MismatchError } from '../mismatch.ts'
import { isPlainObject } from '../plain-object.ts'
import { fromDefault } from './defaults.ts'
import { decimalOf, storedTime } from './logical.ts'
import type { Avro, RecordType, Union } from './types.ts'
import { unwrapUnion, wrapperOf } from './unions.ts'

const BITS = { int: 32, long: 64 } as const

/** Throws TypeError with the name of the field that does not fit. */
export function encodeAvro(type: Avro, value: unknown): Buffer {
  const out = new ByteWriter()
  write(type, value, out, '')
  return out.finish()
}

/** As `encodeAvro`, for a whole key or value. If it is only bytes, Confluent's clients omit their length. */
export function encodeAvroRecord(type: Avro, value: unknown): Buffer {
  return type.kind === 'bytes' && fits(type, value) ? Buffer.from(bytesFor(type, value, '')) : encodeAvro(type, value)
}

function write(type: Avro, value: unknown, out: ByteWriter, path: string): void {
  if (type.kind === 'union') {
    writeUnion(type, value, out, path)
    return
  }
  if (!fits(type, value)) throw mismatch(type, value, path)
  switch (type.kind) {
    case 'null':
      break
    case 'boolean':
      out.byte(value === true ? 1 : 0)
      break
    case 'int':
    case 'long':
      out.long(value instanceof Date ? storedTime(type, value)! : (value as number | bigint))
      break
    case 'float':
      out.float(floatOf(value, 'float')!)
      break
    case 'double':
      out.double(floatOf(value, 'double')!)
      break
    case 'string':
      out.text(value as string)
      break
    case 'bytes': {
      const bytes = bytesFor(type, value, path)
      out.long(bytes.length)
      out.raw(bytes)
      break
    }
    case 'fixed':
      out.raw(bytesFor(type, value, path))
      break
    case 'enum':
      out.long(type.symbols.indexOf(value as string))
      break
    case 'array': {
      const items = value as readonly unknown[]
      if (items.length > 0) out.long(items.length)
      for (const [index, item] of items.entries()) write(type.items, item, out, `${path}[${index}]`)
      out.long(0)
      break
    }
    case 'map':
      writeMap(type.values, value as object, out, path)
      break
    case 'record':
      writeRecord(type, value as object, out, path)
      break
  }
}

function bytesFor(type: Avro, value: unknown, path: string): Uint8Array {
  const given = bytesOf(value)
  if (given !== null) return given
  const { precision, scale } = decimalOf(type)!
  const exact = Decimal.of(value as number | bigint | Decimal)
  const stored = exact.withScale(scale, 'down')
  const size = type.kind === 'fixed' ? type.size : undefined
  const bytes = stored.toBytes(size)
  if (stored.compare(exact) === 0 && stored.precision <= precision && bytes.length === (size ?? bytes.length)) {
    return bytes
  }
  const expected = `at most ${precision} digits, ${scale} of them after the point`
  throw new MismatchError(path, `is ${String(exact)}, but the schema expects ${expected}`)
}

function writeMap(values: Avro, map: object, out: ByteWriter, path: string): void {
  const entries = Object.entries(map)
  if (entries.length > 0) out.long(entries.length)
  try {
    for (const [key, value] of entries) {
      out.text(key)
      write(values, value, out, `${path}.${key}`)
    }
  } catch (error) {
    if (isMismatch(error)) error.field = path
    throw error
  }
  out.long(0)
}

function writeRecord(type: RecordType, value: object, out: ByteWriter, path: string): void {
  for (const { name, type: inner, default: fallback } of type.fields) {
    const given = ownProperty(value, name)
    write(
      inner,
      given === undefined ? fromDefault(inner, fallback) : given,
      out,
      path === '' ? name : `${path}.${name}`,
    )
  }
}

function writeUnion(type: Union, value: unknown, out: ByteWriter, path: string): void {
  const [branch, inner] = selectBranch(type, value, path)
  out.long(type.branches.indexOf(branch))
  write(branch, inner, out, path)
}

/**
 * Returns the branch and the unwrapped value. A plain value selects the first matching branch, except that an exact
 * record beats one that needs defaults, and `double` beats a lossy `float`. Throws TypeError if several records match
 * equally well.
 */
export function selectBranch(type: Union, value: unknown, path = ''): readonly [branch: Avro, value: unknown] {
  const { branches } = type
  const named = unwrapUnion(type, value)
  if (named !== null && wrapperOf(type, named[0]) !== null) return named
  const fitting = branches.filter((branch) => fits(branch, value))
  if (fitting.length === 1) return [fitting[0]!, value]
  if (fitting.length === 0) {
    if (named !== null) return named
    const records = isPlainObject(value) ? branches.filter(({ kind }) => kind === 'record') : []
    throw mismatch(records.length === 1 ? records[0]! : type, value, path)
  }
  const deepMatches = fitting.filter((branch) => childrenFit(branch, value))
  const exact = deepMatches.filter((branch) => isExact(branch, value))
  const names = exact.flatMap((branch) => (branch.kind === 'record' ? (wrapperOf(type, branch) ?? []) : []))
  if (names.length > 1) {
    const location = path === '' ? 'the value' : path
    throw new TypeError(
      `${location} is ambiguous: it matches ${names.join(' and ')}. Specify its type, for example { ${names[0]}: { ... } }`,
    )
  }
  return [exact[0] ?? deepMatches[0] ?? fitting[0]!, value]
}

function isExact(type: Avro, value: unknown): boolean {
  if (type.kind === 'float' || type.kind === 'double') {
    return typeof value === 'number' && (type.kind === 'double' || Object.is(Math.fround(value), value))
  }
  if (type.kind === 'bytes' || type.kind === 'fixed') {
    return decimalOf(type) === null ? value instanceof Uint8Array : isNumber(value)
  }
  return type.kind !== 'record' || type.fields.every(({ name }) => Object.hasOwn(value as object, name))
}

/** Looks one level deeper than `fits`. */
function childrenFit(type: Avro, value: unknown): boolean {
  if (type.kind === 'map') return Object.values(value as object).every((item) => fits(type.values, item))
  if (type.kind !== 'record') return true
  return type.fields.every((field) => {
    const part = ownProperty(value as object, field.name)
    return part === undefined || fits(field.type, part)
  })
}

/** A shallow check. Records match by field names, because a union may contain several. */
function fits(type: Avro, value: unknown): boolean {
  switch (type.kind) {
    case 'null':
      return value === null || value === undefined
    case 'boolean':
      return typeof value === 'boolean'
    case 'int':
    case 'long':
      return fitsInteger(value instanceof Date ? storedTime(type, value) : value, BITS[type.kind])
    case 'float':
    case 'double':
      return floatOf(value, type.kind) !== null
    case 'string':
      return typeof value === 'string'
    case 'bytes':
    case 'fixed': {
      const bytes = bytesOf(value)
      if (bytes === null) return isNumber(value) && decimalOf(type) !== null
      return type.kind !== 'fixed' || bytes.length === type.size
    }
    case 'enum':
      return typeof value === 'string' && type.symbols.includes(value)
    case 'array':
      return Array.isArray(value)
    case 'map':
      return isPlainObject(value)
    case 'record':
      return isPlainObject(value) && findFieldMismatch(type, value) === null
    case 'union':
      return type.branches.some((branch) => fits(branch, value)) || unwrapUnion(type, value) !== null
  }
}

function isNumber(value: unknown): boolean {
  return Number.isFinite(value) || typeof value === 'bigint' || value instanceof Decimal
}

/** Describes which field is missing or unknown. */
function findFieldMismatch(type: RecordType, value: object): { problem: string; quotesData: boolean } | null {
  let known = 0
  for (const { name, type: inner, default: fallback } of type.fields) {
    if (Object.hasOwn(value, name)) {
      known++
    } else if (fallback === undefined && !fits(inner, null)) {
      return { problem: `is missing "${name}", which "${type.name}" requires`, quotesData: false }
    }
  }
  if (Object.keys(value).length <= known) return null
  const names = new Set(type.fields.map(({ name }) => name))
  const unknown = Object.entries(value).find(([name, item]) => item !== undefined && !names.has(name))
  if (unknown === undefined) return null
  return { problem: `has "${unknown[0]}", but "${type.name}" has no such field`, quotesData: true }
}

/** Properties that the value inherits, for example `constructor`, are not fields. */
function ownProperty(value: object, name: string): unknown {
  return Object.hasOwn(value, name) ? (value as Readonly<Record<string, unknown>>)[name] : undefined
}

function mismatch(type: Avro, value: unknown, path: string): TypeError {
  const wrong = type.kind === 'record' && isPlainObject(value) ? findFieldMismatch(type, value) : null
  // A nested path may contain a map key.
  if (wrong !== null) return new MismatchError(path, wrong.problem, wrong.quotesData || path !== '')
  const expected = type.kind === 'union' ? type.branches.map(({ kind }) => kind).join(' or ') : type.kind
  const isWholeType = type.kind === 'int' || type.kind === 'long'
  const rule =
    isNumber(value) && isWholeType
      ? `, ${describeIntegerRange(BITS[type.kind])}`
      : type.kind === 'map'
        ? ' as an object'
        : ''
  return new MismatchError(path, `is ${describeValue(value)}, but the schema expects ${expected}${rule}`)
}

function describeValue(value: unknown): string {
  if (value === undefined) return 'missing'
  if (typeof value === 'number' || isNumber(value)) return String(value as number)
  if (value instanceof Map) return 'a Map'
  if (value instanceof Date) return Number.isNaN(value.getTime()) ? 'an invalid Date' : 'a Date'
  return (JSON.stringify(value, jsonReplacer) ?? typeof value).slice(0, 100)
}

function jsonReplacer(_key: string, value: unknown): unknown {
  return typeof value === 'bigint' ? String(value) : value
}
