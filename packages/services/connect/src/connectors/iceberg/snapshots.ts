/** Adds snapshots to a table, and expires old ones. */
import { randomBytes } from 'node:crypto'
import type { Catalog } from './catalog.ts'
import {
  type Manifest,
  type ManifestFormat,
  type NewSnapshot,
  type PartitionFile,
  readManifestList,
  writeManifestList,
} from './manifests.ts'
import { branchHead, type Long, numberProperty, type Properties, type Snapshot, type Table } from './metadata.ts'
import { inParallel, newFileLocation, type Storage } from './storage.ts'

const DEFAULT_MAX_AGE_MS = 5 * 86_400_000

export interface Append {
  readonly branch: string
  readonly files: ReadonlyMap<ManifestFormat, readonly PartitionFile[]>
  /** Written to both the table properties and the snapshot summary. */
  readonly properties: Properties
  readonly nowMs: number
  /** Collects the locations of the new metadata files. */
  readonly written: string[]
}

/** Resolves to false, without committing, if the branch has moved since `table` was loaded. */
export async function commitAppend(catalog: Catalog, storage: Storage, table: Table, change: Append): Promise<boolean> {
  const { branch, files, properties, nowMs, written } = change
  const parent = branchHead(table, branch)
  const parentId = parent?.['snapshot-id'] ?? null
  const id = randomBytes(8).readBigUInt64BE() >> 1n
  const next: NewSnapshot = { storage, table, id, sequenceNumber: table['last-sequence-number'] + 1, written }
  // A new branch begins with the rows of main.
  const base = parent ?? branchHead(table, 'main')
  const baseId = base?.['snapshot-id'] ?? null
  let manifests: readonly Manifest[] = base === undefined ? [] : await readManifestList(storage, base['manifest-list'])
  for (const [format, added] of files) {
    manifests = [await format.add(next, added), ...(await format.merged(next, manifests))]
  }
  const snapshot = {
    'snapshot-id': id,
    ...(baseId === null ? {} : { 'parent-snapshot-id': baseId }),
    'sequence-number': next.sequenceNumber,
    // Catalogs refuse a history that goes back in time.
    'timestamp-ms': Math.max(nowMs, table['last-updated-ms']),
    'manifest-list': await writeManifestList(next, baseId, manifests),
    'schema-id': table['current-schema-id'],
    summary: { ...summaryOf(base, [...files.values()].flat()), ...properties },
  }
  return await catalog.commit(
    table,
    [{ type: 'assert-ref-snapshot-id', ref: branch, 'snapshot-id': parentId }],
    [
      { action: 'add-snapshot', snapshot },
      { ...table.refs[branch], action: 'set-snapshot-ref', 'ref-name': branch, type: 'branch', 'snapshot-id': id },
      { action: 'set-properties', updates: properties },
    ],
  )
}

function summaryOf(parent: Snapshot | undefined, files: readonly PartitionFile[]): Properties {
  const added = {
    'data-files': files.length,
    records: files.reduce((sum, { file }) => sum + file.record_count, 0),
    'files-size': files.reduce((sum, { file }) => sum + file.file_size_in_bytes, 0),
    'delete-files': 0,
    'position-deletes': 0,
    'equality-deletes': 0,
  }
  const summary: Record<string, string> = { operation: 'append' }
  for (const [name, count] of Object.entries(added)) {
    if (count > 0) summary[`added-${name}`] = String(count)
    const before = parent === undefined ? '0' : (parent.summary[`total-${name}`] ?? '')
    if (/^\d{1,19}$/.test(before)) summary[`total-${name}`] = String(BigInt(before) + BigInt(count))
  }
  return summary
}

export function maxSnapshotAgeMs(table: Table): number {
  return numberProperty(table, 'history.expire.max-snapshot-age-ms', DEFAULT_MAX_AGE_MS)
}

/**
 * Removes the snapshots that no retention rule keeps, and deletes the manifest lists and manifests that only they
 * have. It never deletes a data file.
 */
export async function expireSnapshots(catalog: Catalog, storage: Storage, table: Table, nowMs: number): Promise<void> {
  if (table.properties['gc.enabled']?.toLowerCase() === 'false') return
  const retained = retainedSnapshots(table, nowMs)
  const expired = table.snapshots.filter((snapshot) => !retained.has(snapshot['snapshot-id']))
  if (expired.length === 0) return
  const requirements = Object.entries(table.refs).map(([ref, { 'snapshot-id': id }]) => ({
    type: 'assert-ref-snapshot-id',
    ref,
    'snapshot-id': id,
  }))
  const update = { action: 'remove-snapshots', 'snapshot-ids': expired.map((snapshot) => snapshot['snapshot-id']) }
  if (!(await catalog.commit(table, requirements, [update]))) return
  const after = await catalog.load(table.name)
  if (after?.['table-uuid'] !== table['table-uuid']) return
  const unused = new Set<string>()
  const visit = (snapshots: readonly Snapshot[], see: (path: string) => void): Promise<void> =>
    inParallel(snapshots, async ({ 'manifest-list': list }) => {
      see(list)
      for (const manifest of await readManifestList(storage, list)) see(manifest.manifest_path)
    })
  await visit(expired, (path) => unused.add(path))
  await visit(after.snapshots, (path) => unused.delete(path))
  // Manifest lists are untrusted, and could point to any object.
  const folder = newFileLocation(table, 'metadata', '')
  const own = [...unused].filter((path) => path.startsWith(folder) && path.endsWith('.avro'))
  await inParallel(own, (path) => storage.delete(path))
}

function retainedSnapshots(table: Table, nowMs: number): ReadonlySet<Long> {
  const byId = new Map(table.snapshots.map((snapshot) => [snapshot['snapshot-id'], snapshot]))
  const isYoung = (snapshot: Snapshot, maxAgeMs: Long): boolean => nowMs - snapshot['timestamp-ms'] <= maxAgeMs
  const retained = new Set<Long>()
  for (const snapshot of table.snapshots) {
    if (isYoung(snapshot, maxSnapshotAgeMs(table))) retained.add(snapshot['snapshot-id'])
  }
  for (const ref of Object.values(table.refs)) {
    retained.add(ref['snapshot-id'])
    if (ref.type !== 'branch') continue
    const least = ref['min-snapshots-to-keep'] ?? numberProperty(table, 'history.expire.min-snapshots-to-keep', 1)
    let snapshot = byId.get(ref['snapshot-id'])
    for (let count = 0; snapshot !== undefined && count < byId.size; count++) {
      if (count >= least && !isYoung(snapshot, ref['max-snapshot-age-ms'] ?? maxSnapshotAgeMs(table))) break
      retained.add(snapshot['snapshot-id'])
      snapshot = byId.get(snapshot['parent-snapshot-id'] ?? -1)
    }
  }
  return retained
}
