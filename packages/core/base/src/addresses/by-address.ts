/** Connections grouped by client address, oldest first. A full server evicts from the busiest address. */
export class ByAddress<T> {
  readonly #addresses = new Map<string, Set<T>>()
  /** The groups by their size, so that `busiest` takes constant time however many addresses there are. */
  readonly #groupsBySize = new Map<number, Set<Set<T>>>()
  #largestSize = 0
  #size = 0

  get size(): number {
    return this.#size
  }

  countOf(address: string): number {
    return this.#addresses.get(address)?.size ?? 0
  }

  add(address: string, item: T): void {
    const items = this.#addresses.get(address) ?? new Set()
    if (items.has(item)) return
    this.#addresses.set(address, items.add(item))
    this.#resized(items, 1)
  }

  delete(address: string, item: T): void {
    const items = this.#addresses.get(address)
    if (items?.delete(item) !== true) return
    if (items.size === 0) this.#addresses.delete(address)
    this.#resized(items, -1)
  }

  /** The connections of the address with the most connections. */
  busiest(): ReadonlySet<T> {
    const [largest] = this.#groupsBySize.get(this.#largestSize) ?? []
    return largest ?? new Set()
  }

  #resized(items: Set<T>, change: 1 | -1): void {
    const groups = this.#groupsBySize
    const { size } = items
    this.#size += change
    const former = groups.get(size - change)
    if (former?.delete(items) === true && former.size === 0) groups.delete(size - change)
    if (size > 0) groups.set(size, (groups.get(size) ?? new Set<Set<T>>()).add(items))
    if (size > this.#largestSize || !groups.has(this.#largestSize)) this.#largestSize = size
  }
}
