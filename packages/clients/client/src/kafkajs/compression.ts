import {
  BATCH_HEADER_SIZE,
  batchAttributes,
  batchCodec,
  batchError,
  batchMagic,
  compress,
  computeCrc,
  decompress,
  type FetchResponse,
  nextBatch,
  type ProduceRequest,
  toSingleBuffer,
} from '@ottla/protocol'
import { CompressionTypes } from './constants.ts'

/** All codecs are built in. An application can override one here. */
export const CompressionCodecs: {
  [CompressionTypes.GZIP]: () => unknown
  [CompressionTypes.Snappy]: () => unknown
  [CompressionTypes.LZ4]: () => unknown
  [CompressionTypes.ZSTD]: () => unknown
} = {
  [CompressionTypes.GZIP]: codecFactory(CompressionTypes.GZIP),
  [CompressionTypes.Snappy]: codecFactory(CompressionTypes.Snappy),
  [CompressionTypes.LZ4]: codecFactory(CompressionTypes.LZ4),
  [CompressionTypes.ZSTD]: codecFactory(CompressionTypes.ZSTD),
}

const BUILT_IN_CODECS = { ...CompressionCodecs }
const CODEC_IDS = [CompressionTypes.GZIP, CompressionTypes.Snappy, CompressionTypes.LZ4, CompressionTypes.ZSTD]
/** Byte offsets in the batch header. */
const HEADER_OFFSETS = { length: 8, crc: 17, attributes: 21 }

type Codec = ReturnType<ReturnType<typeof codecFactory>>

function codecFactory(type: CompressionTypes) {
  return () => ({
    compress: async (encoder: { buffer: Buffer }): Promise<Buffer> => compress(type, encoder.buffer),
    decompress: async (bytes: Buffer): Promise<Buffer> => decompress(type, bytes),
  })
}

export function hasCustomCodecs(): boolean {
  return CODEC_IDS.some((id) => CompressionCodecs[id] !== BUILT_IN_CODECS[id])
}

/** Recompresses batches with custom codecs. The producer itself can only use the synchronous built-in ones. */
export async function withCustomCompression(request: ProduceRequest): Promise<ProduceRequest> {
  for (const partition of request.topicData.flatMap(({ partitionData }) => partitionData)) {
    const batch = toSingleBuffer(partition.records ?? [])
    const custom = customCodecOf(batch)
    if (custom === null) continue
    const buffer = decompress(batchCodec(batch, 0), batch.subarray(BATCH_HEADER_SIZE))
    Object.assign(partition, {
      records: rebuildBatch(batch, await custom.compress({ buffer }), batchAttributes(batch, 0)),
    })
  }
  return request
}

/** Replaces the batches that the program's codecs can read by uncompressed ones. */
export async function withCustomDecompression(response: FetchResponse): Promise<FetchResponse> {
  for (const partition of response.responses.flatMap(({ partitions }) => partitions)) {
    const bytes = toSingleBuffer(partition.records ?? [])
    const batches: Buffer[] = []
    let [at, total] = [0, 0]
    for (
      let size = nextBatch(bytes, 0);
      size > 0 && total < MAX_DECOMPRESSED_BYTES;
      at += size, size = nextBatch(bytes, at)
    ) {
      let batch = bytes.subarray(at, at + size)
      const custom = customCodecOf(batch)
      // A corrupt batch must not get a new checksum.
      if (custom !== null && batchError(batch, 0) === null) {
        const attributes = batchAttributes(batch, 0) ^ batchCodec(batch, 0)
        batch = rebuildBatch(batch, await custom.decompress(batch.subarray(BATCH_HEADER_SIZE)), attributes)
      }
      batches.push(batch)
      total += batch.length
    }
    if (total < MAX_DECOMPRESSED_BYTES) batches.push(bytes.subarray(at))
    if (bytes.length > 0) Object.assign(partition, { records: Buffer.concat(batches) })
  }
  return response
}

/** After this many uncompressed bytes of a partition, the rest is left for the next fetch. */
const MAX_DECOMPRESSED_BYTES = 16 * 1024 * 1024

function customCodecOf(batch: Buffer): Codec | null {
  const id = batchMagic(batch, 0) < 2 ? undefined : CODEC_IDS.find((codecId) => codecId === batchCodec(batch, 0))
  return id === undefined || CompressionCodecs[id] === BUILT_IN_CODECS[id] ? null : (CompressionCodecs[id]() as Codec)
}

function rebuildBatch(batch: Buffer, records: Uint8Array, attributes: number): Buffer {
  const whole = Buffer.concat([batch.subarray(0, BATCH_HEADER_SIZE), records])
  whole.writeInt32BE(whole.length - HEADER_OFFSETS.length - 4, HEADER_OFFSETS.length)
  whole.writeInt16BE(attributes, HEADER_OFFSETS.attributes)
  whole.writeUInt32BE(computeCrc(whole, 0), HEADER_OFFSETS.crc)
  return whole
}
