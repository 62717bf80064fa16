/**
 * Decodes Avro's binary format. Each pair of a writer and a reader type is resolved once, into a function. That happens
 * when data first reaches the pair, so an unused branch costs nothing and cannot fail.
 */

import { Decimal, setField } from '@ottla/base'
import { ByteReader, ByteWriter } from '../bytes.ts'
import type { MakeTime } from '../times.ts'
import { budgetForData, STEP_WORK, spendWork, withBudget } from '../work.ts'
import { fromDefault } from './defaults.ts'
import { decimalOf, haveSameUnit, timeUnitOf, unitName } from './logical.ts'
import { memoizePair, resolveBranch, resolveFields, resolveSymbols } from './resolve.ts'
import type { ArrayType, Avro, Enum, MapType, RecordType, Union } from './types.ts'
import { wrapperOf } from './unions.ts'

const MAX_DEPTH = 1000
/** Zero-byte values such as null need their own limit. It covers the whole datum, across array blocks. */
const MAX_EMPTY_VALUES = 1_000_000
/** Validation reads only one item per block of zero-byte values, so its limit is lower. */
const MAX_EMPTY_CHECKED = 10_000
/** A single byte can be nested in several single-field records. */
const MAX_VALUES_PER_BYTE = 100

/**
 * Without `reader`, the value has the form that the writer gave it. Without `time`, times are the integers that Avro
 * stores. Throws RangeError, TypeError or SchemaError.
 */
export function decodeAvro(bytes: Buffer, writer: Avro, reader: Avro = writer, time?: MakeTime): unknown {
  const decode = (): unknown => new Input(bytes, false, time).child(rootReader(writer, reader))
  return withBudget('decoding', decode, MAX_EMPTY_VALUES * STEP_WORK + budgetForData(bytes.length))
}

/** As `decodeAvro`, for a whole key or value. If it is only bytes, Confluent's clients omit their length. */
export function decodeAvroRecord(bytes: Buffer, writer: Avro, reader: Avro = writer, time?: MakeTime): unknown {
  if (writer.kind !== 'bytes') return decodeAvro(bytes, writer, reader, time)
  const out = new ByteWriter()
  out.long(bytes.length)
  out.raw(bytes)
  return decodeAvro(out.finish(), writer, reader, time)
}

/** Returns the reason why the bytes are not a value of this type, with the name of the field, or null. */
export function avroValidationError(bytes: Buffer, type: Avro): string | null {
  // Confluent's clients write such values without their length.
  if (type.kind === 'bytes') return null
  const input = new Input(bytes, true)
  try {
    input.child(rootReader(type, type))
  } catch (error) {
    const { field } = input
    return `${field === null ? '' : `at field "${field}", `}${(error as Error).message}`
  }
  const { left } = input.bytes
  return left === 0 ? null : `the data contains ${left} bytes after the last field`
}

type Read = (input: Input) => unknown

/** One datum while it is being read. */
class Input {
  /** The most recently entered field, for error messages. */
  field: string | null = null
  readonly bytes: ByteReader
  /** If set, the values may be incomplete. */
  readonly validateOnly: boolean
  readonly time: MakeTime | undefined
  readonly #maxEmpty: number
  #depth = 0
  #valuesLeft: number

  constructor(bytes: Buffer, validateOnly: boolean, time?: MakeTime) {
    this.bytes = new ByteReader(bytes)
    this.validateOnly = validateOnly
    this.time = time
    this.#maxEmpty = validateOnly ? MAX_EMPTY_CHECKED : MAX_EMPTY_VALUES
    this.#valuesLeft = this.#maxEmpty + MAX_VALUES_PER_BYTE * bytes.length
  }

  /** Charges for `count` values on the next level. */
  enter(count: number): void {
    if (++this.#depth > MAX_DEPTH) throw new RangeError(`the data is nested more than ${MAX_DEPTH} levels deep`)
    this.#valuesLeft -= count
    if (this.#valuesLeft < 0) throw new RangeError(`the data contains more than ${this.#maxEmpty} zero-length values`)
    spendWork(STEP_WORK * count)
  }

  leave<T>(value: T): T {
    this.#depth--
    return value
  }

  child(read: Read): unknown {
    this.enter(1)
    return this.leave(read(this))
  }

  /** Blocks with a negative count also have their size in bytes. */
  blocks<T>(read: (input: Input) => T): T[] {
    const { bytes } = this
    const items: T[] = []
    for (;;) {
      let count = Number(bytes.long())
      if (count === 0) return items
      if (count < 0) {
        count = -count
        bytes.long()
      }
      for (let n = 0; n < count; n++) {
        const begin = bytes.position
        items.push(read(this))
        // If one item occupies no bytes, all are identical. A few bytes can encode a million of them.
        if (this.validateOnly && bytes.position === begin) break
      }
    }
  }
}

const rootReader = memoizePair(readerFor)
/** Other types occur once in their schema, so the reader of their parent keeps theirs. */
const sharedRecordReader = memoizePair(recordReader)

function readerFor(writer: Avro, reader: Avro): Read {
  if (writer.kind === 'union') return unionReader(writer, reader)
  if (reader.kind === 'union') {
    const branch = resolveBranch(writer, reader)
    return wrapped(wrapperOf(reader, branch), readerFor(writer, branch))
  }
  switch (writer.kind) {
    case 'null':
      return () => null
    case 'boolean':
      return ({ bytes }) => bytes.byte() !== 0
    case 'int':
    case 'long':
      return integerReader(writer, reader)
    case 'float':
      return ({ bytes }) => bytes.float()
    case 'double':
      return ({ bytes }) => bytes.double()
    case 'bytes':
    case 'string':
      return reader.kind === 'string' ? readText : bytesReader(writer, reader)
    case 'fixed':
      return bytesReader(writer, reader)
    case 'enum':
      return symbolReader(writer, reader as Enum)
    case 'array': {
      const item = childReader(writer.items, (reader as ArrayType).items)
      return (input) => input.blocks(item)
    }
    case 'map': {
      const item = childReader(writer.values, (reader as MapType).values)
      const entry = (input: Input): [string, unknown] => [readText(input), item(input)]
      return (input) => Object.fromEntries(input.blocks(entry))
    }
    case 'record':
      return sharedRecordReader(writer, reader as RecordType)
  }
}

function childReader(writer: Avro, reader: Avro): Read {
  let read: Read | undefined
  return (input) => input.child((read ??= readerFor(writer, reader)))
}

function wrapped(name: string | null, read: Read): Read {
  return name === null ? (input) => input.child(read) : (input) => ({ [name]: input.child(read) })
}

function unionReader(writer: Union, reader: Avro): Read {
  const branches: (Read | undefined)[] = []
  const resolve = (branch: Avro | undefined): Read => {
    if (branch === undefined) throw new RangeError('the data contains a union index that is out of range')
    if (reader === writer) return wrapped(wrapperOf(writer, branch), readerFor(branch, branch))
    return wrapped(null, readerFor(branch, reader))
  }
  return (input) => {
    const index = Number(input.bytes.long())
    return (branches[index] ??= resolve(writer.branches[index]))(input)
  }
}

function readText({ bytes }: Input): string {
  return bytes.text(bytes.size())
}

function integerReader(writer: Avro, reader: Avro): Read {
  // Avro's compatibility rules ignore logical types, so microseconds would pass as milliseconds.
  if (!haveSameUnit(writer, reader)) {
    return ({ field }) => {
      const units = `${unitName(writer)}, but is read as ${unitName(reader)}`
      throw new TypeError(`${field ?? 'the value'} was written as ${units}`)
    }
  }
  const isPromoted = reader.kind === 'float' || reader.kind === 'double'
  const plain: Read = isPromoted ? ({ bytes }) => Number(bytes.long()) : ({ bytes }) => bytes.long()
  const unit = timeUnitOf(writer)
  if (unit === null) return plain
  return (input) => (input.time ? input.time(unit[0], BigInt(input.bytes.long()) * unit[1]) : plain(input))
}

/** Decimals use the writer's scale. */
function bytesReader(writer: Avro, reader: Avro): Read {
  const decimal = decimalOf(reader) && (decimalOf(writer) ?? decimalOf(reader))
  return ({ bytes, validateOnly }) => {
    const raw = bytes.raw(writer.kind === 'fixed' ? writer.size : bytes.size())
    return decimal === null || validateOnly ? Buffer.from(raw) : Decimal.fromBytes(raw, decimal.scale)
  }
}

function symbolReader(writer: Enum, reader: Enum): Read {
  const symbols = reader === writer ? writer.symbols : resolveSymbols(writer, reader)
  return ({ bytes }) => {
    const symbol = symbols[Number(bytes.long())]
    if (symbol !== undefined) return symbol
    throw new RangeError(`the data contains a symbol that enum "${writer.name}" does not define`)
  }
}

function recordReader(writer: RecordType, reader: RecordType): Read {
  const { written, missing } = resolveFields(writer, reader)
  const fields = written.map(({ field, readerField }) => ({
    writerName: field.name,
    readerName: readerField?.name,
    writerType: field.type,
    readerType: (readerField ?? field).type,
    read: null as Read | null,
  }))
  return (input) => {
    const record: Record<string, unknown> = {}
    input.enter(fields.length)
    for (const field of fields) {
      input.field = field.writerName
      const value = (field.read ??= readerFor(field.writerType, field.readerType))(input)
      if (field.readerName !== undefined) setField(record, field.readerName, value)
    }
    spendWork(STEP_WORK * missing.length)
    // Each record gets its own defaults, because the application may change them.
    for (const { name, type, default: fallback } of missing) setField(record, name, fromDefault(type, fallback))
    return input.leave(record)
  }
}
