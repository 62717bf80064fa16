/**
 * Work that waits until an offset is reached: replies at commit, acknowledgements at the high watermark. It is a linked
 * list because a completed item must become garbage at once: its callback holds a whole request.
 */
export class DeferredQueue {
  #first: Deferred | null = null
  #last: Deferred | null = null
  #size = 0

  get size(): number {
    return this.#size
  }

  /** `offset` must not be lower than the offset of an item added before. `done(error)` is called exactly once. */
  add(offset: number, done: (error: Error | null) => void): void {
    const item = { offset, done, next: null }
    if (this.#last === null) this.#first = item
    else this.#last.next = item
    this.#last = item
    this.#size++
  }

  /** Completes everything that waits for an offset up to and including `offset`, in order of arrival. */
  completeTo(offset: number): void {
    while (this.#first !== null && this.#first.offset <= offset) this.#shift().done(null)
  }

  /**
   * Fails all work that waits for an offset of at least `offset`, because the log was truncated there. 0 fails
   * everything.
   */
  failFrom(offset: number, error: Error): void {
    const items = Array.from({ length: this.#size }, () => this.#shift())
    for (const item of items) if (item.offset < offset) this.add(item.offset, item.done)
    for (const item of items) if (item.offset >= offset) item.done(error)
  }

  #shift(): Deferred {
    const item = this.#first!
    this.#first = item.next
    if (item.next === null) this.#last = null
    // A dead item in V8's old generation would keep all later ones alive.
    item.next = null
    this.#size--
    return item
  }
}

interface Deferred {
  readonly offset: number
  readonly done: (error: Error | null) => void
  next: Deferred | null
}
