import { type Logger, silentLogger } from '@ottla/base'
import { expect, it, vi } from 'vitest'
import { segmentFileName } from '../segment/format.ts'
import { batch, CLIENT, config, makeWorld, openLog } from '../testkit.test-support.ts'
import type { OpenLogOptions } from '../types.ts'
import { actionsOf } from './actions.ts'
import type { RecoveryAction } from './decision.ts'
import { loadLog } from './loader.ts'
import { CorruptLogError } from './partition-files.ts'

const dir = '/logs/t-0'
const segment = (baseOffset: number): string => `${dir}/${segmentFileName(baseOffset, '.log')}`

/** Two segments with one record each, both from an idempotent producer. */
async function closedLog() {
  const world = makeWorld()
  const log = await openLog(world)
  for (const baseSequence of [0, 1]) {
    if (baseSequence > 0) log.roll()
    log.append(batch(['a'], { producerId: 1, producerEpoch: 0, baseSequence }), CLIENT)
    await world.clock.drive(log.flush())
  }
  await world.clock.drive(log.close())
  const logger = { ...silentLogger, log: vi.fn<Logger['log']>() }
  const load = (options: Partial<OpenLogOptions>) =>
    world.clock.drive(
      loadLog({ dir, topic: 't', partition: 0, config: config(), world: { ...world, logger }, ...options }),
    )
  return { sim: world.sim, load, logger }
}

it('refuses a log that ends before its recovery point, or has no segments', async () => {
  const { sim, load } = await closedLog()
  await expect(load({ recoveryPoint: 3 })).rejects.toThrow(CorruptLogError)
  for (const baseOffset of [0, 1]) sim.deleteAtRest(segment(baseOffset))
  await expect(load({ recoveryPoint: 2 })).rejects.toThrow(CorruptLogError)
})

it('reports a missing last segment by its index and by the high watermark', async () => {
  const { sim, load } = await closedLog()
  sim.deleteAtRest(segment(1))
  const ranges: unknown[] = []
  const recordLosses = async (actions: readonly RecoveryAction[]): Promise<void> => {
    for (const { loss } of actionsOf(actions, 'declare-loss')) ranges.push(loss.ranges)
  }
  await load({ highWatermark: 2, recordLosses })
  expect(ranges).toEqual([[{ from: 1, to: null }], [{ from: 1, to: 2 }]])
})

it('verifies flushed segments on request', async () => {
  const { sim, load } = await closedLog()
  sim.flipBit(segment(0), 8 * 66)
  await expect(load({ recoveryPoint: 2, cleanShutdown: true, verifiesAllSegments: true })).rejects.toThrow(
    CorruptLogError,
  )
})

it('does not rebuild the producer state from a damaged segment', async () => {
  const { sim, load } = await closedLog()
  for (const path of sim.paths().filter((name) => name.endsWith('.snapshot'))) sim.deleteAtRest(path)
  sim.corrupt(segment(0), (bytes) => bytes.fill(0xff))
  await expect(load({ recoveryPoint: 2 })).rejects.toThrow(CorruptLogError)
})

it.for([true, false])(
  'reads no flushed segment of an intact log, and logs nothing (clean: %s)',
  async (cleanShutdown) => {
    const { sim, load, logger } = await closedLog()
    sim.faults.add({ operation: 'read', path: /0{20}\.log$/, code: 'EIO' })
    expect(await load({ recoveryPoint: 2, cleanShutdown })).toMatchObject({ endOffset: 2, anomalies: [] })
    expect(logger.log).not.toHaveBeenCalled()
  },
)

it('warns about an epoch checkpoint that contradicts the batches, and rebuilds it', async () => {
  const { sim, load, logger } = await closedLog()
  sim.corrupt(`${dir}/leader-epoch-checkpoint`, () => Buffer.from('0\n1\n5 0\n'))
  const { epochs } = await load({ recoveryPoint: 2, cleanShutdown: true })
  expect(epochs.entries).toEqual([{ epoch: 0, startOffset: 0 }])
  expect(logger.log).toHaveBeenCalledWith('warn', expect.stringContaining('leader-epoch-checkpoint'), { dir })
})
