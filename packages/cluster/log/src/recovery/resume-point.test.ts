/** Recovery from a resume point must read little, and must give the same log as a scan of the whole segment. */
import { type Disk, randomUuid } from '@ottla/base'
import type { SimDisk } from '@ottla/io-sim'
import { describe, expect, it } from 'vitest'
import type { PartitionLog } from '../partition-log.ts'
import {
  batch,
  CLIENT,
  formatLogDirs,
  makeWorld,
  readValues,
  startLogManager,
  type TestWorld,
  worldOn,
} from '../testkit.test-support.ts'
import type { LogConfig } from '../types.ts'

const CONFIG = { segmentBytes: 256 * 1024, indexIntervalBytes: 512, retentionMs: -1 }
const SEGMENT = '/logs/t-0/00000000000000000000'
const INVENTORY = '/logs/ottla-segments'
/** Long enough for a point to be written, and then listed. */
const POINT_MS = 12_000

async function setUp(seed = 1, overrides: Partial<LogConfig> = {}) {
  const world = makeWorld(seed)
  const { clock, random } = world
  await formatLogDirs(world)
  const config = { ...CONFIG, ...overrides }
  const manager = await startLogManager(world, config)
  manager.start()
  const scene = {
    ...world,
    manager,
    log: await clock.drive(manager.create('t', 0, randomUuid(random))),
    /** Three producers interleave their transactions, and the timestamps are out of order. */
    async write(batches: number): Promise<void> {
      const { log } = scene
      for (let count = 0; count < batches; count++) {
        const producerId = random.below(3)
        const producer = log.activeProducers().find((active) => active.producerId === producerId)
        if (log.hasOpenTransaction(producerId, 0) && random.below(4) === 0) {
          const committed = random.below(2) === 0
          log.appendEndTxnMarker({ producerId, producerEpoch: 0, committed, coordinatorEpoch: 0, leaderEpoch: 0 })
        } else {
          const baseSequence = (producer?.lastSequence ?? -1) + 1
          const options = { producerId, producerEpoch: 0, baseSequence, transactional: true }
          const bytes = batch(['x'.repeat(random.below(300))], options, clock.now() - random.below(5000))
          expect(log.append(bytes, CLIENT).errorCode).toBe(0)
        }
        if (count % 10 === 0) await clock.runFor(1)
      }
      await clock.settle()
    },
    async restart(): Promise<void> {
      scene.manager = await startLogManager(world, config)
      scene.manager.start()
      scene.log = scene.manager.get('t', 0)!
    },
  }
  return scene
}

/** Recovers a copy of the disk. */
async function recover(world: TestWorld, change: (disk: SimDisk) => void = () => {}) {
  const copy = worldOn(world.sim.clone(), world.clock, world.random)
  change(copy.sim)
  let readBytes = 0
  const mount = copy.sim.mount.bind(copy.sim)
  copy.sim.mount = (): Disk => {
    const disk = mount()
    const open = disk.open.bind(disk)
    disk.open = async (path, mode) => {
      const file = await open(path, mode)
      const read = file.read.bind(file)
      file.read = (buffer, position) => {
        if (path.endsWith('.log')) readBytes += buffer.length
        return read(buffer, position)
      }
      return file
    }
    return disk
  }
  const manager = await startLogManager(copy, CONFIG)
  const log = manager.get('t', 0)!
  return {
    readBytes,
    log,
    losses: manager.losses.all(),
    state: await world.clock.drive(stateOf(log, world.clock.now())),
  }
}

async function stateOf(log: PartitionLog, nowMs: number) {
  log.updateHighWatermark(log.endOffset)
  const lookups = []
  for (let agoMs = 0; agoMs < 200_000; agoMs += 3500) lookups.push(await log.offsetForTimestamp(nowMs - agoMs))
  return {
    state: log.state,
    values: await readValues(log),
    lastStableOffset: log.lastStableOffset,
    aborted: log.abortedTransactions(0, log.endOffset),
    producers: log.activeProducers().toSorted((a, b) => a.producerId - b.producerId),
    latest: await log.offsetOfMaxTimestamp(),
    lookups,
  }
}

function withoutInventory(disk: SimDisk): void {
  if (disk.peek(INVENTORY) !== null) disk.deleteAtRest(INVENTORY)
}

async function crashedAfterPoint() {
  const scene = await setUp()
  await scene.write(500)
  await scene.clock.runFor(POINT_MS)
  await scene.write(10)
  scene.sim.powerCut({ writes: 'none', names: 'none' })
  return { scene, full: await recover(scene, withoutInventory) }
}

describe('after a crash', () => {
  it('only the batches after the resume point are read', async () => {
    const { scene, full } = await crashedAfterPoint()
    const resumed = await recover(scene)
    expect(full.state.aborted.length).toBeGreaterThan(10)
    expect(resumed.state).toEqual(full.state)
    expect(full.readBytes).toBeGreaterThan(100_000)
    expect(resumed.readBytes).toBeLessThan(20_000)
  })

  it.for(['clean stop', 'crash'])('the point still holds if the process had just started after a %s', async (stop) => {
    const scene = await setUp()
    await scene.write(500)
    await scene.clock.runFor(POINT_MS)
    if (stop === 'crash') scene.sim.kill()
    else await scene.clock.drive(scene.manager.shutdown(7))
    await scene.restart()
    await scene.clock.runFor(1500)
    scene.sim.kill()
    expect((await recover(scene)).readBytes).toBeLessThan(20_000)
  })

  it('a new point replaces one that a truncation has removed', async () => {
    const scene = await setUp()
    await scene.write(500)
    await scene.clock.runFor(POINT_MS)
    await scene.clock.drive(scene.log.truncateTo(100))
    await scene.write(300)
    await scene.clock.runFor(POINT_MS)
    scene.sim.kill()
    expect((await recover(scene)).readBytes).toBeLessThan(20_000)
  })

  it.for<[string, (disk: SimDisk) => void]>([
    ['the transaction index is deleted', (disk) => disk.deleteAtRest(`${SEGMENT}.txnindex`)],
    ['the transaction index lacks whole entries', (disk) => disk.truncateAtRest(`${SEGMENT}.txnindex`, 34)],
    ['a producer id in the transaction index changes', (disk) => disk.flipBit(`${SEGMENT}.txnindex`, 8 * 8)],
    ['the offset index changes', (disk) => disk.flipBit(`${SEGMENT}.index`, 8 * 7)],
    ['the time index changes', (disk) => disk.flipBit(`${SEGMENT}.timeindex`, 8 * 7)],
    ['the snapshot changes', (disk) => disk.flipBit(disk.paths().findLast((path) => path.endsWith('.snapshot'))!, 99)],
    ['the leader epochs are deleted', (disk) => disk.deleteAtRest('/logs/t-0/leader-epoch-checkpoint')],
  ])('the whole segment is scanned if %s', async ([, change]) => {
    const { scene, full } = await crashedAfterPoint()
    const recovered = await recover(scene, change)
    expect(recovered.state).toEqual(full.state)
    expect(recovered.readBytes).toBeGreaterThanOrEqual(full.readBytes)
  })

  it('a segment that ends before the point is still found to lack records', async () => {
    const scene = await setUp()
    await scene.write(500)
    await scene.clock.runFor(4 * POINT_MS)
    scene.sim.kill()
    scene.sim.truncateAtRest(`${SEGMENT}.log`, 50_000)
    await scene.restart()
    expect(scene.log.state).toBe('corrupt')
  })

  it('damage before the point is never served, and is reported by the first read', async () => {
    const scene = await setUp()
    await scene.write(500)
    await scene.clock.runFor(4 * POINT_MS)
    scene.sim.kill()
    scene.sim.corrupt(`${SEGMENT}.log`, (bytes) => bytes.fill(0xff, 50_000, 50_400))
    await scene.restart()
    const values = await scene.clock.drive(readValues(scene.log))
    expect(values.length).toBeLessThan(300)
    expect(scene.log.damage).toContain('segment 0')
  })
})

it('keeps at most two snapshots inside the active segment', async () => {
  const scene = await setUp()
  for (let round = 0; round < 5; round++) {
    await scene.write(100)
    await scene.clock.runFor(POINT_MS)
  }
  expect(scene.sim.paths().filter((path) => path.endsWith('.snapshot'))).toHaveLength(2)
})

it('neither flushes nor vouches for unflushed records with durability os', async () => {
  const scene = await setUp(1, { durability: 'os' })
  await scene.write(500)
  await scene.clock.runFor(POINT_MS)
  expect([scene.log.recoveryPoint, scene.log.listSegments()]).toEqual([0, []])
  await scene.clock.drive(scene.log.flush())
  await scene.clock.runFor(POINT_MS)
  expect(scene.log.listSegments()).toMatchObject([{ resumePoint: { endOffset: 500 } }])
})

it('lets a roll wait for the files of a point, and continues after a full disk', async () => {
  const scene = await setUp()
  await scene.write(200)
  scene.sim.faults.add({ operation: 'write', path: /\.timeindex$/, code: 'ENOSPC' })
  await scene.clock.runFor(POINT_MS)
  expect([scene.log.state, scene.log.listSegments()]).toEqual(['online', []])
  scene.sim.faults.add({ operation: 'write', path: /\.index$/, delayMs: 10_000 })
  await scene.clock.runFor(POINT_MS)
  scene.log.roll()
  await scene.write(1)
  expect(scene.log.writtenOffset).toBe(200)
  await scene.clock.runFor(POINT_MS)
  expect(scene.log.writtenOffset).toBe(201)
})

it.for(Array.from({ length: 12 }, (_, seed) => seed))(
  'recovers the same log as a full scan after truncations, rolls and crashes (seed %i)',
  async (seed) => {
    const scene = await setUp(seed, { durability: seed % 3 === 0 ? 'interval' : 'fsync' })
    const { clock, random, sim } = scene
    for (let crash = 0; crash < 3; crash++) {
      sim.faults.add({ operation: 'sync', path: /index$|snapshot$/, delayMs: 700, times: 6 })
      for (let step = 0; step < 5; step++) {
        await scene.write(random.below(200))
        await clock.runFor(random.below(POINT_MS))
        if (random.below(4) === 0) await clock.drive(scene.log.truncateTo(random.below(scene.log.endOffset + 1)))
      }
      if (random.below(2) === 0) sim.kill()
      else sim.powerCut()
      const [resumed, full] = [await recover(scene), await recover(scene, withoutInventory)]
      expect(resumed.state).toEqual(full.state)
      expect(resumed.state.state).toBe('online')
      await scene.restart()
    }
  },
)
