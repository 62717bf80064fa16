// Processor timestamps in the metadata of committed offsets, in Java's format.
import type { OffsetAndMetadata } from '@ottla/client'
import { readLong } from '../serdes.ts'

const VERSION = 2
/** The header size: the version and the partition time, which only Java sets. */
const HEADER_BYTES = 9

export function encodeMetadata(times: ReadonlyMap<string, number>): string {
  if (times.size === 0) return ''
  const parts = [Buffer.alloc(HEADER_BYTES + 4, 0xff)]
  parts[0]!.writeUInt8(VERSION)
  parts[0]!.writeInt32BE(times.size, HEADER_BYTES)
  for (const [name, time] of times) {
    const bytes = Buffer.from(name)
    const part = Buffer.alloc(4 + bytes.length + 8)
    part.writeInt32BE(bytes.length)
    bytes.copy(part, 4)
    part.writeBigInt64BE(BigInt(time), 4 + bytes.length)
    parts.push(part)
  }
  return Buffer.concat(parts).toString('base64')
}

/** The newest timestamp that a Java instance had seen in the partition, or -1. */
export function decodePartitionTime({ metadata }: OffsetAndMetadata): number {
  const bytes = Buffer.from(metadata ?? '', 'base64')
  return bytes[0] === VERSION && bytes.length >= HEADER_BYTES ? readLong(bytes, 1) : -1
}

/** Returns the newest time of each processor. Offsets without times, and those of other applications, have none. */
export function decodeMetadata(committed: readonly (OffsetAndMetadata | null)[]): Map<string, number> {
  const times = new Map<string, number>()
  for (const commit of committed) {
    const bytes = Buffer.from(commit?.metadata ?? '', 'base64')
    if (bytes[0] !== VERSION || bytes.length < HEADER_BYTES + 4) continue
    let at = HEADER_BYTES + 4
    for (let left = bytes.readInt32BE(HEADER_BYTES); left > 0; left--) {
      const end = at + 4 + bytes.readInt32BE(at)
      const name = bytes.toString('utf8', at + 4, end)
      times.set(name, Math.max(times.get(name) ?? -1, readLong(bytes, end)))
      at = end + 8
    }
  }
  return times
}
