/**
 * Scale and digits come from untrusted schemas and records. A large scale expands one byte into a huge string, and
 * bigint conversion takes superlinear time. PostgreSQL allows a declared scale of 1000, and 131,072 digits.
 */
const MAX_SCALE = 1000
const MAX_DIGITS = 150_000
/** A byte holds 2.4 digits. */
const MAX_BYTES = 62_500
const DECIMAL_PATTERN = /^([+-]?(?=\.?\d)\d*)(?:\.(\d*))?(?:e([+-]?\d+))?$/i
const TO_STRING_TAG = 'Ottla.Decimal'

/** `half up` rounds 0.5 away from zero. `down` rounds towards zero. */
export type Rounding = 'half up' | 'down' | 'floor' | 'ceiling'

/**
 * An exact decimal number, as Java's BigDecimal: `unscaled` divided by ten to the power of `scale`. `String(decimal)`
 * and `JSON.stringify` write all digits. JavaScript's operators use the nearest number. All methods throw RangeError if
 * the scale is beyond ±1000, or if there are more than 150,000 digits.
 */
export class Decimal {
  readonly unscaled: bigint
  /** The number of digits after the point. */
  readonly scale: number

  constructor(unscaled: bigint, scale: number) {
    checkScale(scale)
    this.unscaled = unscaled
    this.scale = scale
  }

  /** A number is converted through its string form. Throws RangeError unless the value is finite. */
  static of(value: string | number | bigint | Decimal): Decimal {
    if (value instanceof Decimal) return value
    if (typeof value === 'bigint') return new Decimal(value, 0)
    const text = String(value)
    if (text.length > MAX_DIGITS) throw tooManyDigits()
    const [, whole, fraction = '', exponent = '0'] = DECIMAL_PATTERN.exec(text) ?? []
    if (whole === undefined) throw new RangeError(`${JSON.stringify(text.slice(0, 80))} is not a valid decimal`)
    return new Decimal(BigInt(whole + fraction), fraction.length - Number(exponent))
  }

  /** `bytes` has the unscaled value in two's complement, the highest byte first, as in Avro and Kafka Connect. */
  static fromBytes(bytes: Uint8Array, scale: number): Decimal {
    if (bytes.length > MAX_BYTES) throw tooManyDigits()
    const hex = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('hex')
    return new Decimal(hex === '' ? 0n : BigInt.asIntN(bytes.length * 8, BigInt(`0x${hex}`)), scale)
  }

  /** An application may load this class twice, from `ottla` and from `@ottla/client`. */
  static [Symbol.hasInstance](value: unknown): value is Decimal {
    return typeof value === 'object' && (value as Decimal | null)?.[Symbol.toStringTag] === TO_STRING_TAG
  }

  get [Symbol.toStringTag](): string {
    return TO_STRING_TAG
  }

  /** The number of digits of the unscaled value. */
  get precision(): number {
    return String(absolute(this.unscaled)).length
  }

  get isInteger(): boolean {
    return this.scale <= 0 || this.unscaled % powerOfTen(this.scale) === 0n
  }

  /** The form that `fromBytes` reads, with at least `minSize` bytes. */
  toBytes(minSize = 1): Buffer {
    let size = Math.max(minSize, Math.floor(absolute(this.unscaled).toString(16).length / 2))
    while (BigInt.asIntN(size * 8, this.unscaled) !== this.unscaled) size++
    const hex = BigInt.asUintN(size * 8, this.unscaled).toString(16)
    return Buffer.from(hex.padStart(size * 2, '0'), 'hex')
  }

  /** Without `rounding`, it throws RangeError if digits would be lost. */
  withScale(scale: number, rounding?: Rounding): Decimal {
    checkScale(scale)
    if (scale >= this.scale) return new Decimal(this.unscaled * powerOfTen(scale - this.scale), scale)
    const divisor = powerOfTen(this.scale - scale)
    if (rounding === undefined && this.unscaled % divisor !== 0n) {
      throw new RangeError(`the decimal ${this.toString()} has more than ${scale} digits after the point`)
    }
    return new Decimal(quotient(this.unscaled, divisor, rounding ?? 'down'), scale)
  }

  /** The same value without zeros at the end of its fraction. */
  trimmed(): Decimal {
    if (this.unscaled === 0n) return new Decimal(0n, 0)
    const digits = String(this.unscaled)
    let zeros = 0
    while (zeros < this.scale && digits.at(-1 - zeros) === '0') zeros++
    return this.withScale(this.scale - zeros)
  }

  /** The result has the larger scale of both. */
  plus(other: Decimal): Decimal {
    const [left, right, scale] = alignScales(this, other)
    return new Decimal(left + right, scale)
  }

  /** The result has the larger scale of both. */
  minus(other: Decimal): Decimal {
    return this.plus(new Decimal(-other.unscaled, other.scale))
  }

  /** The scale of the result is the sum of both. */
  times(other: Decimal): Decimal {
    if (this.precision + other.precision > MAX_DIGITS) throw tooManyDigits()
    return new Decimal(this.unscaled * other.unscaled, this.scale + other.scale)
  }

  /** Rounds half up to `scale` digits after the point. Throws RangeError for a division by zero. */
  dividedBy(other: Decimal, scale: number): Decimal {
    checkScale(scale)
    const [left, right] = alignScales(this, other)
    return new Decimal(
      quotient(left * powerOfTen(Math.max(scale, 0)), right * powerOfTen(Math.max(-scale, 0)), 'half up'),
      scale,
    )
  }

  /** Has the sign of this decimal. Throws RangeError for a division by zero. */
  remainder(other: Decimal): Decimal {
    const [left, right, scale] = alignScales(this, other)
    return new Decimal(left % right, scale)
  }

  /** Less than 0 if this decimal is smaller, and 0 if both are equal. The scale does not count. */
  compare(other: Decimal): number {
    const [left, right] = alignScales(this, other)
    return left < right ? -1 : left > right ? 1 : 0
  }

  /** Has an exponent only if the scale is negative. */
  toString(): string {
    const { unscaled, scale } = this
    if (scale <= 0) return scale === 0 ? String(unscaled) : `${unscaled}e${-scale}`
    const digits = String(absolute(unscaled)).padStart(scale + 1, '0')
    return `${unscaled < 0n ? '-' : ''}${digits.slice(0, -scale)}.${digits.slice(-scale)}`
  }

  /** The nearest number. */
  valueOf(): number {
    return Number(this.toString())
  }

  /** A JSON number with all digits. */
  toJSON(): unknown {
    return jsonNumber(this.toString())
  }
}

/** Returns a value that `JSON.stringify` writes as exactly this number. */
export function jsonNumber(text: string): unknown {
  return (JSON as unknown as { rawJSON(text: string): object }).rawJSON(text)
}

/** True if JavaScript's nearest number prints as the same value. Throws RangeError. */
export function fitsNumber(text: string): boolean {
  const number = Number(text)
  return String(number) === text || (Number.isFinite(number) && Decimal.of(number).compare(Decimal.of(text)) === 0)
}

function checkScale(scale: number): void {
  if (Number.isInteger(scale) && Math.abs(scale) <= MAX_SCALE) return
  throw new RangeError(`the scale of a decimal must be within ±${MAX_SCALE}, not ${scale}`)
}

function tooManyDigits(): RangeError {
  return new RangeError(`a decimal may have at most ${MAX_DIGITS} digits`)
}

const powerOfTen = (exponent: number): bigint => 10n ** BigInt(exponent)
const absolute = (value: bigint): bigint => (value < 0n ? -value : value)

function alignScales(left: Decimal, right: Decimal): [left: bigint, right: bigint, scale: number] {
  const scale = Math.max(left.scale, right.scale)
  return [left.unscaled * powerOfTen(scale - left.scale), right.unscaled * powerOfTen(scale - right.scale), scale]
}

function quotient(dividend: bigint, divisor: bigint, rounding: Rounding): bigint {
  const [truncated, rest] = [dividend / divisor, dividend % divisor]
  if (rest === 0n || rounding === 'down') return truncated
  const isNegative = dividend < 0n !== divisor < 0n
  const roundsAwayFromZero =
    rounding === 'half up' ? 2n * absolute(rest) >= absolute(divisor) : isNegative === (rounding === 'floor')
  return roundsAwayFromZero ? truncated + (isNegative ? -1n : 1n) : truncated
}
