/** An Ottla extension of DescribeLogDirs: a tagged field of a directory. Other clients ignore it. */
import type { UnknownTag } from './bytes/unknown-tags.ts'

const DISK_SPEED_TAG = 20_320
/** An int32 for the latency (-1 if unknown), followed by a boolean. */
const ENCODED_SIZE = 5

export interface DiskSpeed {
  /** The median latency of recent flushes, in whole ms. null if there were none. */
  readonly flushLatencyMs: number | null
  /** True from when flushes are persistently slow until they have been fast for some time. */
  readonly isSlow: boolean
}

export function encodeDiskSpeed({ flushLatencyMs, isSlow }: DiskSpeed): UnknownTag {
  const data = Buffer.alloc(ENCODED_SIZE)
  data.writeInt32BE(Math.min(flushLatencyMs ?? -1, 2 ** 31 - 1))
  data[4] = Number(isSlow)
  return { tag: DISK_SPEED_TAG, data }
}

/** null if the field is malformed or absent, as in Apache Kafka's responses. */
export function decodeDiskSpeed(tags: readonly UnknownTag[] | null): DiskSpeed | null {
  const data = tags?.find(({ tag }) => tag === DISK_SPEED_TAG)?.data
  if (data === undefined || data.length < ENCODED_SIZE) return null
  const latencyMs = data.readInt32BE(0)
  return { flushLatencyMs: latencyMs < 0 ? null : latencyMs, isSlow: data[4] !== 0 }
}
