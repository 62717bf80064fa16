import { Decimal } from '@ottla/base'
import { SqlError } from '../errors.ts'
import type { Value } from '../language/syntax.ts'
import { BIGINT, BYTES, DOUBLE, STRING } from '../types/type.ts'
import { describeValue } from './comparisons.ts'
import { define, type Functions } from './define.ts'
import { simplify } from './numbers.ts'

const integer = define(['any', 'text?'], BIGINT, (value, order) =>
  simplify(Decimal.fromBytes(applyByteOrder(value, order), 0)),
)

export const bytesFunctions: Functions = {
  to_bytes: define(['text', 'text'], BYTES, toBytes),
  from_bytes: define(['bytes', 'text'], STRING, (bytes, encoding) => {
    const text = bytes.toString(encodingOf(encoding))
    return encodingOf(encoding) === 'hex' ? text.toUpperCase() : text
  }),
  encode: define(['text', 'text', 'text'], STRING, (text, from, to) => toBytes(text, from).toString(encodingOf(to))),
  int_from_bytes: integer,
  bigint_from_bytes: integer,
  double_from_bytes: define(['bytes', 'text?'], DOUBLE, (bytes, order) => {
    if (bytes.length !== 8) throw new SqlError(`a double needs 8 bytes, and not ${bytes.length}`)
    return applyByteOrder(bytes, order).readDoubleBE()
  }),
}

function toBytes(text: string, name: string): Buffer {
  const encoding = encodingOf(name)
  const digits = encoding === 'hex' ? text.replace(/^0x/i, '') : text
  const isMalformed =
    encoding === 'hex'
      ? digits.length % 2 === 1 || /[^\da-f]/i.test(digits)
      : encoding === 'base64' && /[^\w+/=\s-]/.test(text)
  if (isMalformed) throw new SqlError(`${describeValue(text)} is not ${encoding}`)
  return Buffer.from(digits, encoding)
}

function encodingOf(name: string): BufferEncoding {
  const found = (['hex', 'utf8', 'ascii', 'base64'] as const).find((one) => one === name.toLowerCase())
  if (found === undefined) throw new SqlError(`unknown encoding '${name}'. Use hex, utf8, ascii or base64`)
  return found
}

/** Keys of undeclared topics arrive as strings if their bytes look like text. */
function applyByteOrder(value: Value, order = 'BIG_ENDIAN'): Buffer {
  if (!/^(?:big|little)_endian$/i.test(order)) throw new SqlError("the order is 'BIG_ENDIAN' or 'LITTLE_ENDIAN'")
  const bytes = typeof value === 'string' || Buffer.isBuffer(value) ? Buffer.from(value) : null
  if (bytes === null || bytes.length === 0 || bytes.length > 8)
    throw new SqlError(`an integer needs 1 to 8 bytes, and not ${describeValue(value)}`)
  return /^l/i.test(order) ? bytes.reverse() : bytes
}
