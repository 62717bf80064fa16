/** Manifests list data files, and a snapshot's manifest list lists manifests. Both are Avro files. */
import { createHash, randomUUID } from 'node:crypto'
import { Decimal } from '@ottla/base'
import { encodeAvro, parseAvro } from '@ottla/schema/avro'
import { readContainer, writeContainer } from '../../avro/container.ts'
import type { Fields } from '../../data/values.ts'
import type { DataFile } from './data-file.ts'
import { type Long, numberProperty, type Properties, type Table } from './metadata.ts'
import { createPartitioners, type Partitioner } from './partitions.ts'
import { parseDecimalType, rangeOf, requirePrimitive, type Value } from './primitives.ts'
import { inParallel, newFileLocation, type Storage } from './storage.ts'

const STATUS_EXISTING = 0
const STATUS_ADDED = 1
const STATUS_DELETED = 2

const field = (id: number, name: string, type: unknown): Fields => ({ name, type, 'field-id': id })
const optionalField = (id: number, name: string, type: unknown): Fields => ({
  ...field(id, name, ['null', type]),
  default: null,
})
const recordSchema = (name: string, fields: readonly Fields[]): Fields => ({ type: 'record', name, fields })
const columnMapField = (id: number, name: string, key: number, type: string): Fields =>
  optionalField(id, name, {
    type: 'array',
    logicalType: 'map',
    items: recordSchema(`k${key}_v${key + 1}`, [field(key, 'key', 'int'), field(key + 1, 'value', type)]),
  })

const MANIFEST_LIST_FIELDS = [
  field(500, 'manifest_path', 'string'),
  field(501, 'manifest_length', 'long'),
  field(502, 'partition_spec_id', 'int'),
  field(517, 'content', 'int'),
  field(515, 'sequence_number', 'long'),
  field(516, 'min_sequence_number', 'long'),
  field(503, 'added_snapshot_id', 'long'),
  field(504, 'added_files_count', 'int'),
  field(505, 'existing_files_count', 'int'),
  field(506, 'deleted_files_count', 'int'),
  field(512, 'added_rows_count', 'long'),
  field(513, 'existing_rows_count', 'long'),
  field(514, 'deleted_rows_count', 'long'),
  optionalField(507, 'partitions', {
    type: 'array',
    'element-id': 508,
    items: recordSchema('r508', [
      field(509, 'contains_null', 'boolean'),
      optionalField(518, 'contains_nan', 'boolean'),
      optionalField(510, 'lower_bound', 'bytes'),
      optionalField(511, 'upper_bound', 'bytes'),
    ]),
  }),
  optionalField(519, 'key_metadata', 'bytes'),
]
const MANIFEST_LIST_SCHEMA = JSON.stringify(recordSchema('manifest_file', MANIFEST_LIST_FIELDS))

/** An entry of a manifest list. */
export interface Manifest extends Fields {
  readonly manifest_path: string
  readonly manifest_length: number
  readonly partition_spec_id: number
  /** 0 for data files, and 1 for delete files. */
  readonly content: 0 | 1
  readonly sequence_number: number
  readonly added_snapshot_id: Long
}

/** A manifest entry. Null fields are inherited from the manifest list. */
interface Entry {
  readonly status: number
  readonly snapshot_id: Long | null
  readonly sequence_number: number | null
  readonly file_sequence_number: number | null
  readonly data_file: DataFile & { readonly partition: Fields; readonly file_format: string }
}

export interface PartitionFile {
  readonly file: DataFile
  readonly partition: readonly (Value | null)[]
}

/** A file that belongs to a snapshot. */
export interface LiveFile extends PartitionFile {
  readonly file: Entry['data_file']
  readonly manifest: Manifest
}

/** The snapshot under construction. */
export interface NewSnapshot {
  readonly storage: Storage
  readonly table: Table
  readonly id: bigint
  readonly sequenceNumber: number
  /** The files that only this snapshot needs. */
  readonly written: string[]
}

/** Writes and merges the manifests for one schema, one partition spec and one kind of file. */
export class ManifestFormat {
  readonly partitioners: readonly Partitioner[]
  readonly content: Manifest['content']
  readonly #specId: number
  readonly #header: Properties
  readonly #schema: string
  /** The file name prefix of this format's manifests. */
  readonly #filePrefix: string

  constructor(table: Table, specId: number = table['default-spec-id'], content: Manifest['content'] = 0) {
    const spec = table['partition-specs'].find((candidate) => candidate['spec-id'] === specId)?.fields
    if (spec === undefined) throw new Error(`table ${table.name} is missing partition spec ${specId}`)
    this.partitioners = createPartitioners(table.schema, spec)
    this.content = content
    this.#specId = specId
    this.#header = {
      schema: JSON.stringify(table.schema),
      'schema-id': String(table.schema['schema-id']),
      'partition-spec': JSON.stringify(spec),
      'partition-spec-id': String(this.#specId),
      'format-version': '2',
      content: content === 0 ? 'data' : 'deletes',
    }
    const partition = this.partitioners.map((partitioner) => {
      const { avro } = requirePrimitive(partitioner.type)
      const isFixed = typeof avro !== 'string' && avro['type'] === 'fixed'
      return optionalField(
        partitioner['field-id'],
        avroName(partitioner.name),
        isFixed ? { ...avro, name: `f${partitioner['field-id']}` } : avro,
      )
    })
    const dataFile = recordSchema('r2', [
      field(134, 'content', 'int'),
      field(100, 'file_path', 'string'),
      field(101, 'file_format', 'string'),
      field(102, 'partition', recordSchema('r102', partition)),
      field(103, 'record_count', 'long'),
      field(104, 'file_size_in_bytes', 'long'),
      columnMapField(109, 'value_counts', 119, 'long'),
      columnMapField(110, 'null_value_counts', 121, 'long'),
      columnMapField(137, 'nan_value_counts', 138, 'long'),
      columnMapField(125, 'lower_bounds', 126, 'bytes'),
      columnMapField(128, 'upper_bounds', 129, 'bytes'),
    ])
    this.#schema = JSON.stringify(
      recordSchema('manifest_entry', [
        field(0, 'status', 'int'),
        optionalField(1, 'snapshot_id', 'long'),
        optionalField(3, 'sequence_number', 'long'),
        optionalField(4, 'file_sequence_number', 'long'),
        field(2, 'data_file', dataFile),
      ]),
    )
    this.#filePrefix = createHash('sha256').update(`${specId} ${content} ${this.#schema}`).digest('hex').slice(0, 8)
  }

  add(snapshot: NewSnapshot, files: readonly PartitionFile[]): Promise<Manifest> {
    const entries = files.map(({ file, partition: values }) => {
      const partition = this.partitioners.map(({ name, type }, index) => {
        const value = values[index] ?? null
        const decimal = parseDecimalType(type)
        return [
          avroName(name),
          decimal === null || value === null ? value : new Decimal(value as bigint, decimal.scale),
        ]
      })
      const data_file = {
        ...file,
        content: this.content,
        file_format: 'PARQUET',
        partition: Object.fromEntries(partition) as Fields,
      }
      return {
        status: STATUS_ADDED,
        snapshot_id: snapshot.id,
        sequence_number: null,
        file_sequence_number: null,
        data_file,
      }
    })
    return this.#write(snapshot, entries)
  }

  owns({ manifest_path: path }: Manifest): boolean {
    return path.startsWith(this.#filePrefix, path.lastIndexOf('/') + 1)
  }

  /** Rewrites a manifest of this format, marking the files at `paths` as deleted. */
  async remove(snapshot: NewSnapshot, manifest: Manifest, paths: ReadonlySet<string>): Promise<Manifest> {
    const { records } = await readFile(snapshot.storage, manifest.manifest_path)
    const entries = existingEntries(manifest, records).map((entry) =>
      paths.has(entry.data_file.file_path) ? { ...entry, status: STATUS_DELETED, snapshot_id: snapshot.id } : entry,
    )
    return await this.#write(snapshot, entries)
  }

  /** Merges small manifests of this format. Manifests from other writers are left untouched. */
  async merged(snapshot: NewSnapshot, manifests: readonly Manifest[]): Promise<readonly Manifest[]> {
    const { table, storage } = snapshot
    if (table.properties['commit.manifest-merge.enabled']?.toLowerCase() === 'false') return manifests
    const targetBytes = numberProperty(table, 'commit.manifest.target-size-bytes', 8 * 1024 * 1024)
    const small = manifests.filter((manifest) => this.owns(manifest) && manifest.manifest_length < targetBytes / 2)
    if (small.length < Math.max(2, numberProperty(table, 'commit.manifest.min-count-to-merge', 100))) return manifests
    let bytes = 0
    const chosen = small.filter(({ manifest_length: size }) => {
      bytes += size
      return bytes <= targetBytes
    })
    const entries: Entry[] = []
    const replaced = new Set<Manifest>()
    await inParallel(chosen, async (manifest) => {
      const { schema, records } = await readFile(storage, manifest.manifest_path)
      if (schema !== this.#schema) return
      replaced.add(manifest)
      for (const entry of existingEntries(manifest, records)) entries.push(entry)
    })
    if (entries.length === 0) return manifests
    return [await this.#write(snapshot, entries), ...manifests.filter((manifest) => !replaced.has(manifest))]
  }

  async #write(snapshot: NewSnapshot, entries: readonly Entry[]): Promise<Manifest> {
    const { table, id, sequenceNumber } = snapshot
    const path = newFileLocation(table, 'metadata', `${this.#filePrefix}${randomUUID().slice(8)}-m0.avro`)
    const length = await writeFile(snapshot, path, this.#schema, entries, this.#header)
    const withStatus = (status: number): Entry[] => entries.filter((entry) => entry.status === status)
    const rowCount = (status: number): number =>
      withStatus(status).reduce((sum, entry) => sum + entry.data_file.record_count, 0)
    const partitions = this.partitioners.map(({ name, type }) => {
      const values = entries.map(({ data_file }) => data_file.partition[avroName(name)] as Value | Decimal | null)
      const { nulls, nans, lower, upper } = rangeOf(
        values.map((value) => (value instanceof Decimal ? value.unscaled : value)),
      )
      const [lower_bound, upper_bound] = [lower, upper].map((bound) =>
        bound === null ? null : requirePrimitive(type).bytes(bound),
      )
      return { contains_null: nulls > 0, contains_nan: nans > 0, lower_bound, upper_bound }
    })
    return {
      manifest_path: path,
      manifest_length: length,
      partition_spec_id: this.#specId,
      content: this.content,
      sequence_number: sequenceNumber,
      min_sequence_number: entries.reduce((min, entry) => Math.min(min, entry.sequence_number ?? min), sequenceNumber),
      added_snapshot_id: id,
      added_files_count: withStatus(STATUS_ADDED).length,
      existing_files_count: withStatus(STATUS_EXISTING).length,
      deleted_files_count: withStatus(STATUS_DELETED).length,
      added_rows_count: rowCount(STATUS_ADDED),
      existing_rows_count: rowCount(STATUS_EXISTING),
      deleted_rows_count: rowCount(STATUS_DELETED),
      partitions,
    }
  }
}

/** The live entries, with their inherited fields filled in. */
function existingEntries(manifest: Manifest, records: readonly unknown[]): Entry[] {
  return (records as Entry[])
    .filter(({ status }) => status !== STATUS_DELETED)
    .map((entry) => ({
      status: STATUS_EXISTING,
      snapshot_id: entry.snapshot_id ?? manifest.added_snapshot_id,
      sequence_number: entry.sequence_number ?? manifest.sequence_number,
      file_sequence_number: entry.file_sequence_number ?? manifest.sequence_number,
      data_file: entry.data_file,
    }))
}

export async function readLiveFiles(storage: Storage, manifest: Manifest): Promise<LiveFile[]> {
  const { records } = await readFile(storage, manifest.manifest_path)
  return existingEntries(manifest, records).map(({ data_file: file }) => ({
    manifest,
    file,
    partition: Object.values(file.partition).map((value) =>
      value instanceof Decimal ? value.unscaled : (value as Value | null),
    ),
  }))
}

/** Resolves to the location of the new file. */
export async function writeManifestList(
  snapshot: NewSnapshot,
  parentId: Long | null,
  manifests: readonly Manifest[],
): Promise<string> {
  const path = newFileLocation(snapshot.table, 'metadata', `snap-${snapshot.id}-1-${randomUUID()}.avro`)
  await writeFile(snapshot, path, MANIFEST_LIST_SCHEMA, manifests, {
    'snapshot-id': String(snapshot.id),
    'parent-snapshot-id': String(parentId),
    'sequence-number': String(snapshot.sequenceNumber),
    'format-version': '2',
  })
  return path
}

export async function readManifestList(storage: Storage, path: string): Promise<Manifest[]> {
  const { schema, records } = await readFile(storage, path)
  // Writers agree on field ids, but not on field names.
  const { fields = [] } = JSON.parse(schema) as { fields?: readonly Fields[] }
  const names = MANIFEST_LIST_FIELDS.flatMap((readerField) => {
    const writerField = fields.find((field) => field['field-id'] === readerField['field-id'])
    return writerField === undefined ? [] : [[readerField['name'] as string, writerField['name'] as string] as const]
  })
  if (names[0]?.[0] !== 'manifest_path') throw new Error(`${path} is not a valid Iceberg manifest list`)
  // Format version 1 did not have these.
  const defaults = { content: 0, sequence_number: 0, min_sequence_number: 0 }
  return (records as Fields[]).map(
    (record) =>
      ({ ...defaults, ...Object.fromEntries(names.map(([to, from]) => [to, record[from]])) }) as unknown as Manifest,
  )
}

async function readFile(storage: Storage, path: string): ReturnType<typeof readContainer> {
  return await readContainer(await storage.get(path)).catch((cause: Error) => {
    throw new Error(`cannot read ${path}: ${cause.message}`, { cause })
  })
}

async function writeFile(
  { storage, written }: NewSnapshot,
  path: string,
  schema: string,
  records: readonly unknown[],
  header: Properties,
): Promise<number> {
  const type = parseAvro(schema)
  const encoded = records.map((record) => encodeAvro(type, record))
  const bytes = await writeContainer(schema, encoded, 'deflate', header)
  written.push(path)
  await storage.put(path, bytes)
  return bytes.length
}

/** Escapes as Iceberg's Java library does. */
function avroName(name: string): string {
  return name
    .replaceAll(/\W/g, (character) => `_x${character.charCodeAt(0).toString(16).toUpperCase()}`)
    .replace(/^\d/, '_$&')
}
