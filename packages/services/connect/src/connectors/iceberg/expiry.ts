/** Expires old snapshots. A catalog lists all of them in one document, which it rewrites with each commit. */
import type { Catalog } from './catalog.ts'
import { DELETE_FILE_SUFFIX } from './data-file.ts'
import { type Manifest, readLiveFiles, readManifestList } from './manifests.ts'
import { type Long, numberProperty, type Snapshot, type Table } from './metadata.ts'
import { inParallel, newFileLocation, type Storage } from './storage.ts'

/** A setting of the connector, and a table property that applies if the setting is absent. */
export const EXPIRY_PROPERTY = 'ottla.expire.snapshots'
const MAX_AGE_PROPERTY = 'history.expire.max-snapshot-age-ms'
const DEFAULT_MAX_AGE_MS = 5 * 86_400_000
/** More than five days of one commit a minute, and about 6 MiB of metadata. */
const DEFAULT_MAX_SNAPSHOTS = 8000
/** Bounds the request, and the time for which the task commits nothing. */
const MAX_EXPIRED_PER_RUN = 2000
/** A run loads all snapshots, so it happens only this often per maximum age, or after this many commits. */
const RUNS_PER_MAX_AGE = 100
const MAX_COMMITS_BETWEEN_RUNS = 100

export class SnapshotExpiry {
  readonly #catalog: Catalog
  readonly #storage: Storage
  readonly #setting: boolean | null
  #lastRun = { atMs: Number.NEGATIVE_INFINITY, sequenceNumber: 0 }

  constructor(catalog: Catalog, storage: Storage, setting: boolean | null) {
    this.#catalog = catalog
    this.#storage = storage
    this.#setting = setting
  }

  /** Removes the snapshots that no retention rule keeps, and the files that only they need, except data files. */
  async runIfDue(loaded: Table, nowMs: number): Promise<void> {
    const { name, properties, 'last-sequence-number': sequenceNumber } = loaded
    const isEnabled = this.#setting ?? properties[EXPIRY_PROPERTY]?.toLowerCase() === 'true'
    if (!isEnabled || properties['gc.enabled']?.toLowerCase() === 'false') return
    const isDue =
      nowMs - this.#lastRun.atMs >= maxAgeMsOf(loaded) / RUNS_PER_MAX_AGE ||
      sequenceNumber - this.#lastRun.sequenceNumber >= MAX_COMMITS_BETWEEN_RUNS
    if (!isDue) return
    this.#lastRun = { atMs: nowMs, sequenceNumber }
    const table = await this.#catalog.load(name, 'all')
    if (table?.['table-uuid'] !== loaded['table-uuid']) return
    const hasChosenAge = this.#setting === true || MAX_AGE_PROPERTY in table.properties
    const retained = retainedSnapshots(table, nowMs, hasChosenAge ? Infinity : DEFAULT_MAX_SNAPSHOTS)
    const outdated = oldestFirst(table).filter((snapshot) => !retained.has(snapshot['snapshot-id']))
    const expired = outdated.slice(0, MAX_EXPIRED_PER_RUN)
    if (expired.length === 0) return
    const requirements = Object.entries(table.refs).map(([ref, { 'snapshot-id': id }]) => ({
      type: 'assert-ref-snapshot-id',
      ref,
      'snapshot-id': id,
    }))
    // Catalogs that are built on older versions of Iceberg's library accept only one id in each update.
    const updates = expired.map((snapshot) => ({
      action: 'remove-snapshots',
      'snapshot-ids': [snapshot['snapshot-id']],
    }))
    const isCommitted = await this.#catalog.commit(table, requirements, updates)
    if (!isCommitted || expired.length < outdated.length) this.#lastRun.atMs = Number.NEGATIVE_INFINITY
    const after = isCommitted ? await this.#catalog.load(name, 'all') : null
    if (after?.['table-uuid'] === table['table-uuid']) await this.#deleteUnusedFiles(expired, after)
  }

  async #deleteUnusedFiles(expired: readonly Snapshot[], table: Table): Promise<void> {
    const ids = new Set(table.snapshots.map((snapshot) => snapshot['snapshot-id']))
    // A snapshot shares older files only with its parent, so the first one in each line of descent has all that matter.
    const roots = table.snapshots.filter((snapshot) => !ids.has(snapshot['parent-snapshot-id'] ?? -1))
    const [used, candidates] = [await this.#filesOf(roots), await this.#filesOf(expired)]
    const unused = candidates
      .difference(used)
      .difference(new Set(table.snapshots.map((snapshot) => snapshot['manifest-list'])))
    // Manifests are untrusted, and could point to any object.
    const isOwn = (path: string): boolean =>
      path.endsWith('.avro')
        ? path.startsWith(newFileLocation(table, 'metadata', ''))
        : path.startsWith(newFileLocation(table, 'data', '')) && path.endsWith(DELETE_FILE_SUFFIX)
    await inParallel([...unused].filter(isOwn), (path) => this.#storage.delete(path))
  }

  /** Manifest lists, manifests and delete files. */
  async #filesOf(snapshots: readonly Snapshot[]): Promise<Set<string>> {
    const lists = new Set(snapshots.map((snapshot) => snapshot['manifest-list']))
    const manifests = new Map<string, Manifest>()
    await inParallel([...lists], async (list) => {
      for (const manifest of await readManifestList(this.#storage, list)) {
        manifests.set(manifest.manifest_path, manifest)
      }
    })
    const paths = lists.union(manifests)
    await inParallel(
      [...manifests.values()].filter(({ content }) => content === 1),
      async (manifest) => {
        for (const { file } of await readLiveFiles(this.#storage, manifest)) paths.add(file.file_path)
      },
    )
    return paths
  }
}

function maxAgeMsOf(table: Table): number {
  return numberProperty(table, MAX_AGE_PROPERTY, DEFAULT_MAX_AGE_MS)
}

function oldestFirst(table: Table): readonly Snapshot[] {
  return table.snapshots.toSorted((a, b) => a['timestamp-ms'] - b['timestamp-ms'])
}

function retainedSnapshots(table: Table, nowMs: number, maxCount: number): ReadonlySet<Long> {
  const byId = new Map(table.snapshots.map((snapshot) => [snapshot['snapshot-id'], snapshot]))
  const isYoung = (snapshot: Snapshot, maxAgeMs: Long): boolean => nowMs - snapshot['timestamp-ms'] <= maxAgeMs
  const young = oldestFirst(table).filter((snapshot) => isYoung(snapshot, maxAgeMsOf(table)))
  const retained = new Set(young.slice(-maxCount).map((snapshot) => snapshot['snapshot-id']))
  for (const ref of Object.values(table.refs)) {
    retained.add(ref['snapshot-id'])
    if (ref.type !== 'branch') continue
    const least = ref['min-snapshots-to-keep'] ?? numberProperty(table, 'history.expire.min-snapshots-to-keep', 1)
    let snapshot = byId.get(ref['snapshot-id'])
    for (let count = 0; snapshot !== undefined && count < byId.size; count++) {
      if (count >= least && !isYoung(snapshot, ref['max-snapshot-age-ms'] ?? Number.NEGATIVE_INFINITY)) break
      retained.add(snapshot['snapshot-id'])
      snapshot = byId.get(snapshot['parent-snapshot-id'] ?? -1)
    }
  }
  return retained
}
