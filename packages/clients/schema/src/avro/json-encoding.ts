/**
 * Avro's own JSON encoding, which Confluent's REST Proxy uses. Bytes are strings with one character for each, a value
 * of a union names its branch, and logical types have their stored form.
 */
import { ByteReader } from '../bytes.ts'
import type { Schema } from '../format.ts'
import { isPlainObject } from '../plain-object.ts'
import { spendWork } from '../work.ts'
import { isAvro } from './avro.ts'
import { decodeAvroRecord } from './decode.ts'
import { type Avro, isNamed, type Union } from './types.ts'
import { unwrapUnion, wrapUnion } from './unions.ts'

/** Returns the JSON text of encoded data, or null for another kind of schema. Throws RangeError. */
export function toAvroJson(schema: Schema, data: Buffer): string | null {
  if (!isAvro(schema)) return null
  // Decode first, because only the decoder enforces the limits on untrusted data.
  decodeAvroRecord(data, schema.type, schema.type)
  return schema.type.kind === 'bytes'
    ? JSON.stringify(data.toString('latin1'))
    : readAsJson(schema.type, new ByteReader(data))
}

function readAsJson(type: Avro, reader: ByteReader): string {
  const string = (encoding: BufferEncoding, size = Number(reader.long())): string =>
    JSON.stringify(reader.raw(size).toString(encoding))
  switch (type.kind) {
    case 'null':
      return 'null'
    case 'boolean':
      return String(reader.byte() !== 0)
    case 'int':
    case 'long':
      return String(reader.long())
    case 'float':
    case 'double': {
      const number = type.kind === 'float' ? reader.raw(4).readFloatLE() : reader.raw(8).readDoubleLE()
      return Number.isFinite(number) ? String(number) : `"${number}"`
    }
    case 'string':
      return string('utf8')
    case 'bytes':
      return string('latin1')
    case 'fixed':
      return string('latin1', type.size)
    case 'enum':
      return nameText(type.symbols[Number(reader.long())]!)
    case 'array':
      return `[${readBlocks(reader, () => readAsJson(type.items, reader))}]`
    case 'map':
      return `{${readBlocks(reader, () => `${string('utf8')}:${readAsJson(type.values, reader)}`)}}`
    case 'record':
      return `{${type.fields.map((field) => `${nameText(field.name)}:${readAsJson(field.type, reader)}`).join()}}`
    case 'union': {
      const branch = type.branches[Number(reader.long())]!
      if (branch.kind === 'null') return 'null'
      return `{${nameText(isNamed(branch) ? branch.name : branch.kind)}:${readAsJson(branch, reader)}}`
    }
  }
}

/** One byte can expand to a long name. MAX_WORK allows 12 million characters of names. */
function nameText(name: string): string {
  spendWork(4 * name.length)
  return JSON.stringify(name)
}

function readBlocks(reader: ByteReader, item: () => string): string {
  const items: string[] = []
  for (let count = Number(reader.long()); count !== 0; count = Number(reader.long())) {
    // The size of the block follows a negative count.
    if (count < 0) reader.long()
    for (let left = Math.abs(count); left > 0; left--) items.push(item())
  }
  return items.join()
}

/**
 * Converts to the input format of `encodeJsonText`, passing through converted or invalid values. Throws TypeError for a
 * character outside the byte range.
 */
export function fromAvroJson(schema: Schema, value: unknown): unknown {
  return isAvro(schema) ? convertValue(schema.type, value) : value
}

function convertValue(type: Avro, value: unknown): unknown {
  if (type.kind === 'union') return convertUnion(type, value)
  if ((type.kind === 'bytes' || type.kind === 'fixed') && typeof value === 'string') {
    const bytes = Buffer.from(value, 'latin1')
    if (bytes.toString('latin1') !== value) {
      throw new TypeError('a bytes value may contain only characters from \\u0000 to \\u00ff')
    }
    return { base64: bytes.toString('base64') }
  }
  if (type.kind === 'array' && Array.isArray(value)) return value.map((item) => convertValue(type.items, item))
  if ((type.kind !== 'map' && type.kind !== 'record') || !isPlainObject(value)) return value
  const fields = type.kind === 'record' ? new Map(type.fields.map((field) => [field.name, field.type])) : null
  return Object.fromEntries(
    Object.entries(value).map(([name, item]) => {
      const inner = type.kind === 'map' ? type.values : fields!.get(name)
      return [name, inner === undefined ? item : convertValue(inner, item)]
    }),
  )
}

function convertUnion(union: Union, value: unknown): unknown {
  const named = unwrapUnion(union, value)
  if (named !== null) return wrapUnion(union, named[0], convertValue(named[0], named[1]))
  const others = union.branches.filter(({ kind }) => kind !== 'null')
  return others.length === 1 ? convertValue(others[0]!, value) : value
}
