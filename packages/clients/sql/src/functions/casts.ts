/** Changes of the type. A value that does not have the form of the type becomes null. */
import { Decimal } from '@ottla/base'
import type { TimeKind } from '@ottla/schema'
import { SqlError } from '../errors.ts'
import type { Value } from '../language/syntax.ts'
import { define, type Numeric, type SqlFunction } from './define.ts'
import { checked, isNumber, rounded, simplest } from './numbers.ts'
import { described } from './other.ts'
import { asText } from './text.ts'
import { Time, timeOf } from './time.ts'

const castTime = (kind: TimeKind): SqlFunction =>
  define(['any'], (value) => {
    const time = timeOf(value)
    return time === null || (time.kind === 'time' && kind !== 'time') ? null : time.as(kind)
  })

export const castFunctions: Readonly<Record<string, SqlFunction>> = {
  'cast number': define(['any'], numberOf),
  'cast double': define(['any'], (value) => {
    const number = numberOf(value)
    return number === null ? null : Number(number)
  }),
  'cast integer': define(['any'], (value) => {
    const number = numberOf(value)
    return number === null ? null : rounded(number, 0, 'down')
  }),
  'cast decimal': define(['any', 'number?', 'number?'], decimalOf),
  'cast text': define(['any'], asText),
  'cast boolean': define(['any'], (value) => {
    if (typeof value === 'boolean') return value
    const text = asText(value).toLowerCase()
    return text === 'true' || text === '1' ? true : text === 'false' || text === '0' ? false : null
  }),
  'cast timestamp': castTime('timestamp'),
  'cast date': castTime('date'),
  'cast time': castTime('time'),
  /** For the keys that Java's serializers write for integers. Such a key is a string if its bytes look like one. */
  int_from_bytes: define(['any'], (value) => {
    const bytes = typeof value === 'string' ? Buffer.from(value) : value
    if (Buffer.isBuffer(bytes) && bytes.length > 0 && bytes.length <= 8) return simplest(Decimal.fromBytes(bytes, 0))
    throw new SqlError(`int_from_bytes needs 1 to 8 bytes, and not ${described(value)}`)
  }),
}

/** A time gives its ms. */
function numberOf(value: Value): Numeric | null {
  if (isNumber(value)) return value
  if (typeof value === 'boolean') return value ? 1 : 0
  if (value instanceof Time) return simplest(new Decimal(value.nanos, 6))
  const isNumeric = typeof value === 'string' && /^[+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?$/i.test(value.trim())
  return isNumeric ? checked(() => simplest(Decimal.of(value.trim()))) : null
}

function decimalOf(value: Value, precision?: Numeric, scale: Numeric = 0): Decimal | null {
  const number = numberOf(value)
  if (number === null) return null
  if (precision === undefined) return checked(() => Decimal.of(number))
  const decimal = checked(() => Decimal.of(number).withScale(Number(scale), 'half up'))
  if (decimal.precision <= Number(precision)) return decimal
  throw new SqlError(`${described(value)} is too large for decimal(${Number(precision)}, ${Number(scale)})`)
}
