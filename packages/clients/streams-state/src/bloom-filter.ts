/** Returns the hash that `BloomFilter` takes: FNV-1a over a latin1 string, with MurmurHash3's finalizer. */
export function hashKey(key: string): number {
  let hash = 0x811c9dc5
  for (let at = 0; at < key.length; at++) hash = Math.imul(hash ^ key.charCodeAt(at), 0x01000193)
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b)
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35)
  return (hash ^ (hash >>> 16)) >>> 1
}

/** Takes two bytes per key. A key's four bits share one word, so a lookup costs one memory access. */
export class BloomFilter {
  readonly #words: Int32Array

  constructor(keyCount: number) {
    this.#words = new Int32Array(Math.ceil(keyCount / 2))
  }

  add(hash: number): void {
    this.#words[hash % this.#words.length]! |= bitsOf(hash)
  }

  mayHave(hash: number): boolean {
    const bits = bitsOf(hash)
    return (this.#words[hash % this.#words.length]! & bits) === bits
  }
}

function bitsOf(hash: number): number {
  // A shift uses only the low five bits of its count.
  const mixed = Math.imul(hash, 0x9e3779b1)
  return (1 << (mixed >>> 27)) | (1 << (mixed >>> 22)) | (1 << (mixed >>> 17)) | (1 << (mixed >>> 12))
}
