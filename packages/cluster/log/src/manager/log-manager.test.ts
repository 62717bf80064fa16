/** A broker's log directories: start, stop, create, delete, checkpoints, failures. */
import { randomUuid } from '@ottla/base'
import { mountCaseInsensitive, SimDisk, Trace } from '@ottla/io-sim'
import { ErrorCode, setLeaderEpoch } from '@ottla/protocol'
import { describe, expect, it, vi } from 'vitest'
import { LogDir } from '../directory/log-dir.ts'
import { readMetaProperties } from '../directory/meta-properties.ts'
import {
  batch,
  CLIENT,
  config,
  formatLogDirs,
  makeWorld,
  readValues,
  startLogManager,
  type TestWorld,
  worldOn,
} from '../testkit.test-support.ts'
import { LogManager } from './log-manager.ts'

const text = (world: TestWorld, name: string): string | undefined => world.sim.peek(`/logs/${name}`)?.toString()

describe('log manager', () => {
  it('does not write to an idle log when its config changes', async () => {
    const world = makeWorld()
    await formatLogDirs(world)
    const manager = await startLogManager(world)
    const log = await world.clock.drive(manager.create('orders', 0, randomUuid(world.random)))
    log.assignLeaderEpoch(7)
    await world.clock.settle()
    const before = text(world, 'orders-0/leader-epoch-checkpoint')
    await world.clock.drive(manager.updateConfig('orders'))
    await world.clock.settle()
    expect(text(world, 'orders-0/leader-epoch-checkpoint')).toBe(before)
  })

  it('closes a bounded number of logs at a time', async () => {
    const world = makeWorld()
    await formatLogDirs(world)
    const manager = await startLogManager(world)
    const topicId = randomUuid(world.random)
    let closing = 0
    let peak = 0
    for (let partition = 0; partition < 200; partition++) {
      const log = await world.clock.drive(manager.create('orders', partition, topicId))
      const close = log.close.bind(log)
      log.close = () => {
        peak = Math.max(peak, ++closing)
        return close().finally(() => closing--)
      }
    }
    await world.clock.drive(manager.shutdown(1))
    expect(peak).toBeLessThan(100)
    expect(text(world, '.kafka_cleanshutdown')).toBeDefined()
  })

  it('a clean stop writes checkpoints and the marker; the next start removes the marker and scans no segment', async () => {
    const world = makeWorld()
    await formatLogDirs(world)
    const manager = await startLogManager(world)
    const id = randomUuid(world.random)
    const log = await world.clock.drive(manager.create('orders', 3, id))
    log.append(batch(['a', 'b']), CLIENT)
    await world.clock.settle()
    log.updateHighWatermark(2)
    await world.clock.drive(manager.shutdown(17))
    expect(text(world, '.kafka_cleanshutdown')).toBe('{"version":0,"brokerEpoch":17}')
    expect(text(world, 'recovery-point-offset-checkpoint')).toBe('0\n1\norders 3 2\n')
    expect(text(world, 'replication-offset-checkpoint')).toBe('0\n1\norders 3 2\n')
    expect(text(world, 'log-start-offset-checkpoint')).toBe('0\n0\n')
    expect(text(world, 'orders-3/partition.metadata')).toBe(`version: 0\ntopic_id: ${id}`)
    world.sim.powerCut()
    const again = await startLogManager(world)
    expect(text(world, '.kafka_cleanshutdown')).toBeUndefined()
    expect(again.dirs[0]!.cleanShutdown).toEqual({ brokerEpoch: 17 })
    const found = again.get('orders', 3)!
    expect([found.topicId, found.endOffset, found.highWatermark]).toEqual([id, 2, 2])
    expect(await readValues(found)).toEqual(['a', 'b'])
  })

  it('on a case-insensitive disk, refuses a log that collides with one being created or not yet opened', async () => {
    const world = makeWorld()
    await formatLogDirs(world)
    const open = async (): Promise<LogManager> => {
      const mounted = { ...world, disk: mountCaseInsensitive(world.sim) }
      const dirs = [await LogDir.open({ path: '/logs', world: mounted })]
      return await LogManager.open({ dirs, configFor: () => config(), world: mounted, mayOpenLater: () => true })
    }
    let manager = await world.clock.drive(open())
    const create = (topic: string) => manager.create(topic, 0, randomUuid(world.random))
    const results = await world.clock.drive(Promise.allSettled([create('orders'), create('ORDERS')]))
    expect(results).toMatchObject([{ status: 'fulfilled' }, { reason: { code: 'EEXIST' } }])
    await world.clock.drive(manager.shutdown(1))

    manager = await world.clock.drive(open())
    expect(manager.isUnopened('orders', 0)).toBe(true)
    await expect(world.clock.drive(create('ORDERS'))).rejects.toThrow('ORDERS-0 collides with orders-0')
    expect(manager.dirs[0]!.online).toBe(true)
  })

  it('an epoch without records does not claim the older records that the replica copies later', async () => {
    const world = makeWorld()
    await formatLogDirs(world)
    const log = await world.clock.drive((await startLogManager(world)).create('orders', 0, randomUuid(world.random)))
    log.assignLeaderEpoch(5)
    const copied = batch(['a'])
    setLeaderEpoch(copied, 0, 2)
    expect(log.append(copied, { origin: 'replication', leaderEpoch: 6 }).errorCode).toBe(ErrorCode.NONE)
    expect([log.epochForOffset(0), log.latestEpoch]).toEqual([2, 2])
  })

  it('a log that lacks flushed records is rejected at every startup', async () => {
    const world = makeWorld()
    await formatLogDirs(world)
    const manager = await startLogManager(world)
    const log = await world.clock.drive(manager.create('orders', 0, randomUuid(world.random)))
    log.append(batch(['a']), CLIENT)
    log.append(batch(['b']), CLIENT)
    await world.clock.drive(manager.shutdown(1))
    world.sim.deleteAtRest('/logs/.kafka_cleanshutdown')
    world.sim.corrupt('/logs/orders-0/00000000000000000000.log', (bytes) => bytes.subarray(0, bytes.length / 2))
    for (let n = 0; n < 3; n++) {
      const next = await startLogManager(world)
      expect(next.get('orders', 0)!.state).toBe('corrupt')
      await world.clock.drive(next.shutdown(1))
      world.sim.deleteAtRest('/logs/.kafka_cleanshutdown')
    }
  })

  it('a new partition and its acknowledged records survive a power cut', async () => {
    const world = makeWorld()
    await formatLogDirs(world)
    const manager = await startLogManager(world)
    for (let i = 0; i < 20; i++) {
      const log = await world.clock.drive(manager.create('t', i, randomUuid(world.random)))
      log.append(batch([`v${i}`]), CLIENT)
      await world.clock.drive(log.flush())
    }
    world.sim.powerCut({ names: 'none', writes: 'none' })
    const again = await startLogManager(world)
    expect(again.dirs[0]!.cleanShutdown).toBeNull()
    for (let i = 0; i < 20; i++) expect(await readValues(again.get('t', i)!)).toEqual([`v${i}`])
  })

  it('an acknowledged DeleteRecords survives a kill', async () => {
    const world = makeWorld()
    await formatLogDirs(world)
    const manager = await startLogManager(world)
    const log = await world.clock.drive(manager.create('t', 0, randomUuid(world.random)))
    log.append(batch(['a', 'b', 'c']), CLIENT)
    await world.clock.settle()
    log.updateHighWatermark(3)
    expect(await world.clock.drive(log.deleteRecordsTo(2))).toBe(ErrorCode.NONE)
    world.sim.powerCut({ names: 'none', writes: 'none' })
    expect((await startLogManager(world)).get('t', 0)!.logStartOffset).toBe(2)
  })

  it('an acknowledged DeleteRecords survives a power cut while old segments are being removed', async () => {
    // Each disk call takes 1 ms. Cut the power after each call. Afterwards another partition causes a write of the log
    // starts.
    for (let calls = 0; calls < 30; calls++) {
      const world = makeWorld()
      await formatLogDirs(world)
      const manager = await startLogManager(world, { segmentBytes: batch(['a']).length })
      const log = await world.clock.drive(manager.create('t', 0, randomUuid(world.random)))
      const other = await world.clock.drive(manager.create('t', 1, randomUuid(world.random)))
      for (const value of ['a', 'b', 'c', 'd']) log.append(batch([value]), CLIENT)
      for (const value of ['a', 'b']) other.append(batch([value]), CLIENT)
      await world.clock.settle()
      log.updateHighWatermark(4)
      other.updateHighWatermark(2)
      expect(await world.clock.drive(log.deleteRecordsTo(2))).toBe(ErrorCode.NONE)
      world.sim.latency = () => 1
      log.deleteOldSegments().catch(() => {})
      await world.clock.runFor(calls)
      expect(await world.clock.drive(other.deleteRecordsTo(1))).toBe(ErrorCode.NONE)
      world.sim.powerCut({ names: 'none', writes: 'none' })
      const again = (await startLogManager(world)).get('t', 0)!
      expect(again.logStartOffset, `after ${calls} calls`).toBe(2)
    }
  })

  it('a power cut while segments are removed leaves no gap, also on a full disk', async () => {
    const size = batch(['v0']).length
    for (let seed = 0; seed < 120; seed++) {
      const world = makeWorld(seed)
      await formatLogDirs(world)
      const manager = await startLogManager(world, { segmentBytes: size, retentionBytes: size })
      const log = await world.clock.drive(manager.create('t', 0, randomUuid(world.random)))
      for (let n = 0; n < 8; n++) log.append(batch([`v${n}`]), CLIENT)
      await world.clock.settle()
      log.updateHighWatermark(8)
      if (seed % 2 === 0) world.sim.capacityBytes = world.sim.usedBytes
      world.sim.latency = () => 1
      log.deleteOldSegments().catch(() => {})
      await world.clock.runFor(seed)
      world.sim.powerCut({ names: 'any', writes: 'none' })
      world.sim.capacityBytes = Infinity
      const again = (await startLogManager(world)).get('t', 0)!
      const left = Array.from({ length: 8 - again.logStartOffset }, (_, n) => `v${again.logStartOffset + n}`)
      expect(await world.clock.drive(readValues(again)), `seed ${seed}`).toEqual(left)
    }
  })

  it('a power cut during a full truncation leaves part of the old log or the new one, without corruption', async () => {
    for (let seed = 0; seed < 80; seed++) {
      const world = makeWorld(seed)
      await formatLogDirs(world)
      const first = await startLogManager(world, { segmentBytes: batch(['v0']).length })
      const log = await world.clock.drive(first.create('t', 0, randomUuid(world.random)))
      for (let n = 0; n < 2; n++) log.append(batch([`v${n}`]), CLIENT)
      await world.clock.drive(first.shutdown(1))
      const second = await startLogManager(world)
      world.sim.latency = () => 1
      second
        .get('t', 0)!
        .truncateFullyAndStartAt(100)
        .catch(() => {})
      await world.clock.runFor(seed / 2)
      world.sim.powerCut({ names: 'any', writes: 'none' })
      const found = (await startLogManager(world)).get('t', 0)
      if (found === null) {
        // Between the old segments and the new one, the log counts as missing. Nothing is kept aside.
        expect(world.sim.paths().filter((path) => path.includes('/t-0'))).toEqual([])
        continue
      }
      const { state, logStartOffset, endOffset } = found
      expect([state, logStartOffset === 100], `seed ${seed}`).toEqual(['online', endOffset === 100])
    }
  })

  it('a deleted partition is renamed at once, removed later, and never comes back', async () => {
    const world = makeWorld()
    await formatLogDirs(world)
    const manager = await startLogManager(world, { fileDeleteDelayMs: 500 })
    const log = await world.clock.drive(manager.create('t', 0, randomUuid(world.random)))
    log.append(batch(['a', 'b']), CLIENT)
    await world.clock.settle()
    const deleted = manager.delete([{ topic: 't', partition: 0 }])
    await world.clock.settle()
    await deleted
    expect(manager.get('t', 0)).toBeNull()
    const names = (await world.sim.list('/logs')).map((entry) => entry.name)
    expect(names.filter((name) => /^t-0\.[0-9a-f]{32}-delete$/.test(name))).toHaveLength(1)
    const again = await world.clock.drive(manager.create('t', 0, randomUuid(world.random)))
    expect(again.endOffset).toBe(0)
    world.sim.powerCut({ names: 'none', writes: 'none' })
    const restarted = await startLogManager(world)
    expect([...restarted.logs()].map((found) => [found.topic, found.endOffset, found.state])).toEqual([
      ['t', 0, 'online'],
    ])
    await world.clock.runFor(501)
    expect((await world.sim.list('/logs')).some((entry) => entry.name.endsWith('-delete'))).toBe(false)
  })

  it('does not flood the I/O threads when many logs are deleted', async () => {
    const world = makeWorld()
    await formatLogDirs(world)
    const manager = await startLogManager(world, { fileDeleteDelayMs: 500 }, { world })
    const topicId = randomUuid(world.random)
    const creations = Array.from({ length: 40 }, (_, index) => manager.create('t', index, topicId))
    const logs = await world.clock.drive(Promise.all(creations))
    const slowDisk = Promise.withResolvers<void>()
    const markerRemoval = vi.fn(() => slowDisk.promise)
    for (const log of logs) vi.spyOn(log, 'onRenamed').mockImplementation(markerRemoval)
    const dirRemoval = vi.spyOn(world.disk, 'removeDir').mockReturnValue(slowDisk.promise)
    const deleted = manager.delete(logs)
    await world.clock.runFor(5000)
    for (const removal of [markerRemoval, dirRemoval]) expect.soft(removal.mock.calls.length).toBeLessThan(16)
    slowDisk.resolve()
    await world.clock.drive(deleted)
    await world.clock.runFor(5000)
    for (const removal of [markerRemoval, dirRemoval]) expect(removal).toHaveBeenCalledTimes(40)
  })

  it('writes checkpoints and applies retention as time passes', async () => {
    const world = makeWorld()
    await formatLogDirs(world)
    const manager = await startLogManager(world, { retentionMs: 60_000, segmentMs: 1000 })
    manager.start()
    const log = await world.clock.drive(manager.create('t', 0, randomUuid(world.random)))
    log.append(batch(['a'], {}, world.clock.now()), CLIENT)
    await world.clock.settle()
    log.updateHighWatermark(1)
    await world.clock.runFor(5_100)
    expect(text(world, 'replication-offset-checkpoint')).toBe('0\n1\nt 0 1\n')
    expect(text(world, 'recovery-point-offset-checkpoint')).toBe('0\n1\nt 0 1\n')
    await world.clock.runFor(300_000)
    expect(log.logStartOffset).toBe(1)
    await world.clock.drive(manager.shutdown(1))
    expect(world.clock.pendingTimers).toBe(0)
  })

  it('a second process is refused, and a directory that is not formatted', async () => {
    const world = makeWorld()
    await formatLogDirs(world)
    await startLogManager(world)
    await expect(world.clock.drive(LogDir.open({ path: '/logs', world }))).rejects.toMatchObject({ code: 'ELOCKED' })
    await world.sim.makeDir('/empty')
    await expect(world.clock.drive(LogDir.open({ path: '/empty', world }))).rejects.toThrow('not formatted')
  })

  it('a directory that fails takes only its own logs offline', async () => {
    const world = makeWorld()
    const paths = ['/logs', '/more']
    await formatLogDirs(world, paths)
    const failed: string[] = []
    const manager = await startLogManager(world, {}, { paths, onDirFailure: (dir) => failed.push(dir.path) })
    for (let i = 0; i < 4; i++) await world.clock.drive(manager.create('t', i, randomUuid(world.random)))
    world.sim.faults.add({ operation: 'sync', path: /^\/more\/.*\.wal$/, code: 'EIO' })
    const on = (path: string) => [...manager.logs()].filter((log) => log.dir.startsWith(path))
    expect([on('/logs').length, on('/more').length]).toEqual([2, 2])
    for (const log of manager.logs()) log.append(batch(['a']), CLIENT)
    await world.clock.settle()
    expect(failed).toEqual(['/more'])
    expect(on('/more').map((log) => log.state)).toEqual(['failed', 'failed'])
    expect(on('/logs').map((log) => log.storedOffset)).toEqual([1, 1])
    await world.clock.drive(manager.create('u', 0, randomUuid(world.random)))
    expect(manager.get('u', 0)!.dir).toBe('/logs/u-0')
    await world.clock.drive(manager.shutdown(1))
    expect(world.sim.peek('/logs/.kafka_cleanshutdown')).not.toBeNull()
    expect(world.sim.peek('/more/.kafka_cleanshutdown')).toBeNull()
  })

  it('a full disk takes nothing offline, and DeleteRecords returns an error if it cannot free space', async () => {
    const world = makeWorld()
    await formatLogDirs(world)
    const manager = await startLogManager(world)
    const log = await world.clock.drive(manager.create('t', 0, randomUuid(world.random)))
    log.append(batch(['a', 'b']), CLIENT)
    await world.clock.settle()
    log.updateHighWatermark(2)
    world.sim.capacityBytes = world.sim.usedBytes
    log.append(batch(['c']), CLIENT)
    await world.clock.settle()
    expect([log.state, log.endOffset, manager.dirs[0]!.online]).toEqual(['full', 2, true])
    const response = log.deleteRecordsTo(1)
    await world.clock.settle()
    expect(await response).toBe(ErrorCode.KAFKA_STORAGE_ERROR)
    // The start has moved only in memory, so a repeated request must not succeed either.
    expect(await world.clock.drive(log.deleteRecordsTo(1))).toBe(ErrorCode.KAFKA_STORAGE_ERROR)
    expect(await readValues(log)).toEqual(['a', 'b'])
    world.sim.capacityBytes = Infinity
    await world.clock.runFor(1000)
    expect(await world.clock.drive(log.deleteRecordsTo(1))).toBe(ErrorCode.NONE)
    expect(world.sim.peek('/logs/log-start-offset-checkpoint')?.toString()).toContain('t 0 1\n')
    expect(log.append(batch(['c']), CLIENT).errorCode).toBe(0)
    await world.clock.drive(manager.shutdown(1))
    expect(world.sim.peek('/logs/.kafka_cleanshutdown')).not.toBeNull()
  })

  it('deleting many partitions costs as many syncs of their directory as deleting one', async () => {
    const syncsOf = async (partitions: number): Promise<number> => {
      const { clock, random } = makeWorld()
      const trace = new Trace({ keepLines: 100_000 })
      const world = worldOn(new SimDisk({ clock, random, trace }), clock, random)
      await formatLogDirs(world)
      const manager = await startLogManager(world)
      for (let i = 0; i < partitions; i++) await clock.drive(manager.create('t', i, randomUuid(random)))
      const before = trace.lines().length
      await clock.drive(
        manager.delete(Array.from({ length: partitions }, (_, partition) => ({ topic: 't', partition }))),
      )
      expect([...manager.logs()]).toEqual([])
      return trace
        .lines()
        .slice(before)
        .filter((line) => line.includes('syncDir')).length
    }
    expect(await syncsOf(1)).toBeGreaterThan(0)
    expect(await syncsOf(20)).toBe(await syncsOf(1))
  })

  it('lists new partitions in the checkpoint before they are used', async () => {
    const world = makeWorld()
    await formatLogDirs(world)
    const manager = await startLogManager(world)
    const topicId = randomUuid(world.random)
    await world.clock.drive(Promise.all([0, 1, 2].map((partition) => manager.create('t', partition, topicId))))
    world.sim.powerCut({ writes: 'none', names: 'none' })
    expect(text(world, 'recovery-point-offset-checkpoint')).toBe('0\n3\nt 0 0\nt 1 0\nt 2 0\n')
  })

  it('shares one checkpoint write among all callers that wait for it', async () => {
    const world = makeWorld()
    await formatLogDirs(world)
    const dir = (await startLogManager(world)).dirs[0]!
    const listed: number[] = []
    const write = (offset: number) =>
      dir.writeCheckpoint('recovery-point-offset-checkpoint', () => {
        listed.push(offset)
        return [{ topic: 't', partition: 0, offset }]
      })
    world.sim.latency = () => 10
    const first = write(1)
    await world.clock.runFor(1)
    await world.clock.drive(Promise.all([first, write(2), write(3), write(4)]))
    expect([listed, text(world, 'recovery-point-offset-checkpoint')]).toEqual([[1, 4], '0\n1\nt 0 4\n'])
  })

  it('a deletion closes its logs concurrently, and then writes the checkpoints concurrently', async () => {
    const world = makeWorld()
    await formatLogDirs(world)
    const manager = await startLogManager(world)
    const topicId = randomUuid(world.random)
    const logs = await world.clock.drive(Promise.all([0, 1].map((index) => manager.create('t', index, topicId))))
    const [writtenBack, checkpointed] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
    vi.spyOn(logs[0]!, 'writeBack').mockReturnValue(writtenBack.promise)
    const writeCheckpoint = vi.spyOn(manager.dirs[0]!, 'writeCheckpoint').mockReturnValue(checkpointed.promise)
    const deleted = manager.delete(logs)
    await world.clock.settle()
    expect.soft(logs[1]!.state).toBe('closed')
    writtenBack.resolve()
    await world.clock.settle()
    expect.soft(writeCheckpoint).toHaveBeenCalledTimes(4)
    checkpointed.resolve()
    await world.clock.drive(deleted)
  })

  it('a partition that cannot be renamed does not stop the others from being deleted', async () => {
    const world = makeWorld()
    await formatLogDirs(world)
    const manager = await startLogManager(world, { fileDeleteDelayMs: 500 })
    for (let i = 0; i < 3; i++) await world.clock.drive(manager.create('t', i, randomUuid(world.random)))
    world.sim.faults.add({ operation: 'rename', path: '/logs/t-1', code: 'EIO' })
    const deleted = manager.delete([0, 1, 2].map((partition) => ({ topic: 't', partition })))
    const failed = expect(deleted).rejects.toThrow('EIO')
    await world.clock.settle()
    await failed
    const left = (await world.sim.list('/logs')).filter((entry) => entry.isDirectory).map((entry) => entry.name)
    expect(left.map((name) => name.replace(/[0-9a-f]{32}/, 'unique')).toSorted()).toEqual([
      't-0.unique-delete',
      't-1',
      't-2.unique-delete',
    ])
  })

  it('deleting makes room on a full disk', async () => {
    const world = makeWorld()
    await formatLogDirs(world)
    const manager = await startLogManager(world, { fileDeleteDelayMs: 500 })
    const log = await world.clock.drive(manager.create('t', 0, randomUuid(world.random)))
    log.append(batch(['a', 'b']), CLIENT)
    await world.clock.settle()
    const used = world.sim.usedBytes
    world.sim.capacityBytes = used
    await world.clock.drive(manager.delete([{ topic: 't', partition: 0 }]))
    await world.clock.runFor(501)
    expect(world.sim.usedBytes).toBeLessThan(used)
    expect((await world.sim.list('/logs')).filter((entry) => entry.isDirectory)).toMatchObject([{ name: 'ottla.wal' }])
  })

  it('a damaged checkpoint only slows down startup', async () => {
    const world = makeWorld()
    await formatLogDirs(world)
    const manager = await startLogManager(world)
    const log = await world.clock.drive(manager.create('t', 0, randomUuid(world.random)))
    log.append(batch(['a']), CLIENT)
    await world.clock.drive(manager.shutdown(1))
    for (const name of ['recovery-point-offset-checkpoint', 'replication-offset-checkpoint']) {
      world.sim.corrupt(`/logs/${name}`, () => Buffer.from('0\n9\nt 0 1\n'))
    }
    world.sim.deleteAtRest('/logs/.kafka_cleanshutdown')
    expect(await readValues((await startLogManager(world)).get('t', 0)!)).toEqual(['a'])
  })

  it('reads meta.properties as Java writes them', async () => {
    const world = makeWorld()
    await formatLogDirs(world)
    const java =
      '#\n#Sat Nov 21 02:30:34 UTC 2026\nnode.id=1\ndirectory.id=3SR2h-XBQK-0WLdOxc0DQA\nversion=1\ncluster.id = a\\:b\n'
    world.sim.corrupt('/logs/meta.properties', () => Buffer.from(java))
    expect(await readMetaProperties(world.sim, '/logs')).toEqual({
      version: 1,
      clusterId: 'a:b',
      nodeId: 1,
      directoryId: '3SR2h-XBQK-0WLdOxc0DQA',
    })
  })
})

describe('unexpected files at startup', () => {
  async function stoppedWith(topics: readonly string[], paths = ['/logs']): Promise<TestWorld> {
    const world = makeWorld()
    await formatLogDirs(world, paths)
    const manager = await startLogManager(world, {}, { paths })
    for (const topic of topics) {
      const log = await world.clock.drive(manager.create(topic, 0, randomUuid(world.random)))
      log.append(batch([`of ${topic}`]), CLIENT)
    }
    await world.clock.drive(manager.shutdown(1))
    return world
  }

  it('logs that are not in the metadata are set aside with all their files and kept', async () => {
    const world = await stoppedWith(['kept', 'nobodys'])
    const manager = await startLogManager(world)
    await world.clock.drive(manager.renameStrayLogs((log) => log.topic === 'kept'))
    expect([...manager.logs()].map(({ topic }) => topic)).toEqual(['kept'])
    expect(text(world, 'recovery-point-offset-checkpoint')).toBe('0\n1\nkept 0 1\n')
    manager.start()
    await world.clock.runFor(600_000)
    await world.clock.drive(manager.shutdown(2))
    const again = await startLogManager(world)
    expect([...again.logs()].map(({ topic }) => topic)).toEqual(['kept'])
    const stray = world.sim.paths().filter((path) => /^\/logs\/nobodys-0\.[0-9a-f]{32}-stray\/.*\.log$/.test(path))
    expect(stray.map((path) => world.sim.peek(path)!.includes('of nobodys'))).toEqual([true])
  })

  it('a partition in two directories is refused', async () => {
    const paths = ['/logs', '/more']
    const world = await stoppedWith(['a', 'b'], paths)
    const [first, second] = paths.map(
      (dir) => world.sim.paths().filter((path) => path.startsWith(`${dir}/b-0/`)).length,
    )
    const [from, to] = first! > second! ? ['/logs', '/more'] : ['/more', '/logs']
    await world.sim.makeDir(`${to}/b-0`)
    for (const path of world.sim.paths().filter((name) => name.startsWith(`${from}/b-0/`))) {
      const file = await world.sim.open(path.replace(from, to), 'create')
      await file.write([world.sim.peek(path)!], 0)
      await file.close()
    }
    await expect(startLogManager(world, {}, { paths })).rejects.toThrow('b-0 is in /logs and in /more')
  })

  it("the offset of Apache Kafka's cleaner is removed with the partition", async () => {
    const world = await stoppedWith(['a-b', 'c', 'd'])
    const file = await world.sim.open('/logs/cleaner-offset-checkpoint', 'replace')
    await file.write([Buffer.from('0\n3\na-b 0 7\nc 0 8\nd 0 9\n')], 0)
    await file.close()
    const manager = await startLogManager(world)
    const gone = ['a-b', 'd'].map(async (topic) => await manager.delete([{ topic, partition: 0 }]))
    await world.clock.drive(Promise.all(gone))
    expect(text(world, 'cleaner-offset-checkpoint')).toBe('0\n1\nc 0 8\n')
  })
})
