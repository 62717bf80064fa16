/** Adds snapshots to a table. */
import { randomBytes } from 'node:crypto'
import type { Catalog } from './catalog.ts'
import { type Manifest, type NewSnapshot, readManifestList, writeManifestList } from './manifests.ts'
import { branchHead, type Properties, type Snapshot, type Table } from './metadata.ts'
import type { FileChanges } from './position-deletes.ts'
import { inParallel, type Storage } from './storage.ts'

export interface SnapshotChange {
  readonly branch: string
  /** Receives the manifests of the parent snapshot. */
  readonly planFiles: (manifests: readonly Manifest[]) => Promise<FileChanges>
  readonly properties: Properties
  readonly nowMs: number
  /** Collects the locations of the new metadata files. */
  readonly written: string[]
}

/** Resolves to false, without committing, if the branch has moved since `table` was loaded. See `Catalog.commit`. */
export async function commitSnapshot(
  catalog: Catalog,
  storage: Storage,
  table: Table,
  change: SnapshotChange,
): Promise<boolean | null> {
  const { branch, planFiles, properties, nowMs, written } = change
  const parent = branchHead(table, branch)
  const parentId = parent?.['snapshot-id'] ?? null
  const id = randomBytes(8).readBigUInt64BE() >> 1n
  const next: NewSnapshot = { storage, table, id, sequenceNumber: table['last-sequence-number'] + 1, written }
  // A new branch begins with the rows of main.
  const base = parent ?? branchHead(table, 'main')
  const baseId = base?.['snapshot-id'] ?? null
  const inherited = base === undefined ? [] : await readManifestList(storage, base['manifest-list'])
  const files = await planFiles(inherited)
  const manifests = await writeManifests(next, inherited, files)
  const snapshot = {
    'snapshot-id': id,
    ...(baseId === null ? {} : { 'parent-snapshot-id': baseId }),
    'sequence-number': next.sequenceNumber,
    // Catalogs refuse a history that goes back in time.
    'timestamp-ms': Math.max(nowMs, table['last-updated-ms']),
    'manifest-list': await writeManifestList(next, baseId, manifests),
    'schema-id': table['current-schema-id'],
    summary: summaryOf(base, files),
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

async function writeManifests(
  next: NewSnapshot,
  inherited: readonly Manifest[],
  { added, removed }: FileChanges,
): Promise<Manifest[]> {
  const removals = Map.groupBy(removed, ({ manifest }) => manifest.manifest_path)
  const changed: Manifest[] = []
  await inParallel([...removals.values()], async (files) => {
    const { format, manifest } = files[0]!
    changed.push(await format.remove(next, manifest, new Set(files.map(({ file }) => file.file_path))))
  })
  const isEmpty = (manifest: Manifest): boolean =>
    manifest['added_files_count'] === 0 && manifest['existing_files_count'] === 0
  let unchanged: readonly Manifest[] = inherited.filter(
    (manifest) => !removals.has(manifest.manifest_path) && !isEmpty(manifest),
  )
  for (const [format, files] of Map.groupBy(added, (file) => file.format)) {
    changed.unshift(await format.add(next, files))
    unchanged = await format.merged(next, unchanged)
  }
  return [...changed, ...unchanged]
}

function totalsOf(files: FileChanges['added']): Readonly<Record<string, number>> {
  const data = files.filter(({ format }) => format.content === 0)
  const deletes = files.filter(({ format }) => format.content === 1)
  return {
    'data-files': data.length,
    records: data.reduce((sum, { file }) => sum + file.record_count, 0),
    'files-size': files.reduce((sum, { file }) => sum + file.file_size_in_bytes, 0),
    'delete-files': deletes.length,
    'position-deletes': deletes.reduce((sum, { file }) => sum + file.record_count, 0),
    'equality-deletes': 0,
  }
}

function summaryOf(parent: Snapshot | undefined, files: FileChanges): Properties {
  const [added, removed] = [totalsOf(files.added), totalsOf(files.removed)]
  // A concurrent compaction looks for conflicting deletes only in snapshots that are not appends.
  const isAppend = files.removed.length === 0 && added['delete-files'] === 0
  const summary: Record<string, string> = { operation: isAppend ? 'append' : 'overwrite' }
  for (const [name, addedCount] of Object.entries(added)) {
    const removedCount = removed[name]!
    const verb = name === 'data-files' || name === 'records' ? 'deleted' : 'removed'
    if (addedCount > 0) summary[`added-${name}`] = String(addedCount)
    if (removedCount > 0) summary[`${verb}-${name}`] = String(removedCount)
    const before = parent === undefined ? '0' : (parent.summary[`total-${name}`] ?? '')
    if (/^\d{1,19}$/.test(before)) summary[`total-${name}`] = String(BigInt(before) + BigInt(addedCount - removedCount))
  }
  return summary
}
