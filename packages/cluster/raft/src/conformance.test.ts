/** Runs the tests for all replicated logs with the metadata log, and cuts the power at random moments. */

import { SimRandom } from '@ottla/io-sim'
import { REPLICATED_LOG_CONFORMANCE } from '@ottla/state-machine/testing'
import { describe, expect, it } from 'vitest'
import {
  format,
  logUnderTest,
  type Machine,
  machine,
  numbered,
  numberOf,
  openNode,
  remounted,
  type TestNode,
} from './machine.test-support.ts'

const SMALL = { config: { segmentBytes: 2000 } }

describe.each([
  { title: 'on a disk without delays that runs full', open: () => logUnderTest(0, 'ENOSPC') },
  { title: 'on a slow disk that breaks', open: () => logUnderTest(8, 'EIO') },
  { title: 'in small segments', open: () => logUnderTest(1, 'EIO', SMALL) },
])('metadata log $title', ({ open }) => {
  for (const { name, run } of REPLICATED_LOG_CONFORMANCE) {
    it(name, async () => {
      await expect(run(open)).resolves.toBeUndefined()
    })
  }
})

/**
 * The life of one process: it appends records, commits them and writes snapshots, until the power is cut at a random
 * moment.
 */
async function live(on: Machine, node: TestNode, random: SimRandom, next: number): Promise<number> {
  for (let step = 0; step < 10; step++) {
    const count = 1 + random.below(3)
    node.term.append(
      Array.from({ length: count }, () => numbered(next++)),
      on.clock.now(),
    )
    await on.clock.runFor(random.below(4))
    if (random.below(3) === 0 && node.log.highWatermark > 0) {
      // Records are appended during the read, so remember the end before it.
      const to = node.log.highWatermark
      const records = await on.clock.drive(allNumbers(node, to))
      const state = {
        lastContainedOffset: to - 1,
        lastContainedEpoch: node.term.epoch,
        lastContainedLogTimeMs: on.clock.now(),
        records: records.map(numbered),
      }
      // The power may be cut while this snapshot is being written.
      node.log.snapshots.write(state).catch(() => {})
    }
  }
  return next
}

/** The numbers in the newest snapshot and in the log after it, in order. */
async function allNumbers(node: TestNode, to: number): Promise<number[]> {
  const snapshot = await node.log.snapshots.load()
  const found = (snapshot?.records ?? []).map((record) => numberOf(record)!)
  for await (const batch of node.term.read(snapshot === null ? 0 : snapshot.lastContainedOffset + 1)) {
    for (const { record, offset } of batch.records) {
      if (offset < to) found.push(numberOf(record)!)
    }
  }
  return found
}

describe('power cuts', () => {
  for (let seed = 1; seed <= 25; seed++) {
    it(`lose no committed records, also with snapshots and deleted logs, seed ${seed}`, async () => {
      const random = new SimRandom(seed)
      let on = machine(seed, undefined, 2)
      const directoryId = await format(on)
      const options = { config: { segmentBytes: 1000, retentionBytes: 3000 } }
      let next = 0
      let epoch = 0
      for (let round = 0; round < 6; round++) {
        const node = await openNode(on, directoryId, options)
        expect(node.term.epoch).toBeGreaterThan(epoch)
        epoch = node.term.epoch
        const found = await on.clock.drive(allNumbers(node, node.log.endOffset))
        expect(found, `round ${round}`).toEqual(Array.from({ length: found.length }, (_, n) => n))
        expect(found.length).toBeGreaterThanOrEqual(next)
        next = found.length
        let committed = node.log.highWatermark
        const start = node.log.highWatermark
        node.term.subscribe({
          committed: (offset) => {
            committed = offset
          },
          failed: () => expect.unreachable('nothing fails here'),
          ended: () => expect.unreachable('the term goes on'),
        })
        await live(on, node, random, next)
        next += committed - start
        on.sim.powerCut()
        on = remounted(on)
      }
    })
  }
})
