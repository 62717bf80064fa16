import type { Uuid } from '@ottla/base'
import type { PartitionLog } from '@ottla/log'
import { uploadedSegments } from '../metadata/lineage.ts'
import type { PartitionSegments, RemoteSegment } from '../metadata/remote-segments.ts'
import { isLostObject, type SegmentStore } from '../store/segment-store.ts'

/** Uploads a segment again. Resolves to false if this broker must not. */
type Repair = (segment: RemoteSegment) => Promise<boolean>

/**
 * Lets a replica delete a local segment only after this broker has read its remote copy. The metadata says only that
 * some broker has uploaded it, perhaps to a folder that is not shared, and the object may have vanished since.
 *
 * Local retention never waits for the store. It asks for `verifiedEnd`, and a separate job calls `verifyNext`.
 */
export class CopyVerifier {
  readonly #store: SegmentStore
  readonly #log: PartitionLog
  readonly #segments: PartitionSegments
  /** Only the segments that local retention has asked for, so that each check comes just before the deletion. */
  #verified = new Set<Uuid>()
  #pending: RemoteSegment | null = null
  #problem: string | null = null
  /** A store that loses every copy must not cause endless uploads. */
  #lastRepaired: Uuid | null = null

  constructor(store: SegmentStore, log: PartitionLog, segments: PartitionSegments) {
    this.#store = store
    this.#log = log
    this.#segments = segments
  }

  get hasPending(): boolean {
    return this.#pending !== null
  }

  get problem(): string | null {
    return this.#pending === null ? null : this.#problem
  }

  /** See `RemoteLog.verifiedEnd`. */
  verifiedEnd(from: number, to: number): number {
    const stillNeeded = new Set<Uuid>()
    let end = from
    this.#pending = null
    for (const segment of uploadedSegments(this.#log, this.#segments, from)) {
      if (end >= to) break
      if (!this.#verified.has(segment.id)) {
        this.#pending = segment
        break
      }
      stillNeeded.add(segment.id)
      end = segment.nextOffset
    }
    this.#verified = stillNeeded
    return end
  }

  /** Verifies one segment, and applies local retention. Resolves to true if another segment is waiting. */
  async verifyNext(repair: Repair): Promise<boolean> {
    const segment = this.#pending
    if (segment === null) return false
    try {
      await this.#verify(segment, repair)
    } catch (cause) {
      this.#problem = `the copy of segment ${segment.startOffset} cannot be read from ${this.#store.url}: ${(cause as Error).message}. Check that all brokers share this store`
      throw new Error(this.#problem, { cause })
    }
    this.#problem = null
    this.#pending = null
    this.#verified.add(segment.id)
    await this.#log.deleteOldSegments()
    return this.hasPending
  }

  async #verify(segment: RemoteSegment, repair: Repair): Promise<void> {
    try {
      await this.#store.verify(segment)
    } catch (error) {
      if (!isLostObject(error) || this.#lastRepaired === segment.id || !(await repair(segment))) throw error
      this.#lastRepaired = segment.id
      await this.#store.verify(segment)
    }
  }
}
