/** A tagged field that the tables do not contain. It is kept and written back unchanged. */
export interface UnknownTag {
  readonly tag: number
  /** The payload without its size. */
  readonly data: Buffer
}

/**
 * A tagged field that was read. It creates the view of its payload only on demand: a view takes several times the
 * memory of this object, is rarely needed, and a peer may send thousands of tags.
 */
export class ReceivedTag implements UnknownTag {
  readonly tag: number
  readonly #buffer: Buffer
  readonly #start: number
  readonly #end: number

  constructor(tag: number, buffer: Buffer, start: number, end: number) {
    this.tag = tag
    this.#buffer = buffer
    this.#start = start
    this.#end = end
  }

  get data(): Buffer {
    return this.#buffer.subarray(this.#start, this.#end)
  }
}
