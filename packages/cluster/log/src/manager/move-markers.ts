/**
 * Makes the last step of a move between log directories recoverable. Two renames on two disks cannot be atomic, so a
 * marker file beside the original says that it may be superseded. Each step is flushed before the next:
 *
 * | step | source | target | after a crash |
 * | --- | --- | --- | --- |
 * | 1. complete the copy | `t-0` | `t-0.ID-future` | the move starts over |
 * | 2. create the marker | `t-0`, `t-0.ID-moved` | `t-0.ID-future` | the marker is void, and the move starts over |
 * | 3. rename the copy | `t-0`, `t-0.ID-moved` | `t-0` | the original is retired |
 * | 4. retire the original | `t-0.ID-moved` | `t-0` | nothing is left to do |
 *
 * A copy without a marker is always current, so the target can serve alone from step 3 on. The source cannot tell step
 * 2 from step 3, so the partition stays offline while the target does. The marker remains until the controller knows
 * the new directory. Otherwise a restart without the target would create an empty log in the source.
 *
 * Apache Kafka renames in the same order. The marker is an empty file, so Kafka does not take it for a log.
 */
import { assert, type Disk, DiskError } from '@ottla/base'
import type { LogDir } from '../directory/log-dir.ts'
import { logFindings, recordLosses } from '../recovery/actions.ts'
import { decideRecovery } from '../recovery/decision.ts'
import { DELETE_DIR_SUFFIX, FUTURE_DIR_SUFFIX, LOG_SUFFIX, STRAY_DIR_SUFFIX } from '../segment/format.ts'
import type { LogWorld } from '../types.ts'

const MARKER_SUFFIX = '-moved'
const MOVE_ENTRY_PATTERN = /^(.+)\.([0-9a-f]{32})(-[a-z]+)$/

/** A marker or a future copy. */
export interface MoveEntry {
  readonly dir: LogDir
  /** `topic-partition` */
  readonly name: string
  /** 32 hex digits that identify the move. */
  readonly id: string
}

type Listings = ReadonlyMap<LogDir, ReadonlySet<string>>

export class MoveMarkers {
  readonly #world: LogWorld
  readonly #dirs: readonly LogDir[]
  readonly #onFailure: (dir: LogDir, error: Error) => void
  /** Markers whose original still has its name. */
  readonly #switching = new Set<MoveEntry>()
  /** Markers whose original is retired. */
  readonly #switched = new Set<MoveEntry>()
  /** Partitions of which the online directories have only a future copy. */
  readonly #withoutOriginal = new Set<string>()

  constructor(world: LogWorld, dirs: readonly LogDir[], onFailure: (dir: LogDir, error: Error) => void) {
    this.#world = world
    this.#dirs = dirs
    this.#onFailure = onFailure
  }

  /** The partitions whose copy in `dir` may be superseded, and must not be opened. */
  withheldIn(dir: LogDir): string[] {
    return [...this.#switching].filter((marker) => marker.dir === dir).map(({ name }) => name)
  }

  /** True if a move may have left the partition in an offline directory. An empty log must not take its place. */
  mayBeOffline(name: string): boolean {
    if (this.#areAllOnline) return false
    const markers = [...this.#switching, ...this.#switched]
    return this.#withoutOriginal.has(name) || markers.some((marker) => marker.name === name)
  }

  /** Step 2. Throws DiskError, and must then be followed by `remove`. */
  async create(marker: MoveEntry): Promise<void> {
    const { disk } = this.#world
    this.#switching.add(marker)
    await (await disk.open(pathOf(marker, MARKER_SUFFIX), 'replace')).close()
    await disk.syncDir(marker.dir.path)
  }

  /** Step 4. Resolves to the new path of the original. Throws DiskError. */
  async retireOriginal(marker: MoveEntry, suffix: string = DELETE_DIR_SUFFIX): Promise<string> {
    const { disk } = this.#world
    assert(this.#switching.has(marker), 'only a marked original is retired')
    const path = pathOf(marker, suffix)
    await disk.rename(`${marker.dir.path}/${marker.name}`, path)
    await disk.syncDir(marker.dir.path)
    this.#switching.delete(marker)
    this.#switched.add(marker)
    return path
  }

  /** Removes the marker, or else takes its directory offline. */
  async remove(marker: MoveEntry): Promise<void> {
    const { disk } = this.#world
    await this.#inDir(marker.dir, async () => {
      await disk.remove(pathOf(marker, MARKER_SUFFIX))
      await disk.syncDir(marker.dir.path)
      this.#switching.delete(marker)
      this.#switched.delete(marker)
    })
  }

  /** Removes the markers of a partition's completed moves. Await this for `dir` before the partition returns there. */
  async removeCompleted(name: string, dir?: LogDir): Promise<void> {
    for (const marker of this.#switched) {
      if (marker.name === name && (dir === undefined || marker.dir === dir)) await this.remove(marker)
    }
  }

  /** Settles interrupted moves as far as the online directories allow. Call it before any log is opened. */
  async recover(): Promise<void> {
    const listings = new Map<LogDir, Set<string>>()
    for (const dir of this.#dirs) {
      await this.#inDir(dir, async () => {
        listings.set(dir, new Set((await this.#world.disk.list(dir.path)).map(({ name }) => name)))
      })
    }
    const futures = findEntries(listings, FUTURE_DIR_SUFFIX)
    const markers = findEntries(listings, MARKER_SUFFIX)
    if (markers.length > 0) {
      // After a kill, a rename is visible although a power loss could still undo it.
      for (const dir of this.#dirs) await this.#inDir(dir, () => this.#world.disk.syncDir(dir.path))
    }
    const dirsWith = (name: string): LogDir[] => this.#dirs.filter((dir) => listings.get(dir)?.has(name))
    for (const marker of markers) {
      const copies = dirsWith(marker.name)
      const isObsolete = copies.length === 0 && this.#areAllOnline
      if (isObsolete || futures.some(({ id }) => id === marker.id)) await this.remove(marker)
      else if (copies.includes(marker.dir)) this.#switching.add(marker)
      else this.#switched.add(marker)
    }
    // Decide first, because settling one marker must not make its original look current to another one.
    const decisions = Array.from(this.#switching, (marker) => ({
      marker,
      current: dirsWith(marker.name).find((dir) => dir.online && !this.withheldIn(dir).includes(marker.name)),
    }))
    for (const { marker, current } of decisions) {
      if (current !== undefined) await this.#inDir(marker.dir, () => this.#complete(marker, current))
      else if (this.#areAllOnline) await this.#inDir(marker.dir, () => this.#reinstate(marker))
    }
    for (const future of futures) {
      if (dirsWith(future.name).length > 0) continue
      if (this.#areAllOnline) await this.#inDir(future.dir, () => this.#setAside(future))
      else this.#withoutOriginal.add(future.name)
    }
  }

  async #complete(marker: MoveEntry, current: LogDir): Promise<void> {
    const { disk, logger } = this.#world
    const original = await describeSegments(disk, `${marker.dir.path}/${marker.name}`)
    let isRedundant = false
    await this.#inDir(current, async () => {
      isRedundant = original === (await describeSegments(disk, `${current.path}/${marker.name}`))
    })
    if (!current.online) return
    // The copies differ if the target has served alone, but also if it has lost files.
    const path = await this.retireOriginal(marker, isRedundant ? DELETE_DIR_SUFFIX : STRAY_DIR_SUFFIX)
    const fields = { log: marker.name, to: current.path, original: path }
    logger.log('info', 'completed an interrupted move between log directories', fields)
  }

  /** The target was replaced or removed from `log.dirs`. */
  async #reinstate(marker: MoveEntry): Promise<void> {
    const actions = decideRecovery({ kind: 'missing-move-target', partition: marker.name })
    logFindings(this.#world.logger, actions)
    await recordLosses(marker.dir, actions)
    await this.remove(marker)
  }

  /** The copy may be incomplete, but it is all that is left. */
  async #setAside(future: MoveEntry): Promise<void> {
    const { disk, logger } = this.#world
    const path = pathOf(future, STRAY_DIR_SUFFIX)
    logger.log('warn', 'the source of an interrupted move is missing; setting the partial copy aside', { dir: path })
    await disk.rename(pathOf(future, FUTURE_DIR_SUFFIX), path)
    await disk.syncDir(future.dir.path)
  }

  get #areAllOnline(): boolean {
    return this.#dirs.every(({ online }) => online)
  }

  /** Skips an offline directory. A disk error takes the directory offline. */
  async #inDir(dir: LogDir, work: () => Promise<void>): Promise<void> {
    if (!dir.online) return
    try {
      await work()
    } catch (error) {
      if (!(error instanceof DiskError)) throw error
      this.#onFailure(dir, error)
    }
  }
}

function pathOf({ dir, name, id }: MoveEntry, suffix: string): string {
  return `${dir.path}/${name}.${id}${suffix}`
}

function findEntries(listings: Listings, suffix: string): MoveEntry[] {
  const entries: MoveEntry[] = []
  for (const [dir, fileNames] of listings) {
    for (const fileName of fileNames) {
      const match = MOVE_ENTRY_PATTERN.exec(fileName)
      if (match?.[3] === suffix) entries.push({ dir, name: match[1]!, id: match[2]! })
    }
  }
  return entries
}

/** The names and sizes of the segment files, for comparison. */
async function describeSegments(disk: Disk, dir: string): Promise<string> {
  const lines: string[] = []
  for (const { name } of await disk.list(dir)) {
    if (name.endsWith(LOG_SUFFIX)) lines.push(`${name} ${(await disk.stat(`${dir}/${name}`))?.size}`)
  }
  return lines.sort().join('\n')
}
