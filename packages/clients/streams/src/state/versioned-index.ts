import type { Stored } from './store.ts'
import { lengthPrefixedKey, prefixUpperBound } from './table.ts'
import { decodeStored, VERSION_LENGTH, VersionedStore } from './versioned-store.ts'

export interface IndexOptions<V> {
  /** Its last occurrence in a key separates the indexed value from the primary key. Must be ASCII. */
  readonly separator: string
  /** Chooses among matching rows with equal timestamps. The greatest wins. */
  compare(left: V, right: V): number
  /** Receives the number of rows that a lookup has visited so far, and may throw to bound it. */
  onVisit(rows: number): void
}

/**
 * A secondary index over the history of a table. Writes name an indexed value and a primary key. Reads name only the
 * value, and return the newest row that had it at a given time. Each row has its own versions, so the order in which
 * the updates of different rows arrive does not matter.
 */
export class VersionedIndex<K, V> extends VersionedStore<K, V> {
  readonly #options: IndexOptions<V>

  constructor(options: IndexOptions<V>, ...store: ConstructorParameters<typeof VersionedStore<K, V>>) {
    super(...store)
    this.#options = options
  }

  override getById(id: string, asOf: number = Number.POSITIVE_INFINITY): Stored | null {
    let newest: Stored | null = null
    for (const prefix of this.rowPrefixes(id)) {
      const version = this.versionAt(prefix, asOf)
      if (version !== null && (newest === null || this.#compare(version, newest) > 0)) newest = version
    }
    return newest
  }

  protected override prefixOf(id: string): string {
    const split = id.lastIndexOf(this.#options.separator)
    return lengthPrefixedKey(id.slice(0, split)) + lengthPrefixedKey(id.slice(split))
  }

  #compare(left: Stored, right: Stored): number {
    return left.timestamp - right.timestamp || this.#options.compare(this.decode(left), this.decode(right))
  }

  /** Visits the rows that have had a value, and forgets those that lost it before the retained history. */
  protected override *rowPrefixes(id: string): Generator<string> {
    const end = prefixUpperBound(lengthPrefixedKey(id))
    let visited = 0
    for (let from = lengthPrefixedKey(id); ;) {
      const [newest] = this.table.range(from, end)
      if (newest === undefined) return
      const prefix = newest.id.slice(0, -VERSION_LENGTH)
      from = prefixUpperBound(prefix)
      if (decodeStored(newest) === null && newest.timestamp < this.historyStart) {
        for (const version of this.versions(prefix, Infinity)) this.table.set(version.id, null, 0)
      } else {
        this.#options.onVisit(++visited)
        yield prefix
      }
    }
  }
}
