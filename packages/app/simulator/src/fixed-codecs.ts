/**
 * Writes gzip and zstd with the same output on every machine. The output of node:zlib depends on its version and on the
 * processor, so it must not reach a trace. These frames contain the bytes uncompressed. node:zlib reads them.
 */
import { crc32 } from 'node:zlib'
import { CompressionCodec, registerCodec, requireCodec } from '@ottla/protocol'

/** The maximum size of a stored block in bytes. */
const MAX_DEFLATE_BLOCK_BYTES = 0xffff
const MAX_ZSTD_BLOCK_BYTES = 128 * 1024 - 1
const ZSTD_MAGIC = 0xfd2fb528
/** One segment, a content size of four bytes, no checksum. */
const ZSTD_DESCRIPTOR = 0b1010_0000

/** Replaces the codecs in this process. */
export function installDeterministicCodecs(): void {
  const compressors = [
    [CompressionCodec.GZIP, storedGzip],
    [CompressionCodec.ZSTD, storedZstd],
  ] as const
  for (const [id, compress] of compressors) registerCodec(id, { ...requireCodec(id), compress })
}

export function storedGzip(bytes: Buffer): Buffer {
  const parts: Buffer[] = [Buffer.from([0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 0xff])]
  for (const { block, last } of blocks(bytes, MAX_DEFLATE_BLOCK_BYTES)) {
    const header = Buffer.alloc(5)
    header[0] = last ? 1 : 0
    header.writeUInt16LE(block.length, 1)
    header.writeUInt16LE(~block.length & 0xffff, 3)
    parts.push(header, block)
  }
  const trailer = Buffer.alloc(8)
  trailer.writeUInt32LE(crc32(bytes), 0)
  trailer.writeUInt32LE(bytes.length, 4)
  return Buffer.concat([...parts, trailer])
}

export function storedZstd(bytes: Buffer): Buffer {
  const header = Buffer.alloc(9)
  header.writeUInt32LE(ZSTD_MAGIC, 0)
  header[4] = ZSTD_DESCRIPTOR
  header.writeUInt32LE(bytes.length, 5)
  const parts: Buffer[] = [header]
  for (const { block, last } of blocks(bytes, MAX_ZSTD_BLOCK_BYTES)) {
    const size = Buffer.alloc(3)
    size.writeUIntLE((block.length << 3) | (last ? 1 : 0), 0, 3)
    parts.push(size, block)
  }
  return Buffer.concat(parts)
}

function* blocks(bytes: Buffer, maxBytes: number): Generator<{ readonly block: Buffer; readonly last: boolean }> {
  for (let at = 0; at === 0 || at < bytes.length; at += maxBytes) {
    yield { block: bytes.subarray(at, at + maxBytes), last: at + maxBytes >= bytes.length }
  }
}
