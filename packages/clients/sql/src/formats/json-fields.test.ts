import { SimRandom } from '@ottla/io-sim'
import { decodeSchemaless } from '@ottla/schema/schemaless'
import { expect, it } from 'vitest'
import type { Value } from '../language/syntax.ts'
import { isObject } from '../plan/row.ts'
import { JsonFields } from './json-fields.ts'

const NAMES = ['a', 'bb', 'é', '__proto__', '']
// biome-ignore format: a table
const SCALARS = [
  '0', '-0', '-0.0', '7', '12.50', '0.1', '-1.005', '999999999999999', '1234567.1234567', '9007199254740993',
  '0.10000000000000000001', '1e3', '1E-2', '1e400', '1e999999', '9'.repeat(2000), 'true', 'false', 'null', '""', '"x"',
  '"é😀€\uD7FF\u{10FFFF}"', '"a\\"b\\\\"', '"\\u00e9\\ud800\\n"', '"\uFEFF"',
]
const DAMAGE = Buffer.from('"\\{}[],:.-+e0 \n\0\x1f\x80\x90\xa0\xc0\xc3\xe0\xed\xf0\xf4\xffut', 'latin1')

function parsedFields(bytes: Buffer): object | null {
  const decoded = decodeSchemaless(bytes)
  if (decoded.kind !== 'json' || !isObject(decoded.value as Value)) return null
  return Object.fromEntries(Object.entries(decoded.value as object).filter(([name]) => NAMES.includes(name)))
}

it('reads only the named fields', () => {
  const json = '{"skipped":[1,{"a":2}], "a": "x\\n", "bb": 9007199254740993, "é": 1.25, "a": {"b": null}}'
  expect(new JsonFields(NAMES).read(Buffer.from(json))).toEqual({ a: { b: null }, bb: 9007199254740993n, é: 1.25 })
})

it('never disagrees with the parser, on valid and on damaged documents', () => {
  const random = new SimRandom(1)
  const below = (limit: number): number => Math.floor(random.float() * limit)
  const list = (item: () => string): string => Array.from({ length: below(5) }, item).join(random.pick([',', ' ,\r\n']))
  const object = (depth: number): string =>
    `{${list(() => `"${random.pick([...NAMES, 'b', 'other', '\\u0061'])}"${random.pick([':', ' :\t'])}${value(depth)}`)}}`
  const value = (depth: number): string => {
    if (depth > 2 || random.chance(0.8)) {
      return random.chance(0.3) ? (below(1e9) / 1e4).toFixed(below(8)) : random.pick(SCALARS)
    }
    return random.chance(0.5) ? object(depth + 1) : `[${list(() => value(depth + 1))}]`
  }
  const fields = new JsonFields(NAMES)
  const counts = { read: 0, invalid: 0 }
  for (let round = 0; round < 20_000; round++) {
    const bytes = Buffer.from(object(0))
    if (random.chance(0.5)) bytes[below(bytes.length)] = DAMAGE[below(DAMAGE.length)]!
    const [found, expected] = [fields.read(bytes), parsedFields(bytes)]
    if (found !== null) expect(found, bytes.toString()).toStrictEqual(expected)
    counts.read += Number(found !== null)
    counts.invalid += Number(expected === null)
  }
  expect(Math.min(counts.read, counts.invalid)).toBeGreaterThan(4000)
})
