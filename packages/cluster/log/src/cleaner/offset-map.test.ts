import { SimRandom } from '@ottla/io-sim'
import { expect, it } from 'vitest'
import { OffsetMap } from './offset-map.ts'

function put(map: OffsetMap, key: Buffer, offset: number): boolean {
  return map.put(key, 0, key.length, offset)
}

it('knows the last offset of each key, like a Map', () => {
  const random = new SimRandom(1)
  const keys = Array.from({ length: 20_000 }, (_, n) => {
    const length = random.below(40)
    // Many keys differ only in their last bytes, or only in their length.
    return n % 2 === 0 ? Buffer.from(`${'0'.repeat(length)}${n}`) : Buffer.alloc(n % 300, n % 7)
  })
  const base = 5_000_000_000
  const map = new OffsetMap(base, 50_000, 1 << 24, 0.9)
  const expected = new Map<string, number>()
  for (let offset = base; offset < base + 50_000; offset++) {
    const key = random.pick(keys)
    expect(put(map, key, offset)).toBe(true)
    expected.set(key.toString('latin1'), offset)
  }
  expect(map.size).toBe(expected.size)
  expect(map.latestOffset).toBe(base + 49_999)
  for (const key of keys) expect(map.get(key, 0, key.length)).toBe(expected.get(key.toString('latin1')) ?? -1)
})

it('a full map still takes new offsets of its keys, but no new keys', () => {
  const map = new OffsetMap(0, 1000, 160, 0.9)
  const keys = Array.from({ length: 20 }, (_, n) => Buffer.from(`key ${n}`))
  const taken = keys.filter((key, n) => put(map, key, n)).length
  expect(taken).toBe(9)
  expect(put(map, keys[3]!, 50)).toBe(true)
  expect(put(map, keys[15]!, 51)).toBe(false)
  expect([map.get(keys[3]!, 0, 5), map.get(keys[15]!, 0, 6), map.latestOffset]).toEqual([50, -1, 50])
})
