import { expect, it } from 'vitest'
import { parseJson } from '../json.ts'
import { type Unpacked, unpack } from './unpack.ts'
import { formatMapKey } from './values.ts'

const from = (hex: string): Unpacked => unpack(Uint8Array.from(hex.match(/\w\w/g)!, (one) => Number.parseInt(one, 16)))

it.each([
  ['MessagePack', '82 a26964 cf0020000000000001 a161 93 d38000000000000000 c0 a178'],
  ['CBOR', 'a2 626964 1b0020000000000001 6161 83 3b7fffffffffffffff f6 6178'],
])('recognizes %s, and keeps 64 bits exact', (format, hex) => {
  const json = parseJson('{"id":9007199254740993,"a":[-9223372036854775808,null,"x"]}')
  expect(from(hex)).toMatchObject({ detectedFormat: format, values: { [format]: json } })
})

it.each([
  ['MessagePack', '84 02 01 01 02 a161 03 9101 04', '{2: 1, 1: 2, a: 3, [1]: 4}'],
  [
    'MessagePack',
    '93 c40200ff d40501 d7ff0000000400000001',
    '[0x00ff, extension 5: 0x01, 1970-01-01T00:00:01.000000001Z]',
  ],
  ['CBOR', 'bf 02 4200ff 01 9f c101 f93e00 f7 ff ff', '{2: 0x00ff, 1: [{tag 1: 1}, 1.5, undefined]}'],
])('decodes types that JSON lacks: %s %s', (format, hex, text) => {
  expect(formatMapKey(from(hex).values[format]!)).toBe(text)
})

it('does not guess the format of a scalar, or if both formats decode', () => {
  expect(from('cd0100')).toMatchObject({ detectedFormat: null, values: { MessagePack: { text: '256' } } })
  expect(from('81 18 20')).toMatchObject({ detectedFormat: null, problems: [] })
})

it('says why each format fails', () => {
  expect(from('01 02').problems).toEqual([
    'Cannot decode as MessagePack: the value ends after 1 of 2 bytes.',
    'Cannot decode as CBOR: the value ends after 1 of 2 bytes.',
  ])
  expect(from('82 cd').problems[0]).toBe('Cannot decode as MessagePack: unexpected end of data.')
})

it.each([
  ['dcffff'.repeat(100_000), "Cannot decode as MessagePack: the data exceeds the console's limit of 200000 values."],
  ['81a95f5f70726f746f5f5f01', 'The key __proto__ is not allowed'],
  ['ddffffffff', 'Cannot decode as MessagePack: the declared length exceeds the data.'],
  [
    `${'91'.repeat(100_000)}01`,
    "Cannot decode as MessagePack: the value exceeds the console's limit of 100 nesting levels.",
  ],
  [`${'c1'.repeat(100_000)}01`, "Cannot decode as CBOR: the value exceeds the console's limit of 100 nesting levels."],
  ['9b7fffffffffffffff', 'Cannot decode as CBOR: '],
  [`9f${'00'.repeat(300_000)}ff`, "Cannot decode as CBOR: the data exceeds the console's limit of 200000 values."],
  ['00'.repeat(2_100_000), 'only up to 2 MiB'],
])('refuses hostile bytes %#', (hex, problem) => {
  const { values, problems } = from(hex)
  expect(values).toEqual({})
  expect(problems.join(' ')).toContain(problem)
})
