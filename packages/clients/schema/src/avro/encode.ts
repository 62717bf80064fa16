/** Writes values in Avro's binary format, with a function that is built once for each type. */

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
  sharedWriter(type)(value, out, '')
  return out.finish()
}

/** As `encodeAvro`, for a whole key or value. If it is only bytes, Confluent's clients omit their length. */
export function encodeAvroRecord(type: Avro, value: unknown): Buffer {
  return type.kind === 'bytes' && fits(type, value) ? Buffer.from(bytesFor(type, value, '')) : encodeAvro(type, value)
}

/** `path` names the value in errors. */
type Write = (value: unknown, out: ByteWriter, path: string) => void

const sharedWriters = new WeakMap<Avro, Write>()

function sharedWriter(type: Avro): Write {
  let write = sharedWriters.get(type)
  if (write === undefined) {
    write = type.kind === 'record' ? recordWriter(type) : writerFor(type)
    sharedWriters.set(type, write)
  }
  return write
}

/** The writers of a record's fields and a union's branches are built on first use, because types can be recursive. */
function writerFor(type: Avro): Write {
  if (type.kind === 'record') return sharedWriter(type)
  if (type.kind === 'union') return unionWriter(type)
  const write = uncheckedWriter(type)
  return (value, out, path) => {
    if (!fits(type, value)) throw mismatch(type, value, path)
    write(value, out, path)
  }
}

function uncheckedWriter(type: Exclude<Avro, RecordType | Union>): Write {
  switch (type.kind) {
    case 'null':
      return () => {}
    case 'boolean':
      return (value, out) => out.byte(value === true ? 1 : 0)
    case 'int':
    case 'long':
      return (value, out) => out.long(value instanceof Date ? storedTime(type, value)! : (value as number | bigint))
    case 'float':
      return (value, out) => out.float(floatOf(value, 'float')!)
    case 'double':
      return (value, out) => out.double(floatOf(value, 'double')!)
    case 'string':
      return (value, out) => out.text(value as string)
    case 'bytes':
    case 'fixed':
      return (value, out, path) => {
        const bytes = bytesFor(type, value, path)
        if (type.kind === 'bytes') out.long(bytes.length)
        out.raw(bytes)
      }
    case 'enum':
      return (value, out) => out.long(type.symbols.indexOf(value as string))
    case 'array': {
      const writeItem = writerFor(type.items)
      return (value, out, path) => {
        const items = value as readonly unknown[]
        if (items.length > 0) out.long(items.length)
        for (let index = 0; index < items.length; index++) writeItem(items[index], out, `${path}[${index}]`)
        out.long(0)
      }
    }
    case 'map':
      return mapWriter(writerFor(type.values))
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

function mapWriter(writeItem: Write): Write {
  return (map, out, path) => {
    const entries = Object.entries(map as object)
    if (entries.length > 0) out.long(entries.length)
    try {
      for (const [key, value] of entries) {
        out.text(key)
        writeItem(value, out, `${path}.${key}`)
      }
    } catch (error) {
      if (isMismatch(error)) error.field = path
      throw error
    }
    out.long(0)
  }
}

function recordWriter(type: RecordType): Write {
  const { fields } = type
  const writers: (Write | undefined)[] = []
  return (value, out, path) => {
    if (!isPlainObject(value)) throw mismatch(type, value, path)
    // Most values have exactly the record's fields, in its order, and then need no lookups by name.
    const isExactShape = hasFieldsInOrder(type, value)
    if (!isExactShape && findFieldMismatch(type, value) !== null) throw mismatch(type, value, path)
    const values = isExactShape ? Object.values(value) : fields.map(({ name }) => ownProperty(value, name))
    for (let index = 0; index < fields.length; index++) {
      const { name, type: inner, default: fallback } = fields[index]!
      const given = values[index]
      const write = (writers[index] ??= writerFor(inner))
      write(given === undefined ? fromDefault(inner, fallback) : given, out, path === '' ? name : `${path}.${name}`)
    }
  }
}

function hasFieldsInOrder({ fields }: RecordType, value: object): boolean {
  const names = Object.keys(value)
  return names.length === fields.length && names.every((name, index) => name === fields[index]!.name)
}

function unionWriter(type: Union): Write {
  const { branches } = type
  const writers: (Write | undefined)[] = []
  const nullIndex = branches.length === 2 ? branches.findIndex(({ kind }) => kind === 'null') : -1
  const writeBranch = (index: number, value: unknown, out: ByteWriter, path: string): void => {
    out.long(index)
    ;(writers[index] ??= writerFor(branches[index]!))(value, out, path)
  }
  return (value, out, path) => {
    // An optional type has no ambiguous values.
    const optional = value === null || value === undefined ? nullIndex : 1 - nullIndex
    if (nullIndex >= 0 && fits(branches[optional]!, value)) return writeBranch(optional, value, out, path)
    const [branch, inner] = selectBranch(type, value, path)
    writeBranch(branches.indexOf(branch), inner, out, path)
  }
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
      return isPlainObject(value) && (hasFieldsInOrder(type, value) || findFieldMismatch(type, value) === null)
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
  const expected = type.kind === 'union' ? type.branches.map(describeType).join(' or ') : describeType(type)
  const isWholeType = type.kind === 'int' || type.kind === 'long'
  const rule =
    isNumber(value) && isWholeType
      ? `, ${describeIntegerRange(BITS[type.kind])}`
      : type.kind === 'map'
        ? ' as an object'
        : ''
  return new MismatchError(path, `is ${describeValue(value)}, but the schema expects ${expected}${rule}`)
}

function describeType(type: Avro): string {
  return type.kind === 'enum' ? `one of ${type.symbols.join(', ')}` : type.kind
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
