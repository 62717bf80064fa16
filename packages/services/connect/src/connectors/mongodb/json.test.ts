import * as driver from 'mongodb'
import { expect, it } from 'vitest'
import { DataError } from '../../errors.ts'
import { BsonDate, type BsonDocument, decodeDocument, encodeDocument } from './bson.ts'
import { formatJson } from './json.ts'
import { parseDocuments } from './parse-json.ts'

const { Binary, Decimal128, Double, Int32, Long, ObjectId, Timestamp } = driver
const DOCUMENT = {
  _id: new ObjectId('65f000000000000000000001'),
  numbers: [
    new Int32(1),
    Long.fromString('9007199254740993'),
    new Double(1),
    new Double(-1e10),
    Decimal128.fromString('1.50'),
  ],
  at: new BsonDate(1500n),
  raw: new Binary(Buffer.from([255])),
  time: new Timestamp({ t: 2 ** 31, i: 2 }),
}

it.each(['DefaultJson', 'ExtendedJson'] as const)('%s keeps all types', (formatter) => {
  const rare = new Map<string, unknown>([
    ['doubles', [Number.NaN, Infinity, -Infinity, -0]],
    ['2024', 'NaN": \\'],
    ['_bsontype', 'ObjectId'],
    ['__proto__', { $id: 1, $ref: 'a.b' }],
    ['dates', [new BsonDate(2n ** 63n - 1n), new BsonDate(-(2n ** 63n))]],
    ['others', [new driver.MinKey(), new driver.MaxKey(), new driver.UUID(), new driver.BSONRegExp('a+', 'i'), null]],
    ['legacy', [new driver.BSONSymbol('s'), new driver.Code('f()'), new driver.Code('f(a)', { a: 1 })]],
  ])
  const bytes = Buffer.from(driver.BSON.serialize({ ...DOCUMENT, rare }))
  const text = formatJson(driver, decodeDocument(driver, bytes), formatter)
  expect(text).toContain('9223372036854775807')
  expect(encodeDocument(driver, parseDocuments(driver, text) as BsonDocument)).toEqual(bytes)
})

it.each([
  '{"$date": "31.12.2024"}',
  '{"$date": "2024-02-30T00:00:00Z"}',
  '{"$date": "2024-02-03T00:00:00.1234Z"}',
  '{"$date": 1.5}',
  '{"$date": 9007199254740993}',
  '{"$numberDouble": "1,5"}',
  '{"$numberLong": "9223372036854775808"}',
  '{"$numberInt": "2147483648"}',
  '{"$numberInt": "1", "unit": "kg"}',
  '{"$binary": "not base64", "$type": "00"}',
  '{"$timestamp": {"t": 4294967296, "i": 0}}',
  '1e400',
])('refuses %s', (value) => {
  expect(() => encodeDocument(driver, parseDocuments(driver, `{"v": ${value}}`) as BsonDocument)).toThrow(DataError)
})

it('SimplifiedJson is for programs that do not know MongoDB', () => {
  expect(formatJson(driver, DOCUMENT, 'SimplifiedJson')).toBe(
    '{"_id": "65f000000000000000000001", "numbers": [1, 9007199254740993, 1.0, -1.0E10, "1.50"], "at": "1970-01-01T00:00:01.5Z", "raw": "/w==", "time": {"$timestamp": {"t": 2147483648, "i": 2}}}',
  )
})

it('an integer that is too large for 64 bits keeps its size and its sign', () => {
  expect(parseDocuments(driver, '[18446744073709551615, 9223372036854775807]')).toEqual([
    new Double(2 ** 64),
    Long.MAX_VALUE,
  ])
})
