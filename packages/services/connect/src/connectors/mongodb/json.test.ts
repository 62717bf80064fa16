import * as driver from 'mongodb'
import { expect, it } from 'vitest'
import { jsonOf, parseDocuments } from './json.ts'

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
  at: new Date(1500),
  raw: new Binary(Buffer.from([255])),
  time: new Timestamp({ t: 2 ** 31, i: 2 }),
}

it.each(['DefaultJson', 'ExtendedJson'] as const)('%s keeps all types', (formatter) => {
  expect(parseDocuments(driver, jsonOf(driver, DOCUMENT, formatter))).toEqual(DOCUMENT)
})

it('SimplifiedJson is for programs that do not know MongoDB', () => {
  expect(jsonOf(driver, DOCUMENT, 'SimplifiedJson')).toBe(
    '{"_id": "65f000000000000000000001", "numbers": [1, 9007199254740993, 1.0, -1.0E10, "1.50"], "at": "1970-01-01T00:00:01.5Z", "raw": "/w==", "time": {"$timestamp": {"t": 2147483648, "i": 2}}}',
  )
})

it('an integer that is too large for 64 bits keeps its size and its sign', () => {
  expect(parseDocuments(driver, '[18446744073709551615, 9223372036854775807]')).toEqual([
    new Double(2 ** 64),
    Long.MAX_VALUE,
  ])
})
