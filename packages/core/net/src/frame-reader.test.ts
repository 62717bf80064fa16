import { BufferPool, type PooledBuffer } from '@ottla/base'
import { SimRandom } from '@ottla/io-sim'
import { expect, it } from 'vitest'
import { request } from './connection.test-support.ts'
import { FrameReader, ReadBuffer } from './frame-reader.ts'

const SEEDS = 100
const NOISE = new SimRandom(0).bytes(300_000)

/** A connection whose sink stops at random, and which keeps receiving bytes meanwhile, as a TLS socket does. */
function openConnection(random: SimRandom, shared: ReadBuffer, pool: BufferPool) {
  const undelivered = Array.from({ length: 20 }, (_, id) => {
    const start = random.below(100_000)
    return request(0, id, NOISE.subarray(start, start + random.below(random.pick([2, 100, 20_000, 200_000]))))
  })
  let unread = Buffer.concat(undelivered)
  const retained: { frame: Buffer; expected: Buffer; buffer: PooledBuffer }[] = []
  const readiness = random.pick([0.1, 0.5, 1])
  const reader = new FrameReader(shared, pool, {
    admitLength: () => true,
    admit: () => random.chance(0.5),
    isReadyFor: () => random.chance(readiness),
    onFrame(frame, buffer) {
      const expected = undelivered.shift()!.subarray(4)
      expect(frame.equals(expected), 'the frame is intact on delivery').toBe(true)
      if (buffer === null) return
      buffer.retain()
      retained.push({ frame, expected, buffer })
    },
  })
  // A direct read requests its target right after the previous read, and a stream only when the bytes have arrived.
  let nextTarget = random.chance(0.5) ? reader.readTarget() : null
  const read = (): void => {
    if (unread.length === 0) return
    const length = unread.copy(
      nextTarget ?? reader.readTarget(),
      0,
      0,
      1 + random.below(random.pick([8, 200, 100_000])),
    )
    unread = unread.subarray(length)
    reader.onRead(length)
    nextTarget &&= reader.readTarget()
  }
  const release = (): void => {
    for (const { frame, expected, buffer } of retained.splice(0, random.below(3))) {
      expect(frame.equals(expected), 'the frame is intact until its release').toBe(true)
      buffer.release()
    }
  }
  return {
    step: () => random.pick([read, read, release, () => reader.proceed()])(),
    isDone: () => undelivered.length === 0 && retained.length === 0,
  }
}

it('delivers intact frames under any interleaving of reads, pauses and releases', () => {
  const shared = new ReadBuffer()
  const pool = new BufferPool()
  for (let seed = 1; seed <= SEEDS; seed++) {
    const random = new SimRandom(seed)
    const connections = Array.from({ length: 3 }, () => openConnection(random, shared, pool))
    for (let steps = 0; !connections.every(({ isDone }) => isDone()); steps++) {
      if (steps > 100_000) expect.fail(`the reader made no progress with seed ${seed}`)
      random.pick(connections).step()
    }
    expect(pool.lentBytes).toBe(0)
  }
})
