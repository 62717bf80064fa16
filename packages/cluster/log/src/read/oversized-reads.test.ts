import { BufferPool, LoopBudget, sleep } from '@ottla/base'
import { BatchBuilder } from '@ottla/protocol'
import { expect, it, vi } from 'vitest'
import { batch, CLIENT, config, makeWorld, openLog } from '../testkit.test-support.ts'

it('allocates only a few buffers at a time for batches that exceed the requested size', async () => {
  const batchBytes = 200_000
  const world = makeWorld()
  const first = await openLog(world)
  first.append(batch(['x'.repeat(batchBytes)]), CLIENT)
  await world.clock.drive(first.close())
  world.sim.latency = () => 1
  const log = await openLog(world)
  log.updateHighWatermark(1)
  using take = vi.spyOn(BufferPool.prototype, 'take')
  const reads = Array.from({ length: 50 }, async () => {
    expect((await log.read(0, 1)).sizeInBytes).toBeGreaterThan(batchBytes)
    return take.mock.calls.filter(([bytes]) => bytes > batchBytes).length
  })
  const allocationsAtCompletion = await world.clock.drive(Promise.all(reads))
  expect(Math.min(...allocationsAtCompletion)).toBeLessThan(10)
})

it('lets only one search by time hold a large batch while it waits for the event loop', async () => {
  const world = makeWorld()
  const log = await openLog(world, { config: config({ maxMessageBytes: 10_000_000 }) })
  log.append(batch(['x'.repeat(1_000_000)]), CLIENT)
  await world.clock.settle()
  using isSpent = vi.spyOn(LoopBudget.prototype, 'isSpent', 'get').mockReturnValue(true)
  using refilled = vi.spyOn(LoopBudget.prototype, 'refilled').mockImplementation(() => sleep(world.clock, 2000))
  const searches = Promise.all(Array.from({ length: 20 }, () => log.offsetForTimestamp(1)))
  await world.clock.drive(sleep(world.clock, 1000))
  expect(refilled).toHaveBeenCalledTimes(1)
  isSpent.mockReturnValue(false)
  for (const found of await world.clock.drive(searches)) expect(found).toMatchObject({ offset: 0 })
})

it('finds the timestamp of a batch in a file without reading the batch', async () => {
  const world = makeWorld()
  const first = await openLog(world)
  const sizes = [10, 200_000, 10, 10, 200_000, 200_000, 10]
  for (const [offset, size] of sizes.entries()) {
    const builder = new BatchBuilder()
    builder.append(1000 + offset, null, Buffer.alloc(size))
    first.append(builder.build(), CLIENT)
  }
  await world.clock.drive(first.close())
  const log = await openLog(world)
  using take = vi.spyOn(BufferPool.prototype, 'take')
  for (const offset of sizes.keys()) expect(await world.clock.drive(log.batchTimestampAt(offset))).toBe(1000 + offset)
  expect(await world.clock.drive(log.batchTimestampAt(sizes.length))).toBeNull()
  expect(take).not.toHaveBeenCalled()
})
