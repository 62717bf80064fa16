const C1 = 0x87c37b91114253d5n
const C2 = 0x4cf5ad432745937fn
const SEED = 104_729n

/** Hashes bytes with MurmurHash3 (x64, 128 bits), as Java's Kafka Streams does. The result has 16 bytes. */
export function murmur3(bytes: Buffer): Buffer {
  let h1 = SEED
  let h2 = SEED
  const whole = bytes.length - (bytes.length % 16)
  for (let at = 0; at < whole; at += 16) {
    h1 = wrap((rotate(h1 ^ mixFirst(block(bytes, at)), 27n) + h2) * 5n + 0x52dce729n)
    h2 = wrap((rotate(h2 ^ mixSecond(block(bytes, at + 8)), 31n) + h1) * 5n + 0x38495ab5n)
  }
  // Zeros do not change the hash, so the last block can be filled with them.
  const last = Buffer.alloc(16)
  bytes.copy(last, 0, whole)
  const length = BigInt(bytes.length)
  h1 ^= mixFirst(block(last, 0)) ^ length
  h2 ^= mixSecond(block(last, 8)) ^ length
  h1 = wrap(h1 + h2)
  h2 = wrap(h2 + h1)
  h1 = spread(h1)
  h2 = spread(h2)
  h1 = wrap(h1 + h2)
  const hash = Buffer.alloc(16)
  hash.writeBigUInt64BE(h1, 0)
  hash.writeBigUInt64BE(wrap(h2 + h1), 8)
  return hash
}

function block(bytes: Buffer, at: number): bigint {
  return BigInt(bytes.readUInt32LE(at)) | (BigInt(bytes.readUInt32LE(at + 4)) << 32n)
}

function mixFirst(part: bigint): bigint {
  return wrap(rotate(wrap(part * C1), 31n) * C2)
}

function mixSecond(part: bigint): bigint {
  return wrap(rotate(wrap(part * C2), 33n) * C1)
}

function spread(hash: bigint): bigint {
  let mixed = wrap((hash ^ (hash >> 33n)) * 0xff51afd7ed558ccdn)
  mixed = wrap((mixed ^ (mixed >> 33n)) * 0xc4ceb9fe1a85ec53n)
  return mixed ^ (mixed >> 33n)
}

function rotate(value: bigint, by: bigint): bigint {
  return wrap((value << by) | (value >> (64n - by)))
}

function wrap(value: bigint): bigint {
  return BigInt.asUintN(64, value)
}
