import { bodyTooLarge, MAX_BODY_BYTES } from '@ottla/http'
import { GatewayError } from '../errors.ts'

const QUOTE = 0x22
const BACKSLASH = 0x5c
const OPEN_BRACE = 0x7b
const CLOSE_BRACE = 0x7d
const SPACES = [0x20, 0x09, 0x0a, 0x0d]

/** Splits a stream of concatenated JSON objects, without validating them. */
export class JsonObjectSplitter {
  #parts: Buffer[] = []
  #size = 0
  #depth = 0
  #isInString = false
  #isEscaped = false

  /** The bytes of the object that is not complete yet. */
  get size(): number {
    return this.#size
  }

  /** Returns the objects that end in this chunk. Throws GatewayError. */
  *add(chunk: Buffer): Generator<Buffer> {
    let start = 0
    for (let at = 0; at < chunk.length; at++) {
      const byte = chunk[at]!
      if (this.#depth === 0 && byte !== OPEN_BRACE) {
        if (!SPACES.includes(byte)) throw new GatewayError(400, 'The body must be a sequence of JSON objects')
        start = at + 1
      } else if (this.#isEnd(byte)) {
        yield Buffer.concat([...this.#parts, chunk.subarray(start, at + 1)])
        this.#parts = []
        this.#size = 0
        start = at + 1
      }
    }
    if (start === chunk.length) return
    this.#parts.push(chunk.subarray(start))
    this.#size += chunk.length - start
    if (this.#size > MAX_BODY_BYTES) throw bodyTooLarge(MAX_BODY_BYTES)
  }

  #isEnd(byte: number): boolean {
    if (this.#isEscaped) this.#isEscaped = false
    else if (byte === QUOTE) this.#isInString = !this.#isInString
    else if (this.#isInString) this.#isEscaped = byte === BACKSLASH
    else if (byte === OPEN_BRACE) this.#depth++
    else if (byte === CLOSE_BRACE) return --this.#depth === 0
    return false
  }
}
