import { SimRandom } from '@ottla/io-sim'
import { expect, it } from 'vitest'
import { mergeStateBatches, type StateBatch } from './state-batches.ts'

const OFFSETS = 12

/** Looks at each record separately. */
function slowMerge(batches: readonly StateBatch[], startOffset: number): string[] {
  const states = Array.from({ length: OFFSETS }, (_, offset) => {
    const ranks = batches
      .filter((batch) => offset >= startOffset && batch.firstOffset <= offset && offset <= batch.lastOffset)
      .map(({ deliveryCount, deliveryState }) => deliveryCount * 10 + deliveryState)
    return ranks.length === 0 ? null : Math.max(...ranks)
  })
  const merged: string[] = []
  for (let offset = 0; offset < OFFSETS; offset++) {
    const first = offset
    while (states[offset + 1] === states[first] && offset + 1 < OFFSETS) offset++
    if (states[first] !== null) merged.push(`${first}-${offset}:${states[first]}`)
  }
  return merged
}

it('each record keeps its newest state', () => {
  const random = new SimRandom(1)
  for (let round = 0; round < 3000; round++) {
    const startOffset = random.below(OFFSETS) - 1
    const batches = Array.from({ length: random.below(6) }, (): StateBatch => {
      const firstOffset = random.below(OFFSETS)
      const lastOffset = firstOffset + random.below(OFFSETS - firstOffset)
      return { firstOffset, lastOffset, deliveryState: random.below(3), deliveryCount: random.below(3) }
    })
    const merged = mergeStateBatches(batches, startOffset).map(
      ({ firstOffset, lastOffset, deliveryCount, deliveryState }) =>
        `${firstOffset}-${lastOffset}:${deliveryCount * 10 + deliveryState}`,
    )
    expect(merged, JSON.stringify({ batches, startOffset })).toEqual(slowMerge(batches, startOffset))
  }
})

it('ignores batches that end before they begin', () => {
  const batch = { firstOffset: 5, lastOffset: 4, deliveryState: 0, deliveryCount: 1 }
  expect(mergeStateBatches([batch], 0)).toEqual([])
})
