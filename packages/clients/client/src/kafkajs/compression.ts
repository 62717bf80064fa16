import { compress, decompress } from '@ottla/protocol'
import { CompressionTypes } from './constants.ts'

/**
 * In KafkaJS, programs add missing codecs to this object. This client has all codecs, and always uses its own. So
 * programs can still add codecs here, but it has no effect.
 */
export const CompressionCodecs: {
  [CompressionTypes.GZIP]: () => unknown
  [CompressionTypes.Snappy]: () => unknown
  [CompressionTypes.LZ4]: () => unknown
  [CompressionTypes.ZSTD]: () => unknown
} = {
  [CompressionTypes.GZIP]: codec(CompressionTypes.GZIP),
  [CompressionTypes.Snappy]: codec(CompressionTypes.Snappy),
  [CompressionTypes.LZ4]: codec(CompressionTypes.LZ4),
  [CompressionTypes.ZSTD]: codec(CompressionTypes.ZSTD),
}

function codec(type: CompressionTypes) {
  return () => ({
    compress: async (encoder: { buffer: Buffer }): Promise<Buffer> => compress(type, encoder.buffer),
    decompress: async (bytes: Buffer): Promise<Buffer> => decompress(type, bytes),
  })
}
