/** For tests: a world on a simulated disk, batches, and reading a log back. */
import { type Disk, MetricRegistry, randomUuid, silentLogger } from '@ottla/base'
import { SimClock, SimDisk, SimRandom } from '@ottla/io-sim'
import { BatchBuilder, type BatchOptions, batchSizeInBytes, lastOffsetOf, readRecords } from '@ottla/protocol'
import { LogDir } from './directory/log-dir.ts'
import { writeMetaProperties } from './directory/meta-properties.ts'
import type { LogManagerOptions } from './manager/context.ts'
import { LogManager } from './manager/log-manager.ts'
import { PartitionLog } from './partition-log.ts'
import { DEFAULT_LOG_CONFIG, type LogConfig, type LogWorld, type OpenLogOptions } from './types.ts'

export interface TestWorld extends LogWorld {
  readonly clock: SimClock
  readonly random: SimRandom
  readonly sim: SimDisk
}

/** Resolves when no microtasks are left. A simulated clock waits for this between two events. */
export function turn(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve))
}

export function makeWorld(seed = 1): TestWorld {
  const clock = new SimClock({ barrier: turn })
  const random = new SimRandom(seed)
  const sim = new SimDisk({ clock, random })
  return worldOn(sim, clock, random)
}

export function worldOn(sim: SimDisk, clock: SimClock, random: SimRandom): TestWorld {
  return {
    clock,
    random,
    sim,
    disk: sim as Disk,
    logger: silentLogger,
    metrics: new MetricRegistry(),
  }
}

const clocks = new WeakMap<PartitionLog, SimClock>()

export function config(overrides: Partial<LogConfig> = {}): LogConfig {
  return { ...DEFAULT_LOG_CONFIG, ...overrides }
}

export async function openLog(
  world: LogWorld & { readonly clock: SimClock },
  overrides: Partial<OpenLogOptions> = {},
): Promise<PartitionLog> {
  const options = { dir: '/logs/t-0', topic: 't', partition: 0, config: config(), world, ...overrides }
  const log = await world.clock.drive(PartitionLog.open(options))
  clocks.set(log, world.clock)
  return log
}

export async function formatLogDirs(world: TestWorld, paths: readonly string[] = ['/logs']): Promise<void> {
  for (const path of paths) {
    await world.sim.makeDir(path)
    const directoryId = randomUuid(world.random)
    await writeMetaProperties(world.sim, path, { version: 1, clusterId: 'c', nodeId: 1, directoryId })
    await world.sim.syncDir('/')
  }
}

export async function startLogManager(
  world: TestWorld,
  overrides: Partial<LogConfig> = {},
  more: Partial<LogManagerOptions> & { paths?: string[] } = {},
): Promise<LogManager> {
  const dirs: LogDir[] = []
  const mounted = { ...world, disk: world.sim.mount() }
  for (const path of more.paths ?? ['/logs']) dirs.push(await world.clock.drive(LogDir.open({ path, world: mounted })))
  const options = { dirs, configFor: () => config(overrides), world: mounted, ...more }
  return await world.clock.drive(LogManager.open(options))
}

/** Waits until the log has written its records, because only written records can be read. */
export async function written(log: PartitionLog): Promise<PartitionLog> {
  if (log.writtenOffset < log.endOffset) await clocks.get(log)?.settle()
  return log
}

/** A batch with one record for each value. */
export function batch(values: readonly string[], options: BatchOptions = {}, timestampMs = 1_767_225_600_000): Buffer {
  const builder = new BatchBuilder(options)
  for (const value of values) builder.append(timestampMs, Buffer.from(`k-${value}`), Buffer.from(value))
  return builder.build()
}

export const CLIENT = { origin: 'client', leaderEpoch: 0 } as const
export const COORDINATOR = { origin: 'coordinator', leaderEpoch: 0 } as const

/** Every batch from the log start to the end, each in its own buffer. */
export async function readBatches(log: PartitionLog, maxBytes: number = 1 << 20): Promise<Buffer[]> {
  await written(log)
  const batches: Buffer[] = []
  for (let offset = log.logStartOffset; offset < log.endOffset;) {
    const result = await log.read(offset, maxBytes)
    if (result.sizeInBytes === 0) break
    for (const chunk of result.chunks) {
      for (let at = 0; at < chunk.length;) {
        const size = batchSizeInBytes(chunk, at)
        batches.push(Buffer.from(chunk.subarray(at, at + size)))
        offset = lastOffsetOf(chunk, at) + 1
        at += size
      }
    }
  }
  return batches
}

export async function readValues(log: PartitionLog): Promise<(string | null)[]> {
  const values: (string | null)[] = []
  for (const bytes of await readBatches(log)) {
    const { error, records } = readRecords(bytes, 0)
    if (error !== null) throw new Error(error)
    for (const { value } of records) values.push(value?.toString() ?? null)
  }
  return values
}
