/**
 * A hash of 128 bits for the keys of records, after MurmurHash3. It need not be a cryptographic hash. A client could
 * write a key with the same hash as another key, to make compaction remove the other record. But the same client can
 * simply replace that record.
 */
export class KeyHash {
  a = 0
  b = 0
  c = 0
  d = 0

  /** Hashes `length` bytes from `start` on. The result is in the four fields, as signed 32-bit integers. */
  update(bytes: Uint8Array, start: number, length: number): void {
    let a = length
    let b = length
    let c = length
    let d = length
    const end = start + length
    for (let at = start; at < end; at += 16) {
      const isWhole = end - at >= 16
      a =
        (Math.imul(rotate(a ^ mix(word(bytes, at, end, isWhole), 0x239b961b, 15, 0xab0e9789), 19) + b, 5) +
          0x561ccd1b) |
        0
      b =
        (Math.imul(rotate(b ^ mix(word(bytes, at + 4, end, isWhole), 0xab0e9789, 16, 0x38b34ae5), 17) + c, 5) +
          0x0bcaa747) |
        0
      c =
        (Math.imul(rotate(c ^ mix(word(bytes, at + 8, end, isWhole), 0x38b34ae5, 17, 0xa1e38b93), 15) + d, 5) +
          0x96cd1c35) |
        0
      d =
        (Math.imul(rotate(d ^ mix(word(bytes, at + 12, end, isWhole), 0xa1e38b93, 18, 0x239b961b), 13) + a, 5) +
          0x32ac3b17) |
        0
    }
    a = (a + b + c + d) | 0
    b = finish((b + a) | 0)
    c = finish((c + a) | 0)
    d = finish((d + a) | 0)
    a = finish(a)
    this.a = (a + b + c + d) | 0
    this.b = (b + this.a) | 0
    this.c = (c + this.a) | 0
    this.d = (d + this.a) | 0
  }
}

/** Four bytes as an integer. Bytes after `end` count as 0. */
function word(bytes: Uint8Array, position: number, end: number, isWhole: boolean): number {
  if (isWhole || position + 4 <= end) {
    return (
      (bytes[position] as number) |
      ((bytes[position + 1] as number) << 8) |
      ((bytes[position + 2] as number) << 16) |
      ((bytes[position + 3] as number) << 24)
    )
  }
  let value = 0
  for (let i = position; i < end; i++) value |= (bytes[i] as number) << ((i - position) * 8)
  return value
}

function rotate(value: number, bits: number): number {
  return (value << bits) | (value >>> (32 - bits))
}

function mix(value: number, first: number, bits: number, second: number): number {
  return Math.imul(rotate(Math.imul(value, first), bits), second)
}

/** Spreads each bit over the whole word. */
function finish(value: number): number {
  let h = value ^ (value >>> 16)
  h = Math.imul(h, 0x85ebca6b)
  h ^= h >>> 13
  h = Math.imul(h, 0xc2b2ae35)
  return h ^ (h >>> 16)
}
