/** The cleaner of a broker: when it runs, in which order, and what it does with logs that cannot be compacted. */
import { type Logger, randomUuid, silentLogger } from '@ottla/base'
import { BatchBuilder } from '@ottla/protocol'
import { describe, expect, it } from 'vitest'
import { LogDir } from '../directory/log-dir.ts'
import { writeMetaProperties } from '../directory/meta-properties.ts'
import { LogManager } from '../manager/log-manager.ts'
import type { PartitionLog } from '../partition-log.ts'
import {
  config,
  formatLogDirs,
  makeWorld,
  readBatches,
  readValues,
  startLogManager,
  type TestWorld,
} from '../testkit.test-support.ts'
import type { LogConfig } from '../types.ts'
import { type CleanerSettings, DEFAULT_CLEANER_SETTINGS } from './log-cleaner.ts'

const COMPACT = { cleanupCompact: true, cleanupDelete: false, segmentBytes: 10_000, durability: 'os' } as const

interface Stage {
  readonly world: TestWorld
  readonly manager: LogManager
  readonly settings: { current: CleanerSettings }
  /** Warnings and errors: message and topic. */
  readonly complaints: string[]
}

async function stage(overrides: Partial<LogConfig> = {}): Promise<Stage> {
  const complaints: string[] = []
  const logger: Logger = {
    ...silentLogger,
    log: (level, message, fields) => {
      if (level === 'warn' || level === 'error') complaints.push(`${message}: ${String(fields?.['topic'])}`)
    },
  }
  const world = { ...makeWorld(), logger }
  await world.sim.makeDir('/logs')
  const directoryId = randomUuid(world.random)
  await writeMetaProperties(world.sim, '/logs', { version: 1, clusterId: 'c', nodeId: 1, directoryId })
  const dir = await world.clock.drive(LogDir.open({ path: '/logs', world }))
  const settings = { current: DEFAULT_CLEANER_SETTINGS }
  const configFor = (): LogConfig => config({ ...COMPACT, ...overrides })
  const manager = await LogManager.open({ dirs: [dir], configFor, world, cleaner: () => settings.current })
  return { world, manager, settings, complaints }
}

/** Creates a topic with `count` records of ten keys, in finished segments. */
async function filled({ world, manager }: Stage, topic: string, count = 400): Promise<PartitionLog> {
  const log = await world.clock.drive(manager.create(topic, 0, randomUuid(world.random)))
  for (let n = 0; n < count; n++) write(world, log, `key ${n % 10}`, `${n} ${'x'.repeat(100)}`)
  log.roll()
  await world.clock.drive(log.flush())
  log.updateHighWatermark(log.endOffset)
  return log
}

function write(world: TestWorld, log: PartitionLog, key: string, value: string): void {
  const builder = new BatchBuilder()
  builder.append(world.clock.now(), Buffer.from(key), Buffer.from(value))
  expect(log.append(builder.build(), { origin: 'client', leaderEpoch: 0 }).errorCode).toBe(0)
}

const checkpoint = ({ world }: Stage): string | undefined =>
  world.sim.peek('/logs/cleaner-offset-checkpoint')?.toString()

describe('the log cleaner', () => {
  it('compacts logs in the background and checkpoints its progress', async () => {
    const here = await stage()
    const log = await filled(here, 'a')
    here.manager.start()
    await here.world.clock.runFor(14_000)
    expect(checkpoint(here)).toBe('0\n0\n')
    await here.world.clock.runFor(5_000)
    expect((await readValues(log)).map((value) => value?.split(' ')[0])).toEqual(
      Array.from({ length: 10 }, (_, n) => String(390 + n)),
    )
    expect(checkpoint(here)).toBe('0\n1\na 0 400\n')
    // Little is new now.
    write(here.world, log, 'key 1', 'new')
    log.roll()
    await here.world.clock.drive(log.flush())
    log.updateHighWatermark(log.endOffset)
    await here.world.clock.runFor(60_000)
    expect(await readValues(log)).toHaveLength(11)
    await here.world.clock.drive(here.manager.shutdown(1))
  })

  it('does not let a batch with an inflated offset supersede the newer records of its key', async () => {
    const here = await stage()
    const log = await filled(here, 'damaged')
    const path = '/logs/damaged-0/00000000000000000000.log'
    const [, next] = log.localSegments()
    const lastBatch = (await readBatches(log))[next!.baseOffset - 1]!
    const position = here.world.sim.peek(path)!.length - lastBatch.length
    here.world.sim.corrupt(path, (bytes) => bytes.fill(4, position + 6, position + 7))
    here.manager.start()
    await here.world.clock.runFor(60_000)
    expect(log.damage).toMatch(/beyond the end of the segment/)
    expect(log.localSegments()[1]).toMatchObject({ baseOffset: next!.baseOffset, size: next!.size })
  })

  it('reports a damaged log for repair, marks it as uncleanable and compacts the others', async () => {
    const here = await stage()
    const damaged = await filled(here, 'damaged')
    const log = await filled(here, 'sound')
    here.world.sim.flipBit('/logs/damaged-0/00000000000000000000.log', 8 * 100)
    here.manager.start()
    await here.world.clock.runFor(60_000)
    expect(damaged.damage).toMatch(/checksum mismatch/)
    expect(here.complaints).toContain(
      'failed to compact a partition; it will be skipped until the next restart: damaged',
    )
    expect(await readValues(log)).toHaveLength(10)
    expect(checkpoint(here)).toBe('0\n1\nsound 0 400\n')
  })

  it('compacts a log below the dirty ratio once a record exceeds max.compaction.lag.ms', async () => {
    const here = await stage({ minCleanableDirtyRatio: 1, maxCompactionLagMs: 100_000 })
    const log = await filled(here, 'a')
    here.manager.start()
    await here.world.clock.runFor(90_000)
    expect(await readValues(log)).toHaveLength(400)
    await here.world.clock.runFor(30_000)
    expect(await readValues(log)).toHaveLength(10)
  })

  it.for([
    { usage: 0.7, minCleanableDirtyRatio: 0.99, isCompacted: false },
    { usage: 0.85, minCleanableDirtyRatio: 0.99, isCompacted: true },
    { usage: 0.85, minCleanableDirtyRatio: 1, isCompacted: false },
  ])(
    'compacts early while a filling disk still has room for the output: %j',
    async ({ usage, isCompacted, ...rest }) => {
      const here = await stage(rest)
      const { world, manager } = here
      const log = await filled(here, 'a', 0)
      const addSegment = async (keys: number): Promise<void> => {
        for (let key = 0; key < keys; key++) write(world, log, `key ${key}`, 'x'.repeat(100))
        log.roll()
        await world.clock.drive(log.flush())
        log.updateHighWatermark(log.endOffset)
      }
      await addSegment(1000)
      await world.clock.drive(manager.runCleanup())
      await addSegment(200)
      world.sim.capacityBytes = Math.ceil(world.sim.usedBytes / usage)
      manager.start()
      await world.clock.runFor(20_000)
      expect(await readValues(log)).toHaveLength(isCompacted ? 1000 : 1200)
    },
  )

  it.for([
    ['fsync', false],
    ['os', false],
    ['fsync', true],
  ] as const)('frees a disk that active segments have filled (%s, restart: %s)', async ([durability, restarts]) => {
    const overrides = { ...COMPACT, segmentBytes: 2 ** 30, durability }
    const world = makeWorld()
    const { sim, clock } = world
    sim.capacityBytes = 4_000_000
    await formatLogDirs(world)
    let manager = await startLogManager(world, overrides)
    let log = await clock.drive(manager.create('a', 0, randomUuid(world.random)))
    for (let n = 0; log.state === 'online'; n++) {
      write(world, log, `key ${n % 3}`, `${n} ${'x'.repeat(2000)}`)
      await clock.settle()
    }
    const { endOffset } = log
    const latest = (await clock.drive(readValues(log))).slice(-3)
    if (restarts) {
      await clock.drive(manager.shutdown(1))
      manager = await startLogManager(world, overrides)
      log = manager.get('a', 0)!
      write(world, log, 'key', 'x'.repeat(100_000))
    }
    await clock.settle()
    log.updateHighWatermark(endOffset)
    manager.start()
    await clock.runFor(20_000)
    expect([log.state, log.endOffset, await readValues(log)]).toEqual(['online', endOffset, latest])
    write(world, log, 'key', 'new')
    await clock.drive(log.flush())
    sim.powerCut()
    manager = await startLogManager(world, overrides)
    manager.reportAnomalies()
    log = manager.get('a', 0)!
    expect([log.damage, manager.losses.all(), await readValues(log)]).toEqual([null, [], [...latest, 'new']])
  })

  it('leaves producers some space if its output does not fit', async () => {
    const here = await stage({ segmentBytes: 2 ** 30 })
    const { world, manager, settings } = here
    settings.current = { ...settings.current, bufferBytes: 10_000 }
    world.sim.capacityBytes = 4_000_000
    const log = await filled(here, 'a', 0)
    for (let n = 0; n < 1700; n++) {
      write(world, log, `key ${n}`, 'x'.repeat(2000))
      await world.clock.settle()
    }
    log.updateHighWatermark(log.endOffset)
    world.sim.faults.add({ operation: 'write', path: /\.cleaned$/, delayMs: 10, times: Infinity })
    manager.start()
    await world.clock.runFor(14_900)
    let maxUsedBytes = 0
    for (let step = 0; step < 600; step++) {
      await world.clock.runFor(5)
      maxUsedBytes = Math.max(maxUsedBytes, world.sim.usedBytes)
    }
    expect(here.complaints).toEqual(['insufficient disk space to compact a partition; retrying later: a'])
    // Appends fail below 1% of free space.
    expect(maxUsedBytes).toBeGreaterThan(3_900_000)
    expect(maxUsedBytes).toBeLessThanOrEqual(3_920_000)
  })

  it('closes the active segment after max.compaction.lag.ms, also if nothing more is written', async () => {
    const here = await stage({ maxCompactionLagMs: 100_000 })
    const log = await filled(here, 'a', 0)
    for (const value of ['old', 'new']) write(here.world, log, 'key', value)
    await here.world.clock.drive(log.flush())
    log.updateHighWatermark(log.endOffset)
    here.manager.start()
    await here.world.clock.runFor(100_000 + 300_000 + 15_000)
    expect(await readValues(log)).toEqual(['new'])
  })

  it('keeps a committed value until the record that replaces it is committed', async () => {
    const here = await stage({ minCleanableDirtyRatio: 0 })
    const log = await filled(here, 'a', 0)
    for (const value of ['old', 'new']) {
      write(here.world, log, 'key', value)
      log.roll()
    }
    await here.world.clock.drive(log.flush())
    log.updateHighWatermark(1)
    here.manager.start()
    await here.world.clock.runFor(60_000)
    expect(await readValues(log)).toContain('old')
    log.updateHighWatermark(2)
    await here.world.clock.runFor(60_000)
    expect(await readValues(log)).toEqual(['new'])
  })

  it('does not compact records that are younger than min.compaction.lag.ms', async () => {
    const here = await stage({ minCompactionLagMs: 100_000 })
    const log = await filled(here, 'a')
    here.manager.start()
    await here.world.clock.runFor(90_000)
    expect(await readValues(log)).toHaveLength(400)
    await here.world.clock.runFor(30_000)
    expect(await readValues(log)).toHaveLength(10)
  })

  it('honours log.cleaner.io.max.bytes.per.second, including changes, and stops promptly', async () => {
    const here = await stage()
    here.settings.current = { ...DEFAULT_CLEANER_SETTINGS, bufferBytes: 1000, maxBytesPerSecond: 1000 }
    const log = await filled(here, 'a')
    here.manager.start()
    // Keys are read first, and then all records again.
    await here.world.clock.runFor(15_000 + log.sizeInBytes)
    expect(await readValues(log)).toHaveLength(400)
    here.settings.current = DEFAULT_CLEANER_SETTINGS
    await here.world.clock.runFor(5_000)
    expect(await readValues(log)).toHaveLength(10)
    here.settings.current = { ...DEFAULT_CLEANER_SETTINGS, maxBytesPerSecond: 1 }
    await filled(here, 'b')
    await here.world.clock.runFor(20_000)
    await here.world.clock.drive(here.manager.shutdown(1))
    expect(here.world.sim.paths().filter((path) => path.endsWith('.cleaned'))).toEqual([])
  })

  it('a truncation ends a compaction, and records with the same offsets are compacted later', async () => {
    const here = await stage()
    const { clock, sim } = here.world
    const log = await filled(here, 'a')
    here.manager.start()
    await clock.runFor(20_000)
    expect(checkpoint(here)).toBe('0\n1\na 0 400\n')
    await clock.drive(log.truncateTo(395))
    expect(checkpoint(here)).toBe('0\n1\na 0 395\n')
    for (let n = 395; n < 900; n++) write(here.world, log, `key ${n % 10}`, `${n} again ${'x'.repeat(100)}`)
    log.roll()
    await clock.drive(log.flush())
    log.updateHighWatermark(log.endOffset)
    sim.latency = () => 5
    while (!sim.paths().some((path) => path.endsWith('.cleaned'))) await clock.runFor(10)
    await clock.drive(log.truncateTo(805))
    log.roll()
    await clock.runFor(60_000)
    const values = (await clock.drive(readValues(log))).map((value) => value?.split(' ')[0])
    expect(new Set(values)).toEqual(new Set(Array.from({ length: 10 }, (_, n) => String(795 + n))))
    expect(log.state).toBe('online')
  })

  it('retention and compaction work on the same log', async () => {
    const here = await stage({ cleanupDelete: true, retentionMs: -1, retentionBytes: 20_000, segmentBytes: 3000 })
    const { clock, sim } = here.world
    sim.latency = () => 1
    here.settings.current = { ...DEFAULT_CLEANER_SETTINGS, backoffMs: 1 }
    const log = await filled(here, 'a', 10)
    here.manager.start()
    for (let n = 10; n < 2000; n++) {
      // Half of the keys never come back.
      write(here.world, log, n % 2 === 0 ? `key ${n % 10}` : `key ${n}`, `${n} ${'x'.repeat(100)}`)
      log.updateHighWatermark(log.storedOffset)
      if (n % 10 === 0) await clock.runFor(here.world.random.below(40))
      if (n % 15 === 0) await clock.drive(log.deleteOldSegments())
    }
    await clock.drive(log.flush())
    const values = (await clock.drive(readValues(log))).map((value) => Number(value?.split(' ')[0]))
    expect(log.state).toBe('online')
    expect(here.complaints).toEqual([])
    expect(log.sizeInBytes).toBeLessThan(30_000)
    const expected = Array.from({ length: 2000 }, (_, n) => n).filter(
      (n) => n >= values[0]! && (n % 2 === 1 || n >= 1990),
    )
    expect(values).toEqual(expect.arrayContaining(expected))
  })

  it('reads continue while their segment is replaced', async () => {
    const here = await stage()
    here.world.sim.latency = () => 1
    const log = await filled(here, 'a', 2000)
    here.manager.start()
    let last = ''
    for (let n = 0; n < 200; n++) {
      const result = await here.world.clock.drive(Promise.resolve(log.read(n * 10, 500)))
      expect(result.errorCode).toBe(0)
      expect(result.sizeInBytes).toBeGreaterThan(0)
      last = `${result.baseOffset}`
      await here.world.clock.runFor(100)
    }
    expect(last).toBe('1990')
    expect(checkpoint(here)).toBe('0\n1\na 0 2000\n')
  })
})
