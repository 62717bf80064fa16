/** False also for a number above 2^53, because it may have lost digits. */
export function fitsInteger(value: unknown, bits: number, isSigned = true): value is number | bigint {
  if (typeof value === 'number' && bits === 32) return value === (isSigned ? value | 0 : value >>> 0)
  if (typeof value === 'number' && bits === 64) return Number.isSafeInteger(value) && (isSigned || value >= 0)
  if (typeof value !== 'bigint' && !Number.isSafeInteger(value)) return false
  const exact = BigInt(value as number | bigint)
  return (isSigned ? BigInt.asIntN(bits, exact) : BigInt.asUintN(bits, exact)) === exact
}

/** Describes what `fitsInteger` accepts. */
export function describeIntegerRange(bits: number, isSigned = true): string {
  const size = 2n ** BigInt(isSigned ? bits - 1 : bits)
  const range = `an integer from ${isSigned ? -size : 0} to ${size - 1n}`
  return bits === 64 ? `${range}, above 2^53 as a bigint` : range
}
