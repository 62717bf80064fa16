/** Random concurrent operations on several partitions, while the disk fills up or single operations fail. */
import { DiskError, randomUuid, sleep } from '@ottla/base'
import { ErrorCode } from '@ottla/protocol'
import { expect, it } from 'vitest'
import type { LogManager } from '../manager/log-manager.ts'
import type { PartitionLog } from '../partition-log.ts'
import {
  batch,
  formatLogDirs,
  makeWorld,
  readValues,
  startLogManager,
  type TestWorld,
} from '../testkit.test-support.ts'

const CONFIG = { segmentBytes: 6000, retentionMs: -1 }
const OPTIONS = {
  paths: ['/a', '/b'],
  tailBytes: 6000,
  walLimits: { writeBackBytes: 1200, fileBytes: 3000, checkpointIntervalMs: 2000 },
}
const ALLOCATING = ['open', 'makeDir', 'rename', 'write'] as const

const LIGHT_LOAD = { largeShare: 0.1, directWriteBytes: 1500, maxPauseMs: 20, maxFlushMs: 3, steps: 40 }
/** Appends outpace the flushes, so writes are pipelined and the other operations overlap. */
const HEAVY_LOAD = { largeShare: 0.7, directWriteBytes: 700, maxPauseMs: 4, maxFlushMs: 10, steps: 70 }
type Load = typeof LIGHT_LOAD

/** Operates on one partition, and remembers what it must contain. */
class Client {
  readonly log: PartitionLog
  readonly #world: TestWorld
  readonly #manager: LogManager
  readonly #load: Load
  readonly #values: string[] = []
  #durableOffset = 0
  #leaderEpoch = 0
  #sequence = 0
  isDeleted = false

  constructor(world: TestWorld, manager: LogManager, log: PartitionLog, load: Load) {
    this.#load = load
    this.#world = world
    this.#manager = manager
    this.log = log
  }

  async run(steps: number): Promise<void> {
    const { random, clock } = this.#world
    for (let step = 0; step < steps && this.log.state !== 'failed' && !this.isDeleted; step++) {
      await this.#step().catch((error: Error) => {
        if (!(error instanceof DiskError)) throw error
      })
      await sleep(clock, random.below(random.chance(0.05) ? 1500 : this.#load.maxPauseMs))
      this.#durableOffset = this.log.updateHighWatermark(this.log.recoveryPoint)
    }
  }

  append(): number {
    const { random } = this.#world
    const value = `${this.#sequence++}`.padEnd(random.chance(this.#load.largeShare) ? 800 : random.below(200), '.')
    const result = this.log.append(batch([value]), { origin: 'client', leaderEpoch: this.#leaderEpoch })
    if (result.errorCode === ErrorCode.NONE) this.#values[result.baseOffset] = value
    return result.errorCode
  }

  async verify(manager: LogManager): Promise<void> {
    const log = manager.get('t', this.log.partition)!
    log.reportAnomalies(log.config)
    expect(log.damage).toBeNull()
    expect(log.endOffset).toBeGreaterThanOrEqual(this.#durableOffset)
    expect(log.logStartOffset).toBeLessThanOrEqual(this.log.logStartOffset)
    expect(await readValues(log)).toEqual(this.#values.slice(log.logStartOffset, log.endOffset))
  }

  async #step(): Promise<void> {
    const { log } = this
    const { random } = this.#world
    const offset = Math.max(log.logStartOffset, log.highWatermark - random.below(3))
    switch (random.below(25)) {
      case 0:
        this.#leaderEpoch++
        return await log.truncateTo(offset)
      case 1:
        await log.deleteRecordsTo(offset)
        await log.deleteOldSegments()
        return
      case 2:
        return log.roll()
      case 3:
        return log.updateConfig({ ...log.config, durability: random.chance(0.3) ? 'os' : 'fsync' })
      case 4:
        this.#manager.place(log, random.pick(this.#manager.dirs))
        return
      case 5:
        this.isDeleted = random.chance(0.15)
        if (this.isDeleted) await this.#manager.delete([log])
        return
      default:
        this.append()
    }
  }
}

const FAULTS = {
  'no fault': () => {},
  'a full disk'({ sim, clock, random }) {
    sim.capacityBytes = sim.usedBytes + random.below(2000)
    clock.schedule(random.below(1000), () => (sim.capacityBytes = Infinity))
  },
  ENOSPC({ sim, random }) {
    sim.faults.add({ operation: random.pick(ALLOCATING), code: 'ENOSPC', skip: random.below(10) })
  },
  'ENOSPC from a flush'({ sim, random }) {
    sim.faults.add({ operation: random.pick(['sync', 'syncDir'] as const), code: 'ENOSPC', skip: random.below(20) })
  },
  EIO({ sim, random }) {
    const operation = random.pick([...ALLOCATING, 'sync', 'syncDir', 'remove', 'truncate'] as const)
    sim.faults.add({ operation, code: 'EIO', skip: random.below(10) })
  },
} satisfies Record<string, (world: TestWorld) => void>

async function run(seed: number, inject: (world: TestWorld) => void): Promise<void> {
  const world = makeWorld(seed)
  const { sim, clock, random } = world
  await formatLogDirs(world, OPTIONS.paths)
  const load = seed % 4 < 2 ? LIGHT_LOAD : HEAVY_LOAD
  const walLimits = { ...OPTIONS.walLimits, directWriteBytes: load.directWriteBytes }
  const manager = await startLogManager(world, CONFIG, { ...OPTIONS, walLimits })
  const { pool } = manager.limits.tailBudget
  const logs = await clock.drive(Promise.all([0, 1, 2].map((index) => manager.create('t', index, randomUuid(random)))))
  const clients = logs.map((log) => new Client(world, manager, log, load))
  sim.latency = (operation) => random.below(operation === 'sync' ? load.maxFlushMs : 3)
  clock.schedule(random.below(600), () => inject(world))
  await clock.drive(Promise.all(clients.map((client) => client.run(load.steps))))
  const remaining = clients.filter(({ isDeleted }) => !isDeleted)
  if (seed % 2 === 0) {
    await clock.runFor(2000)
    sim.faults.clear()
    sim.latency = () => 0
    await clock.runFor(2000)
    if (manager.dirs.every(({ online }) => online)) {
      for (const client of remaining) expect(client.append()).toBe(ErrorCode.NONE)
      await clock.runFor(5000)
      for (const client of remaining) await client.verify(manager)
      expect(sim.paths().filter((path) => path.endsWith('.wal') && sim.peek(path)!.length > 0)).toEqual([])
      await clock.drive(manager.shutdown(1))
      expect(sim.paths().filter((path) => path.includes('wal'))).toEqual([])
      expect(pool.lentBytes).toBe(0)
    }
  }
  sim.powerCut({ writes: 'any', names: 'any' })
  sim.faults.clear()
  sim.latency = () => 0
  sim.capacityBytes = Infinity
  // A move that stops between its two renames leaves two copies, and an operator has to choose one.
  if (logs.some(({ partition }) => OPTIONS.paths.every((path) => sim.tree.find(`${path}/t-${partition}`)))) return
  const restarted = await startLogManager(world, CONFIG, OPTIONS)
  for (const client of remaining) await client.verify(restarted)
}

it.each(Object.entries(FAULTS))('keeps durable records and releases all resources with %s', async (_name, inject) => {
  for (let seed = 1; seed <= 200; seed++) await expect.soft(run(seed, inject), `seed ${seed}`).resolves.toBeUndefined()
})
