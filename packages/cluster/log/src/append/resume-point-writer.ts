/** Advances the `ResumePoint` of a log's active segment, while appends continue. */
import { isNoSpace } from '../directory/no-space.ts'
import type { LogCore } from '../log-core.ts'
import { encodeProducerSnapshot } from '../producer/producer-snapshot.ts'
import { offsetOfFileName, SNAPSHOT_SUFFIX } from '../segment/format.ts'
import { describeEnd, INDEX_SUFFIXES, isResumePointDue } from '../segment/resume-point.ts'
import type { Segment } from '../segment/segment.ts'
import type { LogWriter } from './log-writer.ts'

interface PendingPoint extends ReturnType<typeof describeEnd> {
  readonly segment: Segment
  readonly snapshot: Buffer
  /** Of the log's lease. */
  readonly generation: number
}

export class ResumePointWriter {
  readonly #log: LogCore
  readonly #writer: LogWriter
  /** Waits for its records to be flushed. */
  #pending: PendingPoint | null = null

  constructor(log: LogCore, writer: LogWriter) {
    this.#log = log
    this.#writer = writer
  }

  /** Calls must not overlap. Never causes a flush of records. Throws DiskError, except on a full disk. */
  async advance(): Promise<void> {
    const log = this.#log
    if (this.#pending === null || !this.#isCurrent(this.#pending)) this.#pending = this.#capture()
    const pending = this.#pending
    if (pending === null) return
    // These records are about to be flushed anyway. If that fails, the writer handles the error.
    if (log.durability === 'fsync') await this.#writer.flush().catch(() => {})
    if (!this.#isCurrent(pending) || log.offsets.recoveryPoint < pending.point.endOffset) return
    this.#pending = null
    await this.#writer.withBackgroundLease('maintenance', async () => {
      if (!this.#isCurrent(pending)) return
      const { segment } = pending
      segment.indexWrite = this.#write(pending)
      await segment.indexWrite.finally(() => (segment.indexWrite = null))
    })
  }

  #capture(): PendingPoint | null {
    const { state, segments, lease, config, producers } = this.#log
    const segment = segments.active
    if (state !== 'online' || lease.isRewriting || !isResumePointDue(segment, config.segmentBytes)) return null
    // A damaged batch conceals the largest timestamp.
    if (segment.maxTimestamp === null) return null
    const snapshot = encodeProducerSnapshot(producers.snapshot())
    return { ...describeEnd(segment), segment, snapshot, generation: lease.generation }
  }

  #isCurrent({ segment, generation }: PendingPoint): boolean {
    const { state, segments, lease } = this.#log
    return state === 'online' && segment === segments.active && lease.isValid(generation)
  }

  /** The indexes only grow, so the previous point stays valid throughout. */
  async #write({ segment, point, contents, snapshot }: PendingPoint): Promise<void> {
    const log = this.#log
    const { disk, dir } = log
    try {
      for (const suffix of INDEX_SUFFIXES) {
        const from = segment.resumePoint?.indexes[suffix].size ?? 0
        if (from === contents[suffix].length) continue
        const file = await disk.open(segment.path(dir, suffix), 'create')
        try {
          await file.write([contents[suffix].subarray(from)], from)
          await file.sync()
        } finally {
          await file.close()
        }
      }
      await this.#removeOldSnapshots(segment)
      await log.writeProducerSnapshot(point.endOffset, snapshot)
      await disk.syncDir(dir)
      segment.resumePoint = point
    } catch (error) {
      if (!isNoSpace(error)) throw error
    }
  }

  /** Keeps those at the start of a segment, and that of the point which the inventory still names. */
  async #removeOldSnapshots({ resumePoint }: Segment): Promise<void> {
    const { disk, dir, segments } = this.#log
    const needed = new Set([resumePoint?.endOffset, ...segments.all.map(({ baseOffset }) => baseOffset)])
    for (const { name } of await disk.list(dir)) {
      const offset = offsetOfFileName(name, SNAPSHOT_SUFFIX)
      if (offset !== null && !needed.has(offset)) await disk.remove(`${dir}/${name}`)
    }
  }
}
