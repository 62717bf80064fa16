import { expect, it } from 'vitest'
import { decodeFixedWidth, textOf } from './bytes.ts'

const bytes = (hex: string): Uint8Array => Uint8Array.from(hex.match(/../g)!, (one) => Number.parseInt(one, 16))

it('reads numbers and UUIDs where the length fits', () => {
  expect(decodeFixedWidth(bytes('fffffffe'))).toMatchObject({ Int32: '-2' })
  expect(decodeFixedWidth(bytes('3fc00000'))).toMatchObject({ Float: '1.5' })
  expect(decodeFixedWidth(bytes('0020000000000001'))).toMatchObject({ Int64: '9007199254740993' })
  expect(decodeFixedWidth(bytes('3ff8000000000000'))).toMatchObject({ Double: '1.5' })
  expect(decodeFixedWidth(bytes('00112233445566778899aabbccddeeff'))).toEqual({
    UUID: '00112233-4455-6677-8899-aabbccddeeff',
  })
  expect(decodeFixedWidth(bytes('000000'))).toEqual({})
})

it('drops an incomplete character only at the end of truncated bytes', () => {
  expect(textOf(bytes('61c3'), true)).toBe('a')
  expect(textOf(bytes('61c3'))).toBeNull()
})
