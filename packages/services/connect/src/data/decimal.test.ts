import { expect, it } from 'vitest'
import { decimalToBytes, decimalToText } from './decimal.ts'

it.each(['0', '127', '128', '-128', '-129', '32767', '32768', '-32768', '-32769'])(
  '%s has the fewest bytes',
  (text) => {
    const bytes = decimalToBytes(text, 0)
    expect(decimalToText(bytes, 0)).toBe(text)
    expect(bytes.length).toBe([1, 2, 3].find((size) => BigInt.asIntN(8 * size, BigInt(text)) === BigInt(text)))
  },
)

it('refuses a scale or digits that would take minutes or gigabytes', () => {
  expect(() => decimalToText(Buffer.of(1), -300_000_000)).toThrow(/scale of a decimal/)
  expect(() => decimalToBytes('1', 300_000_000)).toThrow(/scale of a decimal/)
  expect(() => decimalToText(Buffer.alloc(1_000_000, 1), 2)).toThrow(/at most 150000 digits/)
  expect(() => decimalToBytes('9'.repeat(1_000_000), 2)).toThrow(/at most 150000 digits/)
})
