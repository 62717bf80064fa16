/** The codec interface, the codec ids, and the error that all codecs throw. */

/** Ids of the codecs as in a batch's attributes. */
export const CompressionCodec = {
  NONE: 0,
  GZIP: 1,
  SNAPPY: 2,
  LZ4: 3,
  ZSTD: 4,
} as const
export type CompressionCodec = (typeof CompressionCodec)[keyof typeof CompressionCodec]

/** Names of the codecs by id, as in `compression.type`. */
export const CODEC_NAMES: readonly string[] = ['none', 'gzip', 'snappy', 'lz4', 'zstd']

/** One codec. Only LZ4 uses `magic`, because its header checksum is different in messages of magic 0. */
export interface Codec {
  /** `level` is as in `compression.<codec>.level`. If it is omitted, the codec uses its default. */
  compress(bytes: Buffer, level?: number, magic?: number): Buffer
  /**
   * Decompresses `bytes` to at most `maxOutput` bytes. If `borrows` is true, the result may be valid only until the
   * next call of any codec. That saves new memory for each result.
   * @throws CompressionError if the stream is invalid, ends too early, or gives more than `maxOutput` bytes
   */
  decompress(bytes: Buffer, maxOutput: number, magic?: number, borrows?: boolean): Buffer
}

/** The bytes cannot be decompressed, or the output is larger than allowed. */
export class CompressionError extends Error {
  override readonly name = 'CompressionError'
  /** True if only the size of the output was the problem. The stream may be valid. */
  readonly tooLarge: boolean

  constructor(message: string, tooLarge = false, cause?: unknown) {
    super(message, cause === undefined ? undefined : { cause })
    this.tooLarge = tooLarge
  }
}
