/** The uncommitted rows of a table, grouped by data file. */
import type { Fields } from '../../data/values.ts'
import type { DataFile } from './data-file.ts'
import type { ManifestFormat } from './manifests.ts'
import type { TableSchema } from './metadata.ts'
import type { Value } from './primitives.ts'
import { tupleKey } from './row-ids.ts'
import type { createRowReader } from './rows.ts'

/** The approximate memory of a change, apart from its id and fields. */
const CHANGE_OVERHEAD_BYTES = 128

/** A schema and partition spec. Rows keep the layout that they were converted for. */
export interface Layout {
  readonly key: string
  readonly schema: TableSchema
  readonly format: ManifestFormat
  readonly read: ReturnType<typeof createRowReader>
}

interface Origin {
  /** See `logKey`. */
  readonly source: string
  readonly offset: number
  readonly leaderEpoch: number | undefined
}

interface Row extends Origin {
  /** null for a row that is only appended. */
  readonly id: string | null
  readonly fields: Fields
  readonly size: number
}

/** The rows for one data file. */
interface FileGroup {
  readonly layout: Layout
  readonly partition: readonly (Value | null)[]
  rows: Row[]
  /** null until the rows are written, and reset when they change. */
  file: DataFile | null
}

export class RowBuffer {
  readonly #groups = new Map<string, FileGroup>()
  /** The last upsert or delete of each id. */
  readonly #latest = new Map<string, Origin>()
  #bytes = 0

  /** The approximate memory. 0 only if there is nothing to commit. */
  get bytes(): number {
    return this.#bytes
  }

  /** Includes superseded rows until the next `retain`. */
  get groups(): FileGroup[] {
    return [...this.#groups.values()]
  }

  /** The ids whose committed rows must be deleted. */
  changedIds(): Set<string> {
    return new Set(this.#latest.keys())
  }

  /** Throws a DataError if the row has no valid partition. */
  add(layout: Layout, row: Row): void {
    const partition = layout.format.partitioners.map(({ of }) => of(row.fields))
    const key = layout.key + tupleKey(partition)
    const group = this.#groups.get(key) ?? { layout, partition, rows: [], file: null }
    this.#groups.set(key, group)
    group.rows.push(row)
    group.file = null
    this.#bytes += row.size
    if (row.id !== null) this.supersede(row.id, row)
  }

  /** Deletes all earlier rows with this id, whether committed or buffered. */
  supersede(id: string, origin: Origin): void {
    this.#latest.set(id, origin)
    this.#bytes += id.length + CHANGE_OVERHEAD_BYTES
  }

  /** Also drops superseded rows. An id stays in one log, so if its last change is dropped, the earlier ones are too. */
  retain(isKept: (origin: Origin) => boolean): void {
    this.#bytes = 0
    for (const [id, origin] of this.#latest) {
      if (isKept(origin)) this.#bytes += id.length + CHANGE_OVERHEAD_BYTES
      else this.#latest.delete(id)
    }
    for (const [key, group] of this.#groups) {
      const rows = group.rows.filter((row) => (row.id === null ? isKept(row) : this.#latest.get(row.id) === row))
      if (rows.length < group.rows.length) Object.assign(group, { rows, file: null })
      if (rows.length === 0) this.#groups.delete(key)
      for (const { size } of rows) this.#bytes += size
    }
  }
}
