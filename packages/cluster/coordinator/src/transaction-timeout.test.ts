import { sleep } from '@ottla/base'
import { expect, it } from 'vitest'
import { TransactionWorld } from './transaction-world.test-support.ts'

const TIMEOUT_MS = 30_000
const ABORT_INTERVAL_MS = 1_000
const DAY_MS = 86_400_000

it('aborts an abandoned transaction on time after the wall clock was set back', async () => {
  const world = await TransactionWorld.start({ abortIntervalMs: ABORT_INTERVAL_MS })
  const { clock, coordinator } = world
  const markers: string[] = []
  world.onMarker = ({ committed }, partition) => markers.push(`${committed ? 'commit' : 'abort'} ${partition}`)
  const producer = await clock.drive(coordinator.initProducerId('payments', TIMEOUT_MS, null))
  await clock.drive(coordinator.addPartitions('payments', producer, new Map([['t', [0]]]), 2))
  clock.jumpWall(-DAY_MS)
  await clock.drive(sleep(clock, TIMEOUT_MS))
  expect(markers).toEqual([])
  await clock.drive(sleep(clock, 3 * ABORT_INTERVAL_MS))
  expect(markers).toEqual(['abort t-0'])
})
