/**
 * Snappy as Kafka uses it. Java and Ottla write the format of the xerial library: a header, then blocks with their
 * lengths. Other clients send a plain snappy block, which is also accepted.
 */
import { snappyCompress } from '@platformatic/wasm-utils/bundled'
import { decodeBlock } from './block-decoders.ts'
import { type Codec, CompressionError } from './codec.ts'
import { OutputBuffer } from './output-buffer.ts'

/** 0x82 "SNAPPY" 0, then version and lowest compatible version, both 1. */
const XERIAL_HEADER: Buffer = Buffer.from('82534e41505059000000000100000001', 'hex')
const XERIAL_MAGIC_SIZE = 8
/** The block size that the xerial library writes. */
const BLOCK_SIZE = 32 * 1024

export const snappy: Codec = {
  compress(bytes) {
    const parts: Buffer[] = [XERIAL_HEADER]
    for (let start = 0; start < bytes.length; start += BLOCK_SIZE) {
      const block = snappyCompress(bytes.subarray(start, start + BLOCK_SIZE))
      const length = Buffer.allocUnsafe(4)
      length.writeInt32BE(block.length)
      parts.push(length, block)
    }
    return Buffer.concat(parts)
  },
  decompress(bytes, maxOutput, _magic, borrows = false) {
    const output = new OutputBuffer('snappy', maxOutput)
    if (isXerialHeader(bytes, 0)) readBlocks(bytes, output)
    else readBlock(bytes, 0, bytes.length, output)
    return output.finish(borrows)
  },
}

function isXerialHeader(bytes: Buffer, position: number): boolean {
  return (
    position + XERIAL_HEADER.length <= bytes.length &&
    bytes.compare(XERIAL_HEADER, 0, XERIAL_MAGIC_SIZE, position, position + XERIAL_MAGIC_SIZE) === 0
  )
}

function readBlocks(bytes: Buffer, output: OutputBuffer): void {
  let at = 0
  while (at < bytes.length) {
    // Streams may be concatenated, so a header may stand in place of any length. Its versions are not checked.
    if (isXerialHeader(bytes, at)) {
      at += XERIAL_HEADER.length
      continue
    }
    // Like Java's reader, treat fewer than four remaining bytes as the end.
    if (at + 4 > bytes.length) return
    const length = bytes.readInt32BE(at)
    at += 4
    if (length < 0 || length > bytes.length - at) throw new CompressionError(`snappy: invalid block length ${length}`)
    readBlock(bytes, at, at + length, output)
    at += length
  }
}

/** Decodes one block: the length of its output as an unsigned varint, then literals and copies. */
function readBlock(bytes: Buffer, start: number, end: number, output: OutputBuffer): void {
  let at = start
  let length = 0
  for (let shift = 0; ; shift += 7) {
    if (at >= end || shift > 28) throw new CompressionError('snappy: invalid output length')
    const byte = bytes[at++] as number
    length += (byte & 0x7f) * 2 ** shift
    if (byte < 0x80) break
  }
  // Two or three bytes of input give at most 64 bytes of output. Reject an impossible length before allocating memory.
  if (length > 32 * (end - at)) throw new CompressionError(`snappy: invalid output length ${length}`)
  if (length > output.remainingBytes) throw output.tooLarge()
  const block = decodeBlock('snappy', bytes, at, end, length)
  if (block === null || block.length < length) throw output.blockError(false)
  output.append(block)
}
