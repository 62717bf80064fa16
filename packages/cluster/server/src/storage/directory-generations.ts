/**
 * A version vector over a node's directories. Each one periodically stores its own next generation together with the
 * last durable generations of the others, and the controller records the lowest in the broker's registration. A
 * directory that is behind what another or the controller knows of it was restored from a copy.
 */
import { type Disk, DiskError, readWhole, replaceWhole, type Scheduler } from '@ottla/base'
import { maxOf, minOf } from '@ottla/base/arrays'
import { decodeVersionedFile, encodeVersionedFile, type LogDir } from '@ottla/log'
import type { BrokerRegistration } from '@ottla/metadata'
import type { Storage } from './storage.ts'

const FILE_NAME = 'ottla-generations'
const VERSION = 1
const INTERVAL_MS = 5000
/** A disk may have counted on after its last heartbeat, so its successor skips this many generations. */
const REPLACEMENT_GAP = 1_000_000

/** What the controller knows of a broker's directories. */
type Witness = Pick<BrokerRegistration, 'directories' | 'directoryGeneration'>

interface StoredGenerations {
  readonly generation: number
  /** Pairs of a directory id and a generation that it has durably stored. */
  readonly confirmed: readonly (readonly [string, number])[]
  /** The end of the committed metadata. */
  readonly metadataOffset: number
}

export class DirectoryGenerations {
  /** As of the startup. */
  readonly restoredDirs: readonly LogDir[]
  /** The offset that the metadata log had reached before the startup, or 0. */
  readonly metadataOffset: number
  readonly #disk: Disk
  readonly #dirs: readonly LogDir[]
  readonly #confirmed = new Map<string, number>()
  readonly #stored = new Map<LogDir, number>()
  #lastGeneration: number

  private constructor(disk: Disk, files: ReadonlyMap<LogDir, StoredGenerations | null>, witness: Witness | null) {
    this.#disk = disk
    this.#dirs = [...files.keys()]
    const stored = [...files.values()].filter((file) => file !== null)
    const ids = this.#dirs.map(({ directoryId }) => directoryId!)
    const { directories = [], directoryGeneration = 0 } = witness ?? {}
    // A new disk continues the count, so one that is behind it is a predecessor of the disk that is missing now.
    const hasMissingDir = directories.some((id) => !ids.includes(id))
    const witnessed = [...directories, ...(hasMissingDir ? ids : [])].map((id) => [id, directoryGeneration] as const)
    for (const [id, generation] of [...witnessed, ...stored.flatMap(({ confirmed }) => confirmed)]) {
      this.#confirmed.set(id, Math.max(generation, this.#confirmed.get(id) ?? 0))
    }
    this.#lastGeneration = Math.max(
      hasMissingDir ? directoryGeneration + REPLACEMENT_GAP : 0,
      maxOf(this.#confirmed.values()),
      maxOf(stored.map(({ generation }) => generation)),
    )
    this.restoredDirs = this.#dirs.filter((dir) => (files.get(dir)?.generation ?? Infinity) < this.#confirmedOf(dir))
    this.metadataOffset = Math.max(0, maxOf(stored.map(({ metadataOffset }) => metadataOffset)))
  }

  /** Without a witness, it does not touch the disk of a node with one directory. Throws UnsupportedFormatError. */
  static async load(
    disk: Disk,
    { metadataDir, logDirs }: Storage,
    witness: Witness | null = null,
  ): Promise<DirectoryGenerations> {
    const dirs = [...new Set([metadataDir, ...logDirs])].filter(({ directoryId }) => directoryId !== null)
    const files = new Map<LogDir, StoredGenerations | null>()
    for (const dir of dirs.length > 1 || witness !== null ? dirs : []) {
      const path = `${dir.path}/${FILE_NAME}`
      const bytes = await readWhole(disk, path).catch(ignoreDiskError)
      files.set(dir, bytes === null ? null : decodeVersionedFile(path, bytes, VERSION))
    }
    return new DirectoryGenerations(disk, files, witness)
  }

  /** The generation that all of these directories have stored since the startup, or 0. */
  storedBy(dirs: readonly LogDir[]): number {
    return minOf(dirs.map((dir) => this.#stored.get(dir) ?? 0))
  }

  /** Overwrites the evidence, so report `restoredDirs` first. Returns a function that writes once more and stops. */
  start(scheduler: Scheduler, metadataOffset: () => number): () => Promise<void> {
    const advance = (dir: LogDir): Promise<void> => this.#advance(dir, metadataOffset())
    for (const dir of this.#dirs) {
      scheduler.every('directory generations', INTERVAL_MS, () => advance(dir), { initialDelayMs: 0 })
    }
    return async () => {
      scheduler.stop()
      await scheduler.whenIdle()
      await Promise.all(this.#dirs.map(advance))
    }
  }

  async #advance(dir: LogDir, metadataOffset: number): Promise<void> {
    if (!dir.online) return
    const generation = ++this.#lastGeneration
    const stored: StoredGenerations = { generation, confirmed: [...this.#confirmed], metadataOffset }
    await replaceWhole(this.#disk, `${dir.path}/${FILE_NAME}`, encodeVersionedFile(VERSION, stored)).then(() => {
      this.#confirmed.set(dir.directoryId!, generation)
      this.#stored.set(dir, generation)
    }, ignoreDiskError)
  }

  #confirmedOf({ directoryId }: LogDir): number {
    return this.#confirmed.get(directoryId!) ?? 0
  }
}

/** The logs of a faulty or full directory report it. A missed write is repeated later. */
export function ignoreDiskError(error: unknown): null {
  if (error instanceof DiskError) return null
  throw error
}
