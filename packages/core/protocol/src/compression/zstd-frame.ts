/**
 * Finds the end of a zstd frame from its headers (RFC 8878, section 3.1.1). Some versions of Node, including 24.19,
 * decode a truncated frame without reporting an error.
 */

const MAGIC = 0xfd2fb528
/** The magic number and the frame header descriptor. */
const FIXED_HEADER_BYTES = 5
const SINGLE_SEGMENT_FLAG = 0x20
const CHECKSUM_FLAG = 0x04
const DICTIONARY_ID_BYTES = [0, 1, 2, 4]
const CONTENT_SIZE_BYTES = [0, 2, 4, 8]
const BLOCK_HEADER_BYTES = 3
const RLE_BLOCK = 1
const CHECKSUM_BYTES = 4

/** The position after the frame that begins at `start`, or null if there is no complete frame. */
export function zstdFrameEnd(bytes: Buffer, start: number): number | null {
  if (start + FIXED_HEADER_BYTES > bytes.length || bytes.readUInt32LE(start) !== MAGIC) return null
  const descriptor = bytes.readUInt8(start + FIXED_HEADER_BYTES - 1)
  let position = start + FIXED_HEADER_BYTES + DICTIONARY_ID_BYTES[descriptor & 3]!
  const contentSizeBytes = CONTENT_SIZE_BYTES[descriptor >>> 6]!
  // A single-segment frame always states its content size. Other frames have a one-byte window descriptor.
  position += descriptor & SINGLE_SEGMENT_FLAG ? Math.max(1, contentSizeBytes) : 1 + contentSizeBytes
  let isLastBlock = false
  while (!isLastBlock) {
    if (position + BLOCK_HEADER_BYTES > bytes.length) return null
    const header = bytes.readUIntLE(position, BLOCK_HEADER_BYTES)
    const blockType = (header >>> 1) & 3
    isLastBlock = (header & 1) === 1
    position += BLOCK_HEADER_BYTES + (blockType === RLE_BLOCK ? 1 : header >>> 3)
  }
  if (descriptor & CHECKSUM_FLAG) position += CHECKSUM_BYTES
  return position <= bytes.length ? position : null
}
