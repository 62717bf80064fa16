/** Writes values in Avro's binary format. */
import { ByteWriter } from '../bytes.ts'
import { isPlainObject } from '../plain-object.ts'
import { isWhole, wholeRule } from '../whole-numbers.ts'
import { fromDefault } from './defaults.ts'
import type { Avro, RecordType, Union } from './types.ts'

const BITS = { int: 32, long: 64 } as const

/** Throws TypeError with the name of the field that does not fit. */
export function encodeAvro(type: Avro, value: unknown): Buffer {
  const out = new ByteWriter()
  write(type, value, out, '')
  return out.finish()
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
      out.long(value as number | bigint)
      break
    case 'float':
      out.float(value as number)
      break
    case 'double':
      out.double(value as number)
      break
    case 'string':
    case 'bytes': {
      const bytes = typeof value === 'string' ? Buffer.from(value) : (value as Uint8Array)
      out.long(bytes.length)
      out.raw(bytes)
      break
    }
    case 'fixed':
      out.raw(value as Uint8Array)
      break
    case 'enum':
      out.long(type.symbols.indexOf(value as string))
      break
    case 'array': {
      const items = value as readonly unknown[]
      if (items.length > 0) out.long(items.length)
      for (const [at, item] of items.entries()) write(type.items, item, out, `${path}[${at}]`)
      out.long(0)
      break
    }
    case 'map': {
      const entries = Object.entries(value as object)
      if (entries.length > 0) out.long(entries.length)
      for (const [key, one] of entries) {
        write({ kind: 'string', props: {} }, key, out, path)
        write(type.values, one, out, `${path}.${key}`)
      }
      out.long(0)
      break
    }
    case 'record':
      writeRecord(type, value as object, out, path)
      break
  }
}

function writeRecord(type: RecordType, value: object, out: ByteWriter, path: string): void {
  for (const { name, type: inner, default: fallback } of type.fields) {
    const given = partOf(value, name)
    write(
      inner,
      given === undefined ? fromDefault(inner, fallback) : given,
      out,
      path === '' ? name : `${path}.${name}`,
    )
  }
}

function writeUnion(type: Union, value: unknown, out: ByteWriter, path: string): void {
  const best = branchOf(type, value, path)
  out.long(type.branches.indexOf(best))
  write(best, value, out, path)
}

/**
 * A value has no name of its type, so the first type that fits is taken. But a record must not add defaults if another
 * one has exactly these fields, and a `float` must not take the digits of a `double`.
 */
export function branchOf(type: Union, value: unknown, path = ''): Avro {
  const { branches } = type
  const fitting = branches.filter((branch) => fits(branch, value))
  const close = fitting.length < 2 ? fitting : fitting.filter((branch) => partsFit(branch, value))
  const best = close.find((branch) => isExact(branch, value)) ?? close[0] ?? fitting[0]
  if (best === undefined) {
    const records = isPlainObject(value) ? branches.filter(({ kind }) => kind === 'record') : []
    throw mismatch(records.length === 1 ? records[0]! : type, value, path)
  }
  return best
}

function isExact(type: Avro, value: unknown): boolean {
  if (type.kind === 'float') return Object.is(Math.fround(value as number), value)
  return type.kind !== 'record' || type.fields.every(({ name }) => Object.hasOwn(value as object, name))
}

/** Looks one level deeper than `fits`. */
function partsFit(type: Avro, value: unknown): boolean {
  if (type.kind === 'map') return Object.values(value as object).every((one) => fits(type.values, one))
  if (type.kind !== 'record') return true
  return type.fields.every((field) => {
    const part = partOf(value as object, field.name)
    return part === undefined || fits(field.type, part)
  })
}

/** Looks only at the names of a record's fields, because a union may have several records. */
function fits(type: Avro, value: unknown): boolean {
  switch (type.kind) {
    case 'null':
      return value === null || value === undefined
    case 'boolean':
      return typeof value === 'boolean'
    case 'int':
    case 'long':
      return isWhole(value, BITS[type.kind])
    case 'float':
      return typeof value === 'number' && Number.isFinite(value) === Number.isFinite(Math.fround(value))
    case 'double':
      return typeof value === 'number'
    case 'string':
      return typeof value === 'string'
    case 'bytes':
      return value instanceof Uint8Array
    case 'fixed':
      return value instanceof Uint8Array && value.length === type.size
    case 'enum':
      return typeof value === 'string' && type.symbols.includes(value)
    case 'array':
      return Array.isArray(value)
    case 'map':
      return isPlainObject(value)
    case 'record':
      return isPlainObject(value) && wrongName(type, value) === null
    case 'union':
      return type.branches.some((branch) => fits(branch, value))
  }
}

/** Says which field is missing or unknown. */
function wrongName(type: RecordType, value: object): string | null {
  let known = 0
  for (const { name, type: inner, default: fallback } of type.fields) {
    if (Object.hasOwn(value, name)) known++
    else if (fallback === undefined && !fits(inner, null)) return `has no "${name}", which "${type.name}" needs`
  }
  if (Object.keys(value).length <= known) return null
  const names = new Set(type.fields.map(({ name }) => name))
  const unknown = Object.entries(value).find(([name, one]) => one !== undefined && !names.has(name))
  return unknown === undefined ? null : `has "${unknown[0]}", but "${type.name}" has no such field`
}

/** Properties that the value inherits, for example `constructor`, are not fields. */
function partOf(value: object, name: string): unknown {
  return Object.hasOwn(value, name) ? (value as Readonly<Record<string, unknown>>)[name] : undefined
}

function mismatch(type: Avro, value: unknown, path: string): TypeError {
  const place = path === '' ? 'the value' : path
  const wrong = type.kind === 'record' && isPlainObject(value) ? wrongName(type, value) : null
  if (wrong !== null) return new TypeError(`${place} ${wrong}`)
  const wanted = type.kind === 'union' ? type.branches.map(({ kind }) => kind).join(' or ') : type.kind
  const isNumber = typeof value === 'number' || typeof value === 'bigint'
  const isWholeType = type.kind === 'int' || type.kind === 'long'
  const rule = isNumber && isWholeType ? `, ${wholeRule(BITS[type.kind])}` : type.kind === 'map' ? ' as an object' : ''
  return new TypeError(`${place} is ${isNumber ? value : shown(value)}, but the schema wants ${wanted}${rule}`)
}

function shown(value: unknown): string {
  if (value === undefined) return 'missing'
  if (value instanceof Map) return 'a Map'
  return (JSON.stringify(value, plain) ?? typeof value).slice(0, 100)
}

function plain(_key: string, value: unknown): unknown {
  return typeof value === 'bigint' ? String(value) : value
}
