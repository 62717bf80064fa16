import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { murmur2, partitionOfKey } from './murmur2.ts'

it("chooses the partitions of Java's producer", () => {
  const lines = readFileSync(new URL('../../testdata/murmur2.jsonl', import.meta.url), 'utf8')
    .trim()
    .split('\n')
  for (const line of lines) {
    const vector = JSON.parse(line) as { hex: string; murmur2: number; partitions: Record<string, number> }
    const key = Buffer.from(vector.hex, 'hex')
    expect(murmur2(key)).toBe(vector.murmur2)
    for (const [count, partition] of Object.entries(vector.partitions)) {
      expect(partitionOfKey(key, Number(count))).toBe(partition)
    }
  }
  expect(lines.length).toBeGreaterThan(20)
})
