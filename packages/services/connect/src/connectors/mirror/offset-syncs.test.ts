import type { Clock } from '@ottla/base'
import { expect, it } from 'vitest'
import type { RawRecord } from '../../worker/cluster-source.ts'
import { readCheckpoint, readOffsetSync, writeCheckpoint, writeHeartbeat, writeOffsetSync } from './formats.ts'
import { OffsetSyncs, OffsetSyncWriter } from './offset-syncs.ts'

const orders = { topic: 'orders', partition: 0 }
const hex = ({ key, value }: { key: Buffer; value: Buffer }): string[] => [key.toString('hex'), value.toString('hex')]

it('writes the bytes that Apache Kafka 4.3.1 has written', () => {
  const sync = writeOffsetSync({ ...orders, upstream: 101, downstream: 101, count: 7 })
  expect(hex(sync)).toEqual(['00066f726465727300000000', '00000000000000650000000000000065'])
  const checkpoint = { group: 'g990', topic: 'A.orders', partition: 0, upstream: 990, downstream: 910, metadata: '' }
  const written = writeCheckpoint(checkpoint)
  expect(hex(written)).toEqual(['0004673939300008412e6f726465727300000000', '000000000000000003de000000000000038e0000'])
  expect(hex(writeHeartbeat('B', 'A', 0x1a2b6ccc25e))).toEqual(['000142000141', '0000000001a2b6ccc25e'])
  expect(readCheckpoint(written)).toEqual(checkpoint)
  expect(readOffsetSync(sync)).toMatchObject({ count: 7 })
  expect(readOffsetSync({ ...sync, headers: {} })).toMatchObject({ count: 1 })
  expect(readOffsetSync({ ...sync, value: sync.value.subarray(1) })).toBeNull()
})

it('does not guess between the syncs of Apache Kafka', () => {
  const syncs = new OffsetSyncs()
  for (const offset of [10, 110]) syncs.add({ ...orders, upstream: offset, downstream: offset - 5, count: 1 })
  expect([9, 10, 60, 110, 500].map((offset) => syncs.translate(orders, offset))).toEqual([null, 5, 6, 105, 106])
})

/** Copies with gaps on both sides. With faults, it also restarts at an earlier offset, and loses syncs. */
function copyAtRandom(seed: number, batches: number, hasFaults: boolean) {
  let state = seed
  const below = (limit: number): number => (state = (state * 48_271) % 2_147_483_647) % limit
  const source = Array.from({ length: batches * 10 }, (_, offset) => offset).filter((at) => at === 0 || below(15) > 0)
  const [target, syncs]: [(number | null)[], OffsetSyncs] = [[], new OffsetSyncs()]
  const clock = { schedule: () => ({ cancel: () => {} }) } as unknown as Clock
  const start = (): OffsetSyncWriter =>
    new OffsetSyncWriter(clock, 25, (all) => {
      for (const one of all) {
        if (!hasFaults || below(4) > 0) syncs.add(readOffsetSync(writeOffsetSync(one))!)
      }
    })
  let writer = start()
  for (let at = 0; at < source.length;) {
    const offsets = source.slice(at, (at += 1 + below(19)))
    if (below(3) === 0) target.push(null)
    const placed = offsets.map((offset) => ({ offset: target.push(offset) - 1 }))
    writer.add(
      orders,
      offsets.map((offset) => ({ offset }) as RawRecord),
      placed,
    )
    if (hasFaults && below(12) === 0) [at, writer] = [Math.max(at - below(40), 0), start()]
  }
  writer.flush()
  return { source, target, syncs }
}

it('translates exactly, with gaps in the source and in the target', () => {
  const { source, target, syncs } = copyAtRandom(1, 100, false)
  expect(source.map((offset) => target[syncs.translate(orders, offset)!])).toEqual(source)
})

it('never translates too high, after restarts, lost syncs and thinning', () => {
  for (let seed = 1; seed <= 20; seed++) {
    const { source, target, syncs } = copyAtRandom(seed, seed === 1 ? 1000 : 60, true)
    const lastCopy = new Map(target.map((offset, at) => [offset, at]))
    let lowest = Infinity
    const tooHigh = source.toReversed().filter((offset) => {
      lowest = Math.min(lowest, lastCopy.get(offset)!)
      return (syncs.translate(orders, offset) ?? 0) > lowest
    })
    expect(tooHigh).toEqual([])
  }
})
