/**
 * Marker files that show whether a crash has lost acknowledged records: either all logs flush before they acknowledge,
 * or the marker names the page cache that must survive. With a valid marker and no suspect log, a crashed broker
 * remains an eligible leader (KIP-966).
 */
import { DiskError, drained, Mutex, type Uuid } from '@ottla/base'
import { durabilityOf } from '../log-core.ts'
import type { LogConfig } from '../types.ts'
import type { LogDir } from './log-dir.ts'
import { isNoSpace } from './no-space.ts'

export class FlushMarkers {
  readonly #dirs: readonly LogDir[]
  readonly #onFailure: (dir: LogDir, error: Error) => void
  readonly #registeredDirs: readonly Uuid[]
  #epoch = -1
  /** Stays set until the process ends, because unflushed records may remain. */
  #reliesOnPageCache = false
  readonly #mutex = new Mutex()

  /** `registeredDirs` are those of the broker's last registration. */
  constructor(
    dirs: readonly LogDir[],
    onFailure: (dir: LogDir, error: Error) => void,
    registeredDirs: readonly Uuid[] = [],
  ) {
    this.#dirs = dirs
    this.#registeredDirs = registeredDirs
    this.#onFailure = onFailure
  }

  /** The last broker epoch, if no directory has lost an acknowledged record since. Otherwise -1. */
  get intactEpoch(): number {
    return this.suspectPartitions.length === 0 ? this.flushedEpoch : -1
  }

  /** True if the newest records of any log could be missing without a trace. */
  get hasCrashed(): boolean {
    return this.#dirs.some((dir) => dir.hasCrashed)
  }

  /** The partitions, as `topic-partition`, in which recovery has found that acknowledged records may be missing. */
  get suspectPartitions(): string[] {
    return this.#dirs.flatMap((dir) => [...dir.suspectPartitions])
  }

  isSuspect(partition: string): boolean {
    return this.#dirs.some((dir) => dir.suspectPartitions.has(partition))
  }

  /** Like `intactEpoch`, but it vouches only for the partitions that are not suspect. */
  get flushedEpoch(): number {
    const ids = this.#dirs.map(({ directoryId }) => directoryId)
    const hasAllDirs = this.#registeredDirs.length > 0 && this.#registeredDirs.every((id) => ids.includes(id))
    // A new directory, or one that has returned intact, took no part in that epoch, unless it replaces another.
    const isAdded = ({ online, directoryId, flushedEpoch, wasEmpty }: LogDir): boolean =>
      hasAllDirs && online && (flushedEpoch >= 0 || wasEmpty) && !this.#registeredDirs.includes(directoryId!)
    const epochs = new Set(this.#dirs.filter((dir) => !isAdded(dir)).map((dir) => (dir.online ? dir.flushedEpoch : -1)))
    return epochs.size === 1 ? [...epochs][0]! : -1
  }

  /** Writes the markers for a broker epoch. Idempotent. Never rejects. */
  write(brokerEpoch: number): Promise<void> {
    if (this.#epoch === brokerEpoch) return drained(this.#mutex)
    this.#epoch = brokerEpoch
    return this.#inEachDir((dir) =>
      this.#reliesOnPageCache ? dir.writePageCacheMarker(brokerEpoch) : dir.writeFlushMarker(brokerEpoch),
    )
  }

  /**
   * Await this before a log uses `config`: with a durability other than `fsync`, the markers must stop promising a
   * flush. Returns null if there is nothing to await. Never rejects.
   */
  admit(config: LogConfig): Promise<void> | null {
    if (durabilityOf(config) === 'fsync') return null
    // A marker from an earlier epoch remains valid.
    const promisesFlush = !this.#reliesOnPageCache && this.#epoch >= 0
    this.#reliesOnPageCache = true
    if (!promisesFlush) return drained(this.#mutex)
    return this.#inEachDir(async (dir) => {
      if (dir.hasFlushMarker) await dir.writePageCacheMarker(this.#epoch)
    })
  }

  /**
   * Until the markers are written again, a crash counts as an unclean shutdown. Preserves `intactEpoch`. Never rejects.
   */
  remove(): Promise<void> {
    return this.#inEachDir((dir) => dir.removeFlushMarker())
  }

  /** Resolves when no marker is being written or removed. */
  whenIdle(): Promise<void> {
    return drained(this.#mutex)
  }

  #inEachDir(work: (dir: LogDir) => Promise<void>): Promise<void> {
    return this.#mutex.runExclusive(async () => {
      for (const dir of this.#dirs.filter(({ online }) => online)) {
        await work(dir).catch((error: Error) => {
          // A missing marker only makes the next startup more conservative.
          if (!(error instanceof DiskError && isNoSpace(error))) this.#onFailure(dir, error)
        })
      }
    })
  }
}
