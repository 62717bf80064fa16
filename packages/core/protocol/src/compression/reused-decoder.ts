/**
 * A node:zlib decoder that is reused across batches. `gunzipSync` and `zstdDecompressSync` create a stream per call,
 * which doubles the time for a 10 KB batch.
 *
 * Node has no public API for synchronous reuse, so this class uses two internal stream members. If they are missing
 * or the input is irregular, `decode` returns null, and the caller falls back to the public function, which also
 * reports any error.
 */
import { growWorkBuffer, takeOutput, workBuffer } from './work-buffer.ts'

interface ZlibStream {
  readonly destroyed: boolean
  on(event: 'error', listener: () => void): this
  readonly _handle?: {
    writeSync?(
      flush: number,
      from: Buffer,
      position: number,
      length: number,
      to: Buffer,
      toAt: number,
      remainingBytes: number,
    ): void
    reset?(): void
  } | null
  /** After a call: the unused bytes of the output, and those of the input. */
  readonly _writeState?: Uint32Array
}

export class ReusedDecoder {
  readonly #create: () => ZlibStream
  readonly #finishFlag: number
  #stream: ZlibStream | null = null

  /** `finishFlag` is the flush mode that marks the end of the input. */
  constructor(create: () => ZlibStream, finishFlag: number) {
    this.#create = create
    this.#finishFlag = finishFlag
  }

  /**
   * Returns null if `bytes` is corrupt, has more bytes after its end, or gives more than `maxOutput` bytes. For
   * `borrows` see `Codec`.
   */
  decode(bytes: Buffer, maxOutput: number, borrows = false): Buffer | null {
    // An error destroys the stream. The public function reports the same error later, so nobody needs the event.
    if (this.#stream?.destroyed !== false) this.#stream = this.#create().on('error', () => {})
    const stream = this.#stream
    const { _handle: handle, _writeState: writeState } = stream
    if (handle?.writeSync === undefined || handle.reset === undefined || writeState === undefined) return null
    let output = workBuffer()
    let written = 0
    let inputLeft = bytes.length
    for (;;) {
      // The work buffer may be much larger than the limit. One more byte shows that the output is too large.
      const end = Math.min(output.length, maxOutput + 1)
      handle.writeSync(this.#finishFlag, bytes, bytes.length - inputLeft, inputLeft, output, written, end - written)
      if (stream.destroyed) return null
      written = end - (writeState[0] as number)
      inputLeft = writeState[1] as number
      if (written < end || written > maxOutput) break
      output = growWorkBuffer(output, written, Math.min(2 * written, maxOutput + 1))
    }
    handle.reset()
    if (inputLeft > 0 || written > maxOutput) return null
    return takeOutput(output, written, borrows)
  }
}
