/**
 * The last offset of each key, in a fixed amount of memory: 16 bytes for each key, where Apache Kafka needs 24. It
 * keeps 96 bits of the key's hash. With a billion keys, the chance that two of them have the same 96 bits is below
 * 10^-11.
 */
import { KeyHash } from './key-hash.ts'

const WORDS_PER_SLOT = 4
const BYTES_PER_SLOT = 16
/** Offsets are stored as a distance from the first one. 0 marks a free slot. */
const MAX_OFFSET_DELTA = 0xfffffffe
/** The load factor when memory allows. A fuller map needs longer probe sequences. */
const PREFERRED_LOAD_FACTOR = 0.7

export class OffsetMap {
  readonly #words: Uint32Array
  readonly #slotCount: number
  readonly #maxKeys: number
  readonly #baseOffset: number
  readonly #hash = new KeyHash()
  #keyCount = 0
  /** All records up to this offset are in the map. */
  latestOffset: number

  /**
   * `maxBytes` and `loadFactor` are the configs of the cleaner. With few records (`maxRecords`), the map needs less
   * memory. `baseOffset` is the first offset that will be added.
   */
  constructor(baseOffset: number, maxRecords: number, maxBytes: number, loadFactor: number) {
    const maxSlots = Math.max(2, Math.floor(maxBytes / BYTES_PER_SLOT))
    this.#slotCount = Math.min(maxSlots, Math.ceil(maxRecords / PREFERRED_LOAD_FACTOR) + 1)
    // One slot stays free, because a search ends there.
    this.#maxKeys = Math.min(this.#slotCount - 1, Math.max(1, Math.floor(maxSlots * loadFactor)))
    this.#words = new Uint32Array(this.#slotCount * WORDS_PER_SLOT)
    this.#baseOffset = baseOffset
    this.latestOffset = baseOffset - 1
  }

  get size(): number {
    return this.#keyCount
  }

  /** The fraction of the key capacity in use, from 0 to 1. */
  get utilization(): number {
    return this.#keyCount / this.#maxKeys
  }

  /** Stores `offset` as the key's latest offset. Returns false if the map is full. */
  put(bytes: Uint8Array, start: number, length: number, offset: number): boolean {
    const distance = offset - this.#baseOffset + 1
    if (distance > MAX_OFFSET_DELTA) return false
    const at = this.#find(bytes, start, length)
    const words = this.#words
    if (words[at + 3] === 0) {
      if (this.#keyCount >= this.#maxKeys) return false
      this.#keyCount++
      words[at] = this.#hash.a
      words[at + 1] = this.#hash.b
      words[at + 2] = this.#hash.c
    }
    words[at + 3] = distance
    this.latestOffset = offset
    return true
  }

  /** The last offset of the key. -1 if the map does not have it. */
  get(bytes: Uint8Array, start: number, length: number): number {
    const distance = this.#words[this.#find(bytes, start, length) + 3] as number
    return distance === 0 ? -1 : this.#baseOffset + distance - 1
  }

  /** The position of the key's slot, or of the free slot where it belongs. */
  #find(bytes: Uint8Array, start: number, length: number): number {
    const hash = this.#hash
    hash.update(bytes, start, length)
    const [a, b, c] = [hash.a >>> 0, hash.b >>> 0, hash.c >>> 0]
    const words = this.#words
    const end = words.length
    let at = Math.floor(((hash.d >>> 0) / 0x100000000) * this.#slotCount) * WORDS_PER_SLOT
    while (words[at + 3] !== 0 && (words[at] !== a || words[at + 1] !== b || words[at + 2] !== c)) {
      at += WORDS_PER_SLOT
      if (at === end) at = 0
    }
    return at
  }
}
