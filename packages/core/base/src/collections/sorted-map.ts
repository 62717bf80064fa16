/** A chunk of sorted keys is split when it exceeds this size. */
const MAX_CHUNK_SIZE = 256

/**
 * A map that can also list its keys in their order. It sorts only after the first call that needs the order, so it is
 * as fast as a `Map` until then.
 */
export class SortedMap<V> {
  readonly #values = new Map<string, V>()
  /** All keys, sorted, in non-empty chunks. */
  #chunks: string[][] | null = null

  get size(): number {
    return this.#values.size
  }

  get(key: string): V | undefined {
    return this.#values.get(key)
  }

  set(key: string, value: V): void {
    const { size } = this.#values
    this.#values.set(key, value)
    if (this.#chunks === null || this.#values.size === size) return
    const index = Math.min(findChunk(this.#chunks, key), this.#chunks.length - 1)
    const chunk = this.#chunks[index]
    if (chunk === undefined) {
      this.#chunks.push([key])
    } else {
      chunk.splice(lowerBound(chunk, key), 0, key)
      if (chunk.length > MAX_CHUNK_SIZE) this.#chunks.splice(index + 1, 0, chunk.splice(MAX_CHUNK_SIZE / 2))
    }
  }

  delete(key: string): void {
    if (!this.#values.delete(key) || this.#chunks === null) return
    const index = findChunk(this.#chunks, key)
    const chunk = this.#chunks[index]!
    if (chunk.length === 1) this.#chunks.splice(index, 1)
    else chunk.splice(lowerBound(chunk, key), 1)
  }

  /** Deletes all keys less than `key`. */
  deleteBefore(key: string): void {
    const chunks = this.#chunks
    // Sorting would slow down every later insertion.
    if (chunks === null) {
      for (const old of this.#values.keys()) {
        if (old < key) this.#values.delete(old)
      }
      return
    }
    const removed = chunks.splice(0, findChunk(chunks, key))
    if (chunks.length > 0) removed.push(chunks[0]!.splice(0, lowerBound(chunks[0]!, key)))
    for (const chunk of removed) {
      for (const old of chunk) this.#values.delete(old)
    }
  }

  /** The smallest key greater than or equal to `key`. */
  ceiling(key: string): string | undefined {
    const chunks = this.#sortedChunks()
    const chunk = chunks[findChunk(chunks, key)]
    return chunk?.[lowerBound(chunk, key)]
  }

  /** The keys in `[from, to)`, in ascending order. The map may be modified during iteration. */
  *keys(from: string, to: string): Generator<string, undefined> {
    for (let key = this.ceiling(from); key !== undefined && key < to; key = this.ceiling(`${key}\0`)) yield key
  }

  /** All keys with their values, in any order. */
  entries(): Iterable<[string, V]> {
    return this.#values.entries()
  }

  #sortedChunks(): string[][] {
    if (this.#chunks !== null) return this.#chunks
    const keys = [...this.#values.keys()].sort()
    this.#chunks = []
    for (let index = 0; index < keys.length; index += MAX_CHUNK_SIZE) {
      this.#chunks.push(keys.slice(index, index + MAX_CHUNK_SIZE))
    }
    return this.#chunks
  }
}

/** Returns the index of the first chunk whose last key is at least `key`. */
function findChunk(chunks: readonly (readonly string[])[], key: string): number {
  let from = 0
  for (let to = chunks.length; from < to;) {
    const middle = (from + to) >> 1
    const chunk = chunks[middle]!
    if (chunk[chunk.length - 1]! < key) from = middle + 1
    else to = middle
  }
  return from
}

/** The index of the first key greater than or equal to `key`. */
export function lowerBound(keys: readonly string[], key: string): number {
  let from = 0
  for (let to = keys.length; from < to;) {
    const middle = (from + to) >> 1
    if (keys[middle]! < key) from = middle + 1
    else to = middle
  }
  return from
}
