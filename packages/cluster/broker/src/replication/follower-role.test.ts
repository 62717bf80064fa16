import { ErrorCode } from '@ottla/protocol'
import { expect, test } from 'vitest'
import { FollowerRole } from './follower-role.ts'
import { batch, EPOCH, makeDisk, openLog } from './partition.test-support.ts'

test('the end of the role ends the wait for records that are not stored yet', async () => {
  const world = makeDisk()
  const log = await openLog(world)
  const role = new FollowerRole(log, () => {})
  world.disk.latency = () => Infinity
  expect(role.append(batch(['a']), EPOCH, 0)).toBe(ErrorCode.NONE)
  let isOver = false
  const waiting = role.stored().then(() => (isOver = true))
  await world.clock.runFor(1000)
  expect(isOver).toBe(false)
  await role.end()
  await waiting
  expect(isOver).toBe(true)
})
