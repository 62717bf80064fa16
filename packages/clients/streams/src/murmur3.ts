import murmurHash3 from 'murmurhash3js-revisited'

const SEED = 104_729

/** Hashes bytes with MurmurHash3 (x64, 128 bits), as Java's Kafka Streams does. The result has 16 bytes. */
export function murmur3(bytes: Buffer): Buffer {
  return Buffer.from(murmurHash3.x64.hash128(bytes, SEED), 'hex')
}
