/** Damage that leaves only valid files behind, or that the disk itself reports. */
import { type Disk, DiskError, randomUuid, replaceWhole } from '@ottla/base'
import { ErrorCode } from '@ottla/protocol'
import { expect, it } from 'vitest'
import type { LogManager } from '../manager/log-manager.ts'
import type { PartitionLog } from '../partition-log.ts'
import type { RemoteLog } from '../remote/remote-log.ts'
import { segmentFileName } from '../segment/format.ts'
import { batch, CLIENT, formatLogDirs, makeWorld, readValues, startLogManager } from '../testkit.test-support.ts'

const segment = (base: number, suffix = '.log'): string => `/logs/t-0/${segmentFileName(base, suffix)}`
const LONG = 'x'.repeat(10_000)

/** The segments begin at 0, 2 and 4. The second one holds an aborted transaction. */
async function stoppedLog(stop: string, lastStep?: (log: PartitionLog, manager: LogManager) => Promise<unknown>) {
  const world = makeWorld()
  const { clock, sim } = world
  const topicId = randomUuid(world.random)
  const start = async (isSoleReplica = true, registeredEpoch = 7) => {
    const manager = await startLogManager(
      world,
      { cleanupCompact: true },
      { assignmentOf: () => ({ topicId, isSoleReplica }), registeredEpoch },
    )
    manager.reportAnomalies()
    return manager
  }
  await formatLogDirs(world)
  const manager = await start()
  const log = await clock.drive(manager.create('t', 0, topicId))
  for (const value of [LONG, 'b']) log.append(batch([value]), CLIENT)
  log.roll()
  const producer = { producerId: 7, producerEpoch: 0 }
  log.append(batch(['aborted'], { ...producer, baseSequence: 0, transactional: true }), CLIENT)
  log.appendEndTxnMarker({ ...producer, committed: false, coordinatorEpoch: 0, leaderEpoch: 0 })
  log.roll()
  for (const value of [LONG, 'd']) log.append(batch([value]), CLIENT)
  manager.start(() => 7)
  await clock.runFor(1001)
  if (lastStep !== undefined) await clock.drive(lastStep(log, manager))
  if (stop === 'clean') await clock.drive(manager.shutdown(7))
  sim.kill()
  return {
    ...world,
    start,
    deleteAll(pattern: RegExp): void {
      for (const path of sim.paths().filter((path) => pattern.test(path))) sim.deleteAtRest(path)
    },
    async salvage(restarted: LogManager) {
      const damage = await clock.drive(restarted.losses.assess(restarted.get('t', 0)!, true))
      await clock.drive(restarted.salvage(restarted.get('t', 0)!, damage!.salvage!, topicId))
      return damage!.ranges
    },
  }
}

const ABORTED = [{ producerId: 7, firstOffset: 2, lastOffset: 3 }]

it.for(['clean', 'unclean'])('a deleted transaction index is rebuilt (%s stop)', async (stop) => {
  const t = await stoppedLog(stop)
  t.deleteAll(/txnindex$/)
  expect((await t.start()).get('t', 0)!.abortedTransactions(0, 6)).toMatchObject(ABORTED)
})

it.for(['clean', 'unclean'])('a transaction index with a changed producer id is rebuilt (%s stop)', async (stop) => {
  const t = await stoppedLog(stop)
  t.sim.flipBit(segment(2, '.txnindex'), 8 * 9)
  expect((await t.start()).get('t', 0)!.abortedTransactions(0, 6)).toMatchObject(ABORTED)
})

it.for<[string, (bytes: Buffer) => Buffer]>([
  ['is truncated', (bytes) => bytes.subarray(0, -1)],
  ['names an earlier segment', (bytes) => bytes.fill(0, 10)],
  ['names a later segment', (bytes) => bytes.fill(9, 25, 26)],
])('a transaction index that %s is rebuilt, even without the inventory', async ([, harm]) => {
  const t = await stoppedLog('clean')
  t.deleteAll(/ottla-segments/)
  t.sim.corrupt(segment(2, '.txnindex'), harm)
  expect((await t.start()).get('t', 0)!.abortedTransactions(0, 6)).toMatchObject(ABORTED)
})

it.for([
  ['the first segment and the epochs', 'clean', /0{20}\.|leader-epoch/, { from: 0, to: 2 }],
  ['the first segment and the epochs', 'unclean', /0{20}\.|leader-epoch/, { from: 0, to: 2 }],
  ['a middle segment', 'clean', /0{19}2\./, { from: 2, to: 4 }],
  ['a middle segment', 'unclean', /0{19}2\./, { from: 2, to: 4 }],
] as const)(
  'a compacted log that has lost %s with all indexes is damaged (%s stop)',
  async ([, stop, pattern, lost]) => {
    const t = await stoppedLog(stop)
    t.deleteAll(pattern)
    // The evidence must survive a restart.
    await t.clock.drive((await t.start()).shutdown(8))
    const manager = await t.start()
    expect(manager.get('t', 0)).toMatchObject({
      logStartOffset: 0,
      damage: expect.stringContaining('missing') as string,
    })
    const read = async () => await manager.get('t', 0)!.read(lost.from, 1000)
    expect((await t.clock.drive(read())).errorCode).toBe(ErrorCode.CORRUPT_MESSAGE)
    expect(await t.salvage(manager)).toEqual([lost])
    expect((await t.clock.drive(read())).errorCode).toBe(ErrorCode.NONE)
  },
)

it('segments that another broker has merged or removed since the clean shutdown are not missing', async () => {
  const merged = await stoppedLog('clean')
  merged.sim.corrupt(segment(0), (bytes) => Buffer.concat([bytes, merged.sim.peek(segment(2))!]))
  const restarted = await stoppedLog('clean')
  restarted.sim.corrupt('/logs/.kafka_cleanshutdown', () => Buffer.from('{"version":0,"brokerEpoch":8}'))
  for (const t of [merged, restarted]) {
    t.deleteAll(/0{19}2\./)
    expect((await t.start()).get('t', 0)!.damage).toBeNull()
  }
})

it('segments that another broker has removed before its own crash are not missing', async () => {
  const t = await stoppedLog('unclean')
  t.deleteAll(/0{19}2\./)
  expect((await t.start(true, 8)).get('t', 0)!.damage).toBeNull()
})

it('a compacted segment that was cut at a batch boundary is damaged, although its indexes are gone', async () => {
  const t = await stoppedLog('unclean')
  t.sim.corrupt(segment(0), (bytes) => bytes.subarray(0, batch([LONG]).length))
  t.deleteAll(/0{20}\.(time)?index/)
  const manager = await t.start()
  expect(await t.salvage(manager)).toEqual([{ from: 1, to: 2 }])
  manager.reportAnomalies()
  expect(manager.get('t', 0)!.damage).toBeNull()
})

it('a log with a gap is neither compacted nor uploaded, which would make the gap look intended', async () => {
  const t = await stoppedLog('clean')
  t.deleteAll(/0{19}2\./)
  const log = (await t.start()).get('t', 0)!
  log.updateHighWatermark(6)
  expect.soft(await log.cleanable()).toBeNull()
  await expect(log.localSegments()[1]!.withFiles(async () => {})).rejects.toThrow('damaged')
})

it.for([/t-0\//, /0{19}4\.log/])('appends stop once %s is deleted under a running broker', async (pattern) => {
  const t = await stoppedLog('clean')
  const manager = await t.start()
  const log = manager.get('t', 0)!
  manager.start()
  log.append(batch(['e']), CLIENT)
  await t.clock.runFor(1500)
  for (const path of t.sim.paths().filter((path) => pattern.test(path))) await t.sim.remove(path)
  log.append(batch(['f']), CLIENT)
  await t.clock.runFor(1000)
  expect(log.append(batch(['g']), CLIENT).errorCode).toBe(ErrorCode.KAFKA_STORAGE_ERROR)
})

it('a segment that compaction has shortened just before a crash is not damaged', async () => {
  const t = await stoppedLog('clean')
  // Unlike Ottla's cleaner, Kafka's can leave a gap at the end of a segment.
  t.sim.truncateAtRest(segment(0), batch([LONG]).length)
  t.deleteAll(/0{20}\.(time)?index|ottla-segments/)
  const manager = await t.start()
  const log = manager.get('t', 0)!
  log.roll()
  log.updateConfig({ ...log.config, segmentBytes: 100 })
  manager.start(() => 7)
  await t.clock.runFor(1001)
  log.updateHighWatermark(6)
  await t.clock.drive(manager.runCleanup())
  t.sim.kill()
  expect(t.sim.peek(segment(0))!.length).toBeLessThan(LONG.length)
  expect((await t.start()).get('t', 0)!.damage).toBeNull()
})

it('the last records before a deletion was noticed count as lost, even if the old files return', async () => {
  const t = await stoppedLog('clean')
  const manager = await t.start()
  const log = manager.get('t', 0)!
  const original = Buffer.from(t.sim.peek(segment(4))!)
  manager.start()
  await t.sim.remove(segment(4))
  log.append(batch(['x'.repeat(100_000)]), CLIENT)
  await t.clock.drive(log.flush())
  await log.failIfUnlinked()
  await t.clock.drive(manager.shutdown(8))
  await replaceWhole(t.sim, segment(4), original)
  expect((await t.start()).get('t', 0)!.damage).toContain('flushed up to offset 7')
})

const INTENDED_REMOVALS: Record<string, (log: PartitionLog, manager: LogManager) => Promise<unknown>> = {
  retention: (log) => log.deleteSegmentsBelow(4),
  'a restart of the log': (log) => log.truncateFullyAndStartAt(100),
  'the recreation of the topic': async (log, manager) => {
    await manager.delete([log])
    await (await manager.create('t', 0, log.topicId!)).truncateFullyAndStartAt(100)
  },
}

it.for(Object.keys(INTENDED_REMOVALS))(
  'segments that %s has removed just before a crash are not missing',
  async (name) => {
    const t = await stoppedLog('unclean', (log, manager) => {
      log.updateHighWatermark(6)
      return INTENDED_REMOVALS[name]!(log, manager)
    })
    expect(t.sim.peek(segment(2))).toBeNull()
    expect((await t.start()).get('t', 0)!.damage).toBeNull()
  },
)

it.for([
  { uploadedEnd: 4, localStartOffset: 4, damage: null },
  { uploadedEnd: 2, localStartOffset: 2, damage: 'the segments from offset 2 to 4 are missing' },
])('a tiered log needs only its segments from offset $uploadedEnd on', async ({ uploadedEnd, ...expected }) => {
  const t = await stoppedLog('clean')
  const start = () => startLogManager(t, { remoteStorage: true })
  const uploader = await start()
  uploader.get('t', 0)!.remote = { endOffset: uploadedEnd, uploadedEnd: () => uploadedEnd } as unknown as RemoteLog
  await t.clock.drive(uploader.shutdown(8))
  t.deleteAll(/0{19}[02]\./)
  const manager = await start()
  manager.reportAnomalies()
  expect(manager.get('t', 0)).toMatchObject(expected)
})

it('a replica that cannot confirm its log start after a crash must be repaired before it leads', async () => {
  const t = await stoppedLog('unclean')
  t.deleteAll(/0{20}\.|leader-epoch/)
  expect((await t.start(false, 8)).get('t', 0)!.damage).toContain('leader-epoch-checkpoint')
})

it('a salvage restores a lost abort marker from the transaction index', async () => {
  const t = await stoppedLog('clean')
  t.sim.corrupt(segment(2), (bytes) => bytes.fill(0xff, bytes.length - 10))
  const manager = await t.start()
  await t.salvage(manager)
  expect(manager.get('t', 0)!.abortedTransactions(0, 6)).toMatchObject(ABORTED)
})

it('a sole replica never serves a batch with a wrong checksum', async () => {
  const t = await stoppedLog('clean')
  t.sim.flipBit(segment(0), 8 * 5000)
  expect(await (await t.start()).get('t', 0)!.read(0, 1e6)).toMatchObject({ errorCode: ErrorCode.CORRUPT_MESSAGE })
})

/** Fails every read that includes position 5000 of the file, until a salvage replaces it. */
function breakSector(disk: Disk, path: string): Disk {
  const open = disk.open.bind(disk)
  disk.open = async (opened, mode) => {
    const file = await open(opened, mode)
    const read = file.read.bind(file)
    file.read = (target, position) => {
      const isBad = opened === path && position <= 5000 && Math.min(position + target.length, file.openedSize) > 5000
      return isBad ? Promise.reject(new DiskError('read', path, 'EIO')) : read(target, position)
    }
    return file
  }
  return disk
}

it.for([
  ['the scrub', 0],
  ['a consumer', 0],
  ['recovery', 4],
] as const)('an unreadable sector that %s finds is damage, not a failed directory', async ([finder, base]) => {
  const t = await stoppedLog('unclean')
  const mount = t.sim.mount.bind(t.sim)
  t.sim.mount = () => breakSector(mount(), segment(base)) as ReturnType<typeof mount>
  const manager = await t.start()
  const log = manager.get('t', 0)!
  if (finder === 'the scrub') await log.scrub(async () => true)
  if (finder === 'a consumer') await log.read(0, 1e6)
  expect([manager.dirs[0]!.online, log.damage]).toEqual([true, expect.stringContaining('EIO')])
  expect((await t.salvage(manager))[0]).toEqual({ from: base, to: base + 1 })
  expect(await readValues(manager.get('t', 0)!)).toEqual(expect.arrayContaining(['b', 'd']))
})

it('restores the leader epochs of records that outlive an interrupted DeleteRecords', async () => {
  const t = await stoppedLog('unclean', async (log) => {
    log.updateHighWatermark(log.endOffset)
    await log.deleteRecordsTo(4)
  })
  // The epochs are written first.
  t.sim.corrupt('/logs/log-start-offset-checkpoint', () => Buffer.from('0\n0\n'))
  const log = (await t.start()).get('t', 0)!
  expect([log.logStartOffset, log.epochForOffset(0), log.damage]).toEqual([0, 0, null])
})
