/** Scrubs all logs continuously at a low rate, to find corruption while other replicas can still repair it. */
import type { DiskFile, Meter, Scheduler } from '@ottla/base'
import { Throttler } from '../cleaner/throttler.ts'
import type { LogCore } from '../log-core.ts'
import { LOG_SUFFIX } from '../segment/format.ts'
import { damageOf, scanBatches, scanOptionsFrom } from '../segment/scan.ts'
import type { Segment } from '../segment/segment.ts'
import { isUnreadableSector } from '../segment/unreadable-sectors.ts'
import type { LogWorld } from '../types.ts'

const PASS_INTERVAL_MS = 30_000
/** A read counts as at least this many bytes, so that many small logs do not keep the disk busy. */
const MIN_READ_BYTES: number = 64 * 1024

/** Called before each read, with its size in bytes. Resolves to false if the scrub must end. */
type ReadThrottle = (bytes: number) => Promise<boolean>

export class Scrubber {
  readonly #world: LogWorld
  readonly #logs: () => Iterable<{ scrub(throttle: ReadThrottle): Promise<void> }>
  readonly #bytesPerSecond: number
  readonly #bytesRead: Meter
  readonly #passes: Meter
  #running: Promise<void> = Promise.resolve()
  #stopped = false

  constructor(
    world: LogWorld,
    logs: () => Iterable<{ scrub(throttle: ReadThrottle): Promise<void> }>,
    bytesPerSecond: number,
  ) {
    this.#world = world
    this.#logs = logs
    this.#bytesPerSecond = bytesPerSecond
    this.#bytesRead = world.metrics.meter({ group: 'ottla', type: 'Scrub', name: 'Bytes' })
    this.#passes = world.metrics.meter({ group: 'ottla', type: 'Scrub', name: 'Passes' })
  }

  start(scheduler: Scheduler): void {
    if (this.#bytesPerSecond > 0) {
      scheduler.every('log scrubbing', PASS_INTERVAL_MS, () => (this.#running = this.#pass()))
    }
  }

  /** Resolves once the current pass has closed its files. */
  async stop(): Promise<void> {
    this.#stopped = true
    await this.#running
  }

  async #pass(): Promise<void> {
    const { clock, random } = this.#world
    const throttler = new Throttler(clock, () => this.#bytesPerSecond)
    const throttle: ReadThrottle = async (bytes) => {
      await throttler.throttle(Math.max(bytes, MIN_READ_BYTES), () => this.#stopped)
      this.#bytesRead.mark(bytes)
      return !this.#stopped
    }
    const logs = [...this.#logs()]
    // A pass may outlast the process, so each one starts at a random log to ensure that all get scrubbed.
    const first = random.bytes(4).readUInt32BE() % Math.max(1, logs.length)
    for (const log of [...logs.slice(first), ...logs.slice(0, first)]) {
      if (!this.#stopped) await log.scrub(throttle)
    }
    this.#passes.mark(1)
  }
}

/** Checks the checksum and the offsets of every written batch, until the first damage. Throws DiskError. */
export async function scrub(log: LogCore, throttle: ReadThrottle): Promise<void> {
  for (const segment of log.segments.all) {
    while (log.lease.holder === 'compaction') await log.lease.whenReleased()
    const { generation } = log.lease
    const isCurrent = (): boolean => log.readable && log.lease.isValid(generation) && log.segments.has(segment)
    if (log.damage !== null || segment.fileSize === 0 || !isCurrent()) continue
    let shouldContinue = true
    const mayRead = async (bytes: number): Promise<boolean> => (shouldContinue = (await throttle(bytes)) && isCurrent())
    try {
      const problem = await findCorruption(log, segment, mayRead)
      if (!shouldContinue) return
      if (problem !== null && isCurrent()) log.reportDamage(problem)
    } catch (error) {
      if (!isCurrent()) continue
      if (!isUnreadableSector(error)) throw error
      log.reportDamage((error as Error).message)
    }
  }
}

/** Opens the file itself, because the log's reader would keep it open and load its indexes. */
async function findCorruption(log: LogCore, segment: Segment, mayRead: ReadThrottle): Promise<string | null> {
  const options = { ...scanOptionsFrom(segment, 0), size: segment.fileSize, verifyCrc: true }
  const file = await log.disk.open(segment.path(log.dir, LOG_SUFFIX), 'read')
  try {
    const read: DiskFile['read'] = async (target, position) =>
      (await mayRead(target.length)) ? await file.read(target, position) : 0
    return damageOf(await scanBatches({ read }, options, () => {}), segment)
  } finally {
    await file.close()
  }
}
