/**
 * The bytes of a file in memory, in chunks, so that growing a file never copies all of it. Only the first chunk is ever
 * reallocated: most files (checkpoints, indexes, empty segments) are much smaller than one chunk.
 */
export class FileContent {
  #chunks: Buffer[] = []
  #size = 0

  get size(): number {
    return this.#size
  }

  write(bytes: Uint8Array, position: number): void {
    const end = position + bytes.length
    if (end > this.#size) this.#grow(end)
    let copied = 0
    while (copied < bytes.length) {
      const filePosition = position + copied
      const chunk = this.#chunks[Math.floor(filePosition / CHUNK_BYTES)]!
      const chunkOffset = filePosition % CHUNK_BYTES
      const length = Math.min(bytes.length - copied, CHUNK_BYTES - chunkOffset)
      if (copied === 0 && length === bytes.length) chunk.set(bytes, chunkOffset)
      else chunk.set(bytes.subarray(copied, copied + length), chunkOffset)
      copied += length
    }
  }

  /** Returns the number of bytes copied into `target`. It is smaller than `target` only at the end of the file. */
  read(target: Uint8Array, position: number): number {
    const total = Math.max(0, Math.min(target.length, this.#size - position))
    let copied = 0
    while (copied < total) {
      const filePosition = position + copied
      const chunkOffset = filePosition % CHUNK_BYTES
      const length = Math.min(total - copied, CHUNK_BYTES - chunkOffset)
      target.set(
        this.#chunks[Math.floor(filePosition / CHUNK_BYTES)]!.subarray(chunkOffset, chunkOffset + length),
        copied,
      )
      copied += length
    }
    return total
  }

  truncate(size: number): void {
    if (size > this.#size) {
      this.#grow(size)
      return
    }
    const previousSize = this.#size
    this.#chunks.length = Math.ceil(size / CHUNK_BYTES)
    this.#size = size
    // If the file grows again past its old end, that part must read as zeros.
    const last = this.#chunks.at(-1)
    if (last !== undefined && previousSize > size && size % CHUNK_BYTES !== 0) last.fill(0, size % CHUNK_BYTES)
  }

  copy(): FileContent {
    const copy = new FileContent()
    copy.#chunks = this.#chunks.map((chunk) => Buffer.from(chunk))
    copy.#size = this.#size
    return copy
  }

  #grow(size: number): void {
    const count = Math.ceil(size / CHUNK_BYTES)
    const first = this.#chunks[0]
    const firstChunkBytes = Math.min(size, CHUNK_BYTES)
    if (first === undefined || first.length < firstChunkBytes) {
      const capacity =
        count > 1 ? CHUNK_BYTES : Math.min(CHUNK_BYTES, Math.max(MIN_CHUNK_BYTES, nextPowerOfTwo(firstChunkBytes)))
      const grown = Buffer.alloc(capacity)
      if (first !== undefined) first.copy(grown)
      this.#chunks[0] = grown
    }
    while (this.#chunks.length < count) this.#chunks.push(Buffer.alloc(CHUNK_BYTES))
    this.#size = size
  }
}

const CHUNK_BYTES = 256 * 1024
const MIN_CHUNK_BYTES = 256

function nextPowerOfTwo(value: number): number {
  return 2 ** Math.ceil(Math.log2(value))
}
