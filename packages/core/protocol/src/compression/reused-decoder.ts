/**
 * A node:zlib decoder that is reused across batches. `gunzipSync` and `zstdDecompressSync` create a stream per call,
 * which doubles the time for a 10 KB batch.
 *
 * Node has no public API for synchronous reuse, so this class uses two internal stream members, unchanged from Node 20
 * to 24. If they are missing or the input is irregular, `decode` returns null, and the caller falls back to the public
 * function, which also reports any error.
 */
import { largerWorkBuffer, resultOf, workBuffer } from './work-buffer.ts'

interface Stream {
  readonly destroyed: boolean
  on(event: 'error', listener: () => void): this
  readonly _handle?: {
    writeSync?(flush: number, from: Buffer, at: number, length: number, to: Buffer, toAt: number, room: number): void
    reset?(): void
  } | null
  /** After a call: the unused bytes of the output, and those of the input. */
  readonly _writeState?: Uint32Array
}

export class ReusedDecoder {
  readonly #create: () => Stream
  readonly #finish: number
  #stream: Stream | null = null

  /** `finishFlag` is the flush mode that marks the end of the input. */
  constructor(create: () => Stream, finish: number) {
    this.#create = create
    this.#finish = finish
  }

  /**
   * Returns null if `bytes` is corrupt, has more bytes after its end, or gives more than `maxOutput` bytes. For
   * `borrows` see `Codec`.
   */
  decode(bytes: Buffer, maxOutput: number, borrows = false): Buffer | null {
    // An error destroys the stream. The public function reports the same error later, so nobody needs the event.
    if (this.#stream?.destroyed !== false) this.#stream = this.#create().on('error', () => {})
    const stream = this.#stream
    const { _handle: handle, _writeState: unused } = stream
    if (handle?.writeSync === undefined || handle.reset === undefined || unused === undefined) return null
    let output = workBuffer()
    let written = 0
    let left = bytes.length
    for (;;) {
      // The work buffer may be much larger than the limit. One more byte shows that the output is too large.
      const end = Math.min(output.length, maxOutput + 1)
      handle.writeSync(this.#finish, bytes, bytes.length - left, left, output, written, end - written)
      if (stream.destroyed) return null
      written = end - (unused[0] as number)
      left = unused[1] as number
      if (written < end || written > maxOutput) break
      output = largerWorkBuffer(output, written, Math.min(2 * written, maxOutput + 1))
    }
    handle.reset()
    if (left > 0 || written > maxOutput) return null
    return resultOf(output, written, borrows)
  }
}
