/** Reads the numbers and strings of MySQL's protocol. */
export class BinlogCursor {
  readonly #bytes: Buffer
  #position = 0

  constructor(bytes: Buffer) {
    this.#bytes = bytes
  }

  get isAtEnd(): boolean {
    return this.#position >= this.#bytes.length
  }

  skip(size: number): void {
    this.#position += size
  }

  /** A little-endian integer of 0 to 8 bytes. Loses precision above 2^53. */
  uint(size: number): number {
    const start = this.#position
    this.#position += size
    if (size <= 6) return size === 0 ? 0 : this.#bytes.readUIntLE(start, size)
    return Number(this.#bytes.readBigUInt64LE(start))
  }

  /** Big-endian. */
  uintBE(size: number): number {
    const start = this.#position
    this.#position += size
    return size === 0 ? 0 : this.#bytes.readUIntBE(start, size)
  }

  /** A length-encoded integer of 1 to 9 bytes. */
  length(): number {
    const first = this.uint(1)
    if (first < 0xfb) return first
    return this.uint({ 0xfc: 2, 0xfd: 3 }[first] ?? 8)
  }

  /** A length-prefixed, NUL-terminated string. */
  name(): string {
    const text = this.bytes(this.uint(1)).toString()
    this.skip(1)
    return text
  }

  bytes(size: number): Buffer {
    const start = this.#position
    this.#position += size
    return this.#bytes.subarray(start, this.#position)
  }

  rest(): Buffer {
    return this.bytes(this.#bytes.length - this.#position)
  }
}
