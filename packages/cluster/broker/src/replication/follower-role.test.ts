import { batchBaseOffset, ErrorCode } from '@ottla/protocol'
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

const batchAt = (baseOffset: number, leaderEpoch = EPOCH): Buffer => batch(['a'], { baseOffset, leaderEpoch })

/** A follower with the offsets 0 and 1 from epoch 1, and 2 and 3 from epoch 3. */
async function following(highWatermark: number) {
  const world = makeDisk()
  const log = await openLog(world)
  const role = new FollowerRole(log, () => {})
  for (const [offset, epoch] of [1, 1, 3, 3].entries()) role.append(batchAt(offset, epoch), epoch, 0)
  await world.clock.settle()
  role.append(Buffer.alloc(0), EPOCH, highWatermark)
  expect(log).toMatchObject({ endOffset: 4, highWatermark })
  return { ...world, log, role }
}

test('reports records as stored only after the last one is flushed', async () => {
  const { clock, disk, log, role } = await following(0)
  disk.latency = (operation) => (operation === 'sync' ? 10 : 0)
  role.append(batchAt(4), EPOCH, 0)
  await clock.runFor(5)
  role.append(batchAt(5), EPOCH, 0)
  const flushed: number[] = []
  void role.stored().then(() => flushed.push(log.storedOffset))
  await clock.runFor(1000)
  expect(flushed).toEqual([6])
})

test('does not adopt the high watermark of a response whose records were rejected', async () => {
  const { log, role } = await following(1)
  expect(role.append(batchAt(2), EPOCH, 4)).not.toBe(ErrorCode.NONE)
  expect(log.highWatermark).toBe(1)
})

test('fetches again before it accepts a batch from a later epoch than its fetch (KAFKA-18723)', async () => {
  const { log, role } = await following(1)
  const records = Buffer.concat([batchAt(4), batchAt(5, EPOCH + 1)])
  expect(role.append(records, EPOCH, 6)).toBe(ErrorCode.UNKNOWN_LEADER_EPOCH)
  expect(log).toMatchObject({ endOffset: 4, highWatermark: 1 })
  expect(role.append(records, EPOCH, 6)).toBe(ErrorCode.NONE)
})

test('ignores late responses of the previous leader', async () => {
  const { clock, log, role } = await following(2)
  await role.end()
  expect(role.append(batchAt(4), EPOCH, 4)).toBe(ErrorCode.NOT_LEADER_OR_FOLLOWER)
  await clock.drive(role.truncateTo(3))
  await clock.drive(role.startAt(9))
  await clock.drive(role.followLogStart(1))
  expect(log).toMatchObject({ logStartOffset: 0, highWatermark: 2, endOffset: 4 })
})

test.each([
  { epoch: 1, endOffset: 1, expected: 1 },
  { epoch: 2, endOffset: 4, expected: 2 },
])('truncates to $expected if epoch $epoch ends at $endOffset on the leader (KIP-279)', async (diverging) => {
  const { clock, log, role } = await following(1)
  expect(await clock.drive(role.truncateTo(role.divergenceOffset(diverging)))).toBeNull()
  expect(log.endOffset).toBe(diverging.expected)
})

test.each([
  { name: 'committed records', highWatermark: 3, from: 2, isUnclean: false, wereCommitted: true },
  { name: 'the whole log', highWatermark: 0, from: 0, isUnclean: false, wereCommitted: false },
  { name: 'after an unclean election', highWatermark: 1, from: 2, isUnclean: true, wereCommitted: false },
])('saves a copy before it truncates $name', async ({ highWatermark, from, isUnclean, wereCommitted }) => {
  const { clock, disk, log, role } = await following(highWatermark)
  if (isUnclean) role.sawUncleanElection()
  const saved = await clock.drive(role.truncateTo(from))
  expect(saved).toMatchObject({ from, to: 4, wereCommitted })
  const copy = disk.paths().find((path) => path.startsWith(`${saved!.path}/`))!
  expect(batchBaseOffset(disk.peekDurable(copy)!, 0)).toBe(from)
  expect(log.endOffset).toBe(from)
})

test('discards its log for an overlapping batch only if the leader has deleted all of its records', async () => {
  const { role } = await following(4)
  expect(role.needsFullTruncation(batchAt(3), 4)).toBe(true)
  expect(role.needsFullTruncation(batchAt(3), 3)).toBe(false)
  expect(role.needsFullTruncation(batchAt(4), 4)).toBe(false)
  expect(role.needsFullTruncation(Buffer.alloc(0), 4)).toBe(false)
})

test("follows the leader's log start only up to its own high watermark", async () => {
  const { clock, log, role } = await following(2)
  await clock.drive(role.followLogStart(3))
  expect(log.logStartOffset).toBe(2)
})

test("the lag is the distance to the leader's high watermark", async () => {
  const { role } = await following(2)
  expect(role.lag).toBe(0)
  role.append(batchAt(4), EPOCH, 100)
  expect(role.lag).toBe(95)
})
