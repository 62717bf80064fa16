/** A growable buffer for decompressed bytes, with a size limit. */
import { CompressionError } from './codec.ts'
import { growWorkBuffer, takeOutput, workBuffer } from './work-buffer.ts'

export class OutputBuffer {
  private bytes: Buffer = workBuffer()
  private length = 0
  private readonly codec: string
  private readonly limit: number

  /** `limit` is in bytes. */
  constructor(codec: string, limit: number) {
    this.codec = codec
    this.limit = limit
  }

  /** The bytes left until the limit. */
  get remainingBytes(): number {
    return this.limit - this.length
  }

  append(block: Uint8Array): void {
    if (block.length > this.remainingBytes) throw this.tooLarge()
    const needed = this.length + block.length
    if (needed > this.bytes.length) {
      const capacity = Math.max(needed, 2 * this.bytes.length)
      this.bytes = growWorkBuffer(this.bytes, this.length, Math.min(this.limit, capacity))
    }
    this.bytes.set(block, this.length)
    this.length = needed
  }

  /** For `borrows` see `Codec`. */
  finish(borrows: boolean): Buffer {
    return takeOutput(this.bytes, this.length, borrows)
  }

  /** The error for an undecodable block: "too large" if the output limit may be the cause, otherwise "malformed". */
  blockError(wasLimited: boolean): CompressionError {
    return wasLimited ? this.tooLarge() : new CompressionError(`${this.codec}: malformed block`)
  }

  tooLarge(): CompressionError {
    return new CompressionError(`${this.codec}: the output is larger than ${this.limit} bytes`, true)
  }
}
