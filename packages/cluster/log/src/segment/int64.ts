/** Writes int64 values from clients. Producer ids and timestamps may be too large for a number. */

const TWO_TO_63 = 2 ** 63

/** Writes the nearest int64. A client's 2^63-1 becomes 2^63 as a number, and must not overflow here. */
export function writeSaturatedInt64(buffer: Buffer, position: number, value: number): void {
  if (value >= TWO_TO_63) {
    buffer.writeInt32BE(0x7fffffff, position)
    buffer.writeUInt32BE(0xffffffff, position + 4)
    return
  }
  const high = Math.max(-0x80000000, Math.floor(value / 0x100000000))
  buffer.writeInt32BE(high, position)
  buffer.writeUInt32BE(value < -TWO_TO_63 ? 0 : value - high * 0x100000000, position + 4)
}
