/** The scratch buffer shared by all decoders. Reusing it avoids garbage collection pressure. */

let scratch: Buffer = Buffer.allocUnsafeSlow(16 * 1024)
const MAX_RETAINED_BYTES = 4 << 20

/** The buffer still contains the previous output. */
export function workBuffer(): Buffer {
  return scratch
}

/**
 * Returns a buffer of `size` bytes that begins with the first `length` bytes of `buffer`. `size` must be above the size
 * of `buffer`.
 */
export function growWorkBuffer(buffer: Buffer, length: number, size: number): Buffer {
  const larger = Buffer.allocUnsafeSlow(size)
  buffer.copy(larger, 0, 0, length)
  if (size <= MAX_RETAINED_BYTES) scratch = larger
  return larger
}

/**
 * The first `length` bytes of a work buffer. They are copied if the next call would overwrite them, unless the caller
 * only borrows them.
 */
export function takeOutput(buffer: Buffer, length: number, borrows: boolean): Buffer {
  const result = buffer.subarray(0, length)
  return borrows || buffer !== scratch ? result : Buffer.from(result)
}
