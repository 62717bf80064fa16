/**
 * Deletes rows by id, with position delete files. Equality deletes would need no lookup, but several engines refuse to
 * read them. See docs/design/services.md.
 *
 * Each data file has at most one of our delete files, which is replaced as it grows. Deletes by other engines are not
 * read, because deleting a position twice is harmless.
 */
import { crc32 } from 'node:zlib'
import { LruCache } from '@ottla/base'
import { ConfigError } from '../../errors.ts'
import { type DataFile, DELETE_FILE_SUFFIX, writeDataFile } from './data-file.ts'
import { type LiveFile, type Manifest, ManifestFormat, type PartitionFile, readLiveFiles } from './manifests.ts'
import { type Leaf, leavesOf, type StructType, type Table } from './metadata.ts'
import { readColumns } from './read-columns.ts'
import { tupleKey } from './row-ids.ts'
import { inParallel, type Storage } from './storage.ts'

const FILE_PATH_ID = 2147483546
const DELETE_SCHEMA: StructType = {
  type: 'struct',
  fields: [
    { id: FILE_PATH_ID, name: 'file_path', required: true, type: 'string' },
    { id: 2147483545, name: 'pos', required: true, type: 'long' },
  ],
}
/** Readers match a delete file to its data file by the bounds of the path. */
const DELETE_METRICS = { 'write.metadata.metrics.column.file_path': 'full' }

const CACHE_BYTES = 64 * 1024 * 1024
const CACHE_ENTRY_BYTES = 256
const MAX_CACHED_FILES = 20_000

export interface FileChanges {
  readonly added: readonly (PartitionFile & { readonly format: ManifestFormat })[]
  readonly removed: readonly (LiveFile & { readonly format: ManifestFormat })[]
}

export interface DeleteRequest {
  readonly table: Table
  /** Those of the parent snapshot. The result is valid only on top of it. */
  readonly manifests: readonly Manifest[]
  readonly columns: readonly Leaf[]
  /** See `tupleKey`. */
  readonly ids: ReadonlySet<string>
  readonly codec: string | null
  /** Collects the locations of new files. */
  readonly written: string[]
}

export class PositionDeletes {
  readonly #storage: Storage
  /** Files are immutable, so their locations are safe cache keys. */
  readonly #filesByManifest = new LruCache<string, readonly LiveFile[]>({
    maxSize: MAX_CACHED_FILES,
    sizeOf: ({ length }) => length + 1,
  })
  /** For a data file, the hash of each row's id. For a delete file, its positions. */
  readonly #contents = new LruCache<string, Uint32Array>({
    maxSize: CACHE_BYTES,
    sizeOf: ({ byteLength }) => byteLength + CACHE_ENTRY_BYTES,
  })

  constructor(storage: Storage) {
    this.#storage = storage
  }

  /** Writes delete files for the rows with these ids. */
  async write(request: DeleteRequest): Promise<FileChanges> {
    const { table, manifests, columns, ids } = request
    const formatOf = formatsOf(table)
    const isOwn = ({ manifest }: LiveFile): boolean =>
      formatOf(manifest.partition_spec_id, manifest.content).owns(manifest)
    const files = await this.#liveFiles(manifests)
    const ownDeletes = new Map(
      files
        .filter((live) => live.manifest.content === 1 && isOwn(live))
        .map((live) => [referencedPath(live.file), live]),
    )
    const mayContainIds = boundsFilter(columns, ids)
    const hashes = new Set(Array.from(ids, hashOf))
    const added: FileChanges['added'][number][] = []
    const removed: FileChanges['removed'][number][] = []
    const candidates = files.filter(({ manifest, file }) => manifest.content === 0 && mayContainIds(file))
    await inParallel(candidates, async (data) => {
      const previous = ownDeletes.get(data.file.file_path)
      const positions = await this.#positionsToDelete(request, hashes, data, previous)
      if (positions === null) return
      const specId = data.manifest.partition_spec_id
      if (previous !== undefined) removed.push({ ...previous, format: formatOf(specId, 1) })
      if (positions.length === data.file.record_count && isOwn(data)) {
        removed.push({ ...data, format: formatOf(specId, 0) })
        return
      }
      const file = await this.#writeDeleteFile(request, data.file.file_path, positions)
      added.push({ file, partition: data.partition, format: formatOf(specId, 1) })
    })
    return { added, removed }
  }

  /** Reads every data file. The result can include ids whose rows are deleted already. */
  async findIds(
    manifests: readonly Manifest[],
    columns: readonly Leaf[],
    matches: (id: string) => boolean,
  ): Promise<Set<string>> {
    const ids = new Set<string>()
    const files = (await this.#liveFiles(manifests)).filter(({ manifest }) => manifest.content === 0)
    await inParallel(files, ({ file }) =>
      readColumns(this.#storage, requireParquet(file), columns, (values) => {
        const id = tupleKey(values)
        if (matches(id)) ids.add(id)
      }),
    )
    return ids
  }

  async #liveFiles(manifests: readonly Manifest[]): Promise<LiveFile[]> {
    const files: (readonly LiveFile[])[] = []
    await inParallel(manifests, async (manifest) => {
      const live = this.#filesByManifest.get(manifest.manifest_path) ?? (await readLiveFiles(this.#storage, manifest))
      this.#filesByManifest.set(manifest.manifest_path, live)
      files.push(live)
    })
    return files.flat()
  }

  /** The sorted positions, including those of `previous`. null if there are no new ones. */
  async #positionsToDelete(
    { columns, ids }: DeleteRequest,
    hashes: ReadonlySet<number>,
    { file }: LiveFile,
    previous: LiveFile | undefined,
  ): Promise<Uint32Array | null> {
    requireParquet(file)
    const deleted = new Set(previous === undefined ? [] : await this.#readPositions(previous.file))
    const cached = this.#contents.get(file.file_path)
    if (cached?.every((hash, position) => !hashes.has(hash) || deleted.has(position))) return null
    const previousCount = deleted.size
    const rowHashes = new Uint32Array(file.record_count)
    await readColumns(this.#storage, file, columns, (values, position) => {
      const id = tupleKey(values)
      rowHashes[position] = hashOf(id)
      if (ids.has(id)) deleted.add(position)
    })
    this.#contents.set(file.file_path, rowHashes)
    return deleted.size === previousCount ? null : Uint32Array.from(deleted).sort()
  }

  async #readPositions(file: DataFile): Promise<Uint32Array> {
    const cached = this.#contents.get(file.file_path)
    if (cached !== undefined) return cached
    const positions = new Uint32Array(file.record_count)
    await readColumns(this.#storage, file, leavesOf(DELETE_SCHEMA).slice(1), ([position], index) => {
      positions[index] = Number(position)
    })
    this.#contents.set(file.file_path, positions)
    return positions
  }

  async #writeDeleteFile(
    { table, codec, written }: DeleteRequest,
    dataPath: string,
    positions: Uint32Array,
  ): Promise<DataFile> {
    const rows = Array.from(positions, (position) => ({ file_path: dataPath, pos: BigInt(position) }))
    const properties = { ...table.properties, ...DELETE_METRICS }
    const file = await writeDataFile(
      this.#storage,
      { ...table, properties },
      DELETE_SCHEMA,
      rows,
      codec,
      DELETE_FILE_SUFFIX,
    )
    written.push(file.file_path)
    this.#contents.set(file.file_path, positions)
    return file
  }
}

function requireParquet(file: LiveFile['file']): DataFile {
  if (file.file_format.toUpperCase() === 'PARQUET') return file
  throw new ConfigError(
    `cannot find the rows to replace: ${file.file_path} is not a Parquet file. Rewrite the data files`,
  )
}

const hashOf = (id: string): number => crc32(id)

/** A delete file must have the partition spec of its data file, which may be an old one. */
function formatsOf(table: Table): (specId: number, content: 0 | 1) => ManifestFormat {
  const formats = new Map<string, ManifestFormat>()
  return (specId, content) => {
    const key = `${specId} ${content}`
    if (!formats.has(key)) formats.set(key, new ManifestFormat(table, specId, content))
    return formats.get(key)!
  }
}

function boundOf(bounds: DataFile['lower_bounds'] | null, columnId: number): Buffer | undefined {
  const bound = bounds?.find(({ key }) => key === columnId)
  return bound && Buffer.from(bound.value)
}

function referencedPath(deleteFile: DataFile): string | undefined {
  return boundOf(deleteFile.lower_bounds, FILE_PATH_ID)?.toString()
}

/** Skips files by the bounds of integer and temporal id columns, so that new serial ids need no lookup. */
function boundsFilter(columns: readonly Leaf[], ids: ReadonlySet<string>): (file: DataFile) => boolean {
  const tuples = Array.from(ids, (id) => JSON.parse(id) as (string | null)[])
  const filters = columns.flatMap(({ id, type }, index) => {
    if (!/^(?:int|long|date|time.*)$/.test(type) || tuples.some((tuple) => tuple[index] === null)) return []
    const sorted = BigInt64Array.from(tuples, (tuple) => BigInt(tuple[index]!)).sort()
    return (file: DataFile): boolean => {
      const [lower, upper] = [boundOf(file.lower_bounds, id), boundOf(file.upper_bounds, id)]
      return lower === undefined || upper === undefined || hasValueBetween(sorted, integerOf(lower), integerOf(upper))
    }
  })
  return (file) => filters.every((filter) => filter(file))
}

/** A file from before a promotion to long has bounds of four bytes. */
function integerOf(bound: Buffer): bigint {
  return bound.length === 4 ? BigInt(bound.readInt32LE()) : bound.readBigInt64LE()
}

function hasValueBetween(sorted: BigInt64Array, lower: bigint, upper: bigint): boolean {
  let [from, to] = [0, sorted.length]
  while (from < to) {
    const middle = (from + to) >>> 1
    if (sorted[middle]! < lower) from = middle + 1
    else if (sorted[middle]! > upper) to = middle
    else return true
  }
  return false
}
