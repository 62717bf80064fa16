import { readFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import { javaHashCode, partitionFor } from './partition-for.ts'

interface Vector {
  readonly name: string
  readonly hash: number
  readonly partitions: Record<string, number>
}

const vectors = readFileSync(new URL('../testdata/partitioner.jsonl', import.meta.url), 'utf8')
  .trim()
  .split('\n')
  .map((line) => JSON.parse(line) as Vector)

describe('partitionFor', () => {
  it.each(vectors)('$name has the same hash as in Java, and so the same partition', (vector) => {
    expect(javaHashCode(vector.name)).toBe(vector.hash)
    for (const [count, partition] of Object.entries(vector.partitions)) {
      expect(partitionFor(vector.name, Number(count))).toBe(partition)
    }
  })

  it('the smallest int32 as hash gives partition 0', () => {
    // A well-known string with this hash.
    expect(javaHashCode('polygenelubricants')).toBe(-0x8000_0000)
    expect(partitionFor('polygenelubricants', 50)).toBe(0)
    expect(partitionFor('polygenelubricants', 3)).toBe(0)
  })
})
