/** The codecs by id, and a function to replace a codec. */
import { CODEC_NAMES, type Codec, CompressionCodec, CompressionError } from './codec.ts'
import { lz4 } from './lz4.ts'
import { snappy } from './snappy.ts'
import { gzip, zstd } from './zlib.ts'

export { decodeBlock } from './block-decoders.ts'
export { CODEC_NAMES, type Codec, CompressionCodec, CompressionError } from './codec.ts'

/** The maximum size of a decompressed batch in bytes, if the caller sets no limit. Kafka has no limit. */
export const MAX_DECOMPRESSED_BYTES: number = 100 * 1024 * 1024
const MAX_COMPRESSION_RATIO = 100
const BASE_ALLOWANCE_BYTES = 1024 * 1024

/** The limit for bytes from clients: 100 times the compressed size plus 1 MiB, but at most `MAX_DECOMPRESSED_BYTES`. */
export function decompressionLimit(compressedBytes: number): number {
  return Math.min(MAX_DECOMPRESSED_BYTES, MAX_COMPRESSION_RATIO * compressedBytes + BASE_ALLOWANCE_BYTES)
}

const none: Codec = {
  compress: (bytes) => bytes,
  decompress: (bytes) => bytes,
}

const codecs = new Map<number, Codec>([
  [CompressionCodec.NONE, none],
  [CompressionCodec.GZIP, gzip],
  [CompressionCodec.SNAPPY, snappy],
  [CompressionCodec.LZ4, lz4],
  [CompressionCodec.ZSTD, zstd],
])

/** Replaces a codec, for example zstd if node:zlib does not have it, or all codecs in a simulation. */
export function registerCodec(id: CompressionCodec, codec: Codec): void {
  codecs.set(id, codec)
}

/** @throws CompressionError for an unknown id */
export function compress(id: number, bytes: Buffer, level?: number, magic = 2): Buffer {
  return requireCodec(id).compress(bytes, level, magic)
}

/**
 * For `borrows` see `Codec`.
 * @throws CompressionError for an unknown id, invalid bytes, or more than `maxOutput` bytes of output
 */
export function decompress(
  id: number,
  bytes: Buffer,
  maxOutput: number = MAX_DECOMPRESSED_BYTES,
  magic = 2,
  borrows = false,
): Buffer {
  return requireCodec(id).decompress(bytes, maxOutput, magic, borrows)
}

/** @throws CompressionError for an unknown id */
export function requireCodec(id: number): Codec {
  const codec = codecs.get(id)
  if (codec === undefined) throw new CompressionError(`Unknown compression type id: ${id} (${CODEC_NAMES.join(', ')})`)
  return codec
}
