/** A chunk of sorted keys is split when it exceeds this size. */
const MAX_PART = 256

/**
 * A map that can also list its keys in their order. It sorts only after the first call that needs the order, so it is
 * as fast as a `Map` until then.
 */
export class SortedMap<V> {
  readonly #values = new Map<string, V>()
  /** All keys, sorted, in non-empty chunks. */
  #parts: string[][] | null = null

  get size(): number {
    return this.#values.size
  }

  get(key: string): V | undefined {
    return this.#values.get(key)
  }

  set(key: string, value: V): void {
    const { size } = this.#values
    this.#values.set(key, value)
    if (this.#parts === null || this.#values.size === size) return
    const at = Math.min(partOf(this.#parts, key), this.#parts.length - 1)
    const part = this.#parts[at]
    if (part === undefined) this.#parts.push([key])
    else {
      part.splice(placeOf(part, key), 0, key)
      if (part.length > MAX_PART) this.#parts.splice(at + 1, 0, part.splice(MAX_PART / 2))
    }
  }

  delete(key: string): void {
    if (!this.#values.delete(key) || this.#parts === null) return
    const at = partOf(this.#parts, key)
    const part = this.#parts[at]!
    if (part.length === 1) this.#parts.splice(at, 1)
    else part.splice(placeOf(part, key), 1)
  }

  /** Deletes all keys before this one. */
  deleteBefore(key: string): void {
    const parts = this.#sorted()
    const gone = parts.splice(0, partOf(parts, key))
    if (parts.length > 0) gone.push(parts[0]!.splice(0, placeOf(parts[0]!, key)))
    for (const part of gone) for (const old of part) this.#values.delete(old)
  }

  /** Returns the first key that is not before this one. */
  ceiling(key: string): string | undefined {
    const parts = this.#sorted()
    const part = parts[partOf(parts, key)]
    return part?.[placeOf(part, key)]
  }

  /** The keys in `[from, to)`, in their order. The map may change meanwhile. */
  *keys(from: string, to: string): Generator<string, undefined> {
    for (let key = this.ceiling(from); key !== undefined && key < to; key = this.ceiling(`${key}\0`)) yield key
  }

  /** All keys with their values, in any order. */
  entries(): Iterable<[string, V]> {
    return this.#values.entries()
  }

  #sorted(): string[][] {
    if (this.#parts !== null) return this.#parts
    const keys = [...this.#values.keys()].sort()
    this.#parts = []
    for (let at = 0; at < keys.length; at += MAX_PART) this.#parts.push(keys.slice(at, at + MAX_PART))
    return this.#parts
  }
}

/** Returns the index of the first chunk whose last key is at least `key`. */
function partOf(parts: readonly (readonly string[])[], key: string): number {
  let from = 0
  for (let to = parts.length; from < to; ) {
    const middle = (from + to) >> 1
    const part = parts[middle]!
    if (part[part.length - 1]! < key) from = middle + 1
    else to = middle
  }
  return from
}

/** Returns the index of the first key that is not before this one. */
function placeOf(keys: readonly string[], key: string): number {
  let from = 0
  for (let to = keys.length; from < to; ) {
    const middle = (from + to) >> 1
    if (keys[middle]! < key) from = middle + 1
    else to = middle
  }
  return from
}
