import type { ConsumerRecord } from '@ottla/client'
import { expect, it } from 'vitest'
import { consumeChunks, MAX_CHUNK_BYTES } from './chunks.ts'

it.each([
  ['a fast link', 1e6, MAX_CHUNK_BYTES, MAX_CHUNK_BYTES + 10_000],
  ['a link with 64 kbit/s', 8, 0, 100_000],
])('keeps the order, and fits the size of chunks to %s', async (_link, bytesPerMs, least, most) => {
  const value = Buffer.alloc(5000)
  const records = Array.from({ length: 4000 }, (_, offset) => ({ offset, key: null, value }) as ConsumerRecord)
  const run: Parameters<typeof consumeChunks>[1] = async (add) => {
    for (let at = 0; at < records.length; at += 1000) await add(records.slice(at, at + 1000))
  }
  const [offsets, sizes]: [number[], number[]] = [[], []]
  let now = 0
  for await (const chunk of consumeChunks({ monotonic: () => now }, run, () => {})) {
    offsets.push(...chunk.flatMap((piece) => piece.records.map(({ offset }) => offset)))
    sizes.push(chunk.reduce((all, { bytes }) => all + bytes, 0))
    now += sizes.at(-1)! / bytesPerMs
    await new Promise(setImmediate)
  }
  expect(offsets).toEqual(records.map(({ offset }) => offset))
  expect(Math.max(...sizes)).toSatisfy((size: number) => size >= least && size <= most)
})
