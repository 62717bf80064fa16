/** The `KAFKA` format (Kafka's Java serializers for primitives) and the `DELIMITED` format. */
import { Decimal } from '@ottla/base'
import { readLong, writeLong } from '@ottla/client/windowed-key'
import { BadRecord } from '../errors.ts'
import { asText } from '../functions/text.ts'
import type { Value } from '../language/syntax.ts'
import type { Field, SqlType } from '../types/type.ts'
import { jsonValue } from './values.ts'

const FIXED_SIZES: Readonly<Record<string, number>> = { INTEGER: 4, BIGINT: 8, DOUBLE: 8 }
export const KAFKA_TYPES: readonly string[] = [...Object.keys(FIXED_SIZES), 'STRING', 'BYTES']

const MAX_NUMBER_TEXT_BYTES = 32
const MINUS = 0x2d

/** True for a number as `ottla produce` and most tools write it. */
function isNumberText(bytes: Buffer): boolean {
  // The first byte spares small binary numbers the conversion.
  return (
    bytes[0]! >= MINUS && bytes.length <= MAX_NUMBER_TEXT_BYTES && /^-?\d+(?:\.\d+)?$/.test(bytes.toString('latin1'))
  )
}

/** See `Encoding` for `isAssumed`. */
export function fromKafka(bytes: Buffer, { kind }: SqlType, isAssumed = false): Value {
  if (kind === 'STRING') return bytes.toString()
  if (kind === 'BYTES') return Buffer.from(bytes)
  // Four digits can also be a binary integer, but eight are as good as impossible.
  const mayBeBinary = kind === 'INTEGER' && bytes.length === FIXED_SIZES[kind]
  if ((isAssumed || !mayBeBinary) && isNumberText(bytes)) {
    const remedy = isAssumed ? "key_format = 'json'" : "the format 'json' instead"
    throw new BadRecord(
      `expected a binary ${kind} in the KAFKA format, but found a number as text. Declare ${remedy}${mayBeBinary ? ", or 'kafka' if the keys are binary" : ''}`,
    )
  }
  if (bytes.length !== FIXED_SIZES[kind]) {
    throw new BadRecord(`${kind} in the KAFKA format must be ${FIXED_SIZES[kind]} bytes, not ${bytes.length}`)
  }
  if (kind !== 'BIGINT') return kind === 'DOUBLE' ? bytes.readDoubleBE() : bytes.readInt32BE()
  const long = readLong(bytes, 0)
  return Number.isSafeInteger(long) ? long : Decimal.fromBytes(bytes, 0).unscaled
}

export function toKafka(value: Value, { kind }: SqlType): Buffer {
  if (kind === 'STRING' || kind === 'BYTES') return Buffer.from(value as string)
  const bytes = Buffer.allocUnsafe(FIXED_SIZES[kind]!)
  if (kind === 'DOUBLE') bytes.writeDoubleBE(value as number)
  else if (kind === 'INTEGER') bytes.writeInt32BE(value as number)
  else writeLong(bytes, 0, typeof value === 'number' ? value : BigInt(value as string))
  return bytes
}

/** One line of CSV. An empty field is null. */
export function fromDelimited(text: string, fields: readonly Field[], delimiter: string): Value[] {
  const cells = ['']
  let isQuoted = false
  const line = text.replace(/\r?\n$/, '')
  for (let at = 0; at < line.length && cells.length <= fields.length; at++) {
    const char = line[at]!
    if (char === '"' && isQuoted && line[at + 1] === '"') cells[cells.length - 1] += line[at++]!
    else if (char === '"' && (isQuoted || cells.at(-1) === '')) isQuoted = !isQuoted
    else if (char === delimiter && !isQuoted) cells.push('')
    else cells[cells.length - 1] += char
  }
  if (cells.length !== fields.length || isQuoted) {
    throw new BadRecord(`the DELIMITED record must have ${fields.length} fields`)
  }
  return cells.map((cell, index) => {
    const { kind } = fields[index]!.type
    if (cell === '') return null
    if (kind === 'BOOLEAN' && /^(?:true|false)$/i.test(cell)) return /^t/i.test(cell)
    return /^(?:DATE|TIME)/.test(kind) && /^-?\d+$/.test(cell) ? Number(cell) : cell
  })
}

export function toDelimited(values: readonly Value[], delimiter: string): string {
  const cell = (value: Value): string => {
    const text = value === null ? '' : typeof value === 'number' ? String(value) : asText(jsonValue(value))
    return text.includes(delimiter) || /["\r\n]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text
  }
  return values.map(cell).join(delimiter)
}
