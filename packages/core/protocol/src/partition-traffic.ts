/** An Ottla extension of DescribeLogDirs, which reports the client traffic of each replica for planning moves. */
import type { UnknownTag } from './bytes/unknown-tags.ts'

/** Empty on the request, and echoed by the response. On a partition that has had traffic: four float64 values. */
export const PARTITION_TRAFFIC_TAG = 20_350
const ENCODED_SIZE = 32

export interface PartitionTraffic {
  /** Totals since the broker opened the replica. */
  readonly bytesIn: number
  readonly bytesOut: number
  /** Rates over about the last minute. */
  readonly bytesInPerSecond: number
  readonly bytesOutPerSecond: number
}

export function encodePartitionTraffic(traffic: PartitionTraffic): UnknownTag {
  const data = Buffer.alloc(ENCODED_SIZE)
  data.writeDoubleBE(traffic.bytesIn, 0)
  data.writeDoubleBE(traffic.bytesOut, 8)
  data.writeDoubleBE(traffic.bytesInPerSecond, 16)
  data.writeDoubleBE(traffic.bytesOutPerSecond, 24)
  return { tag: PARTITION_TRAFFIC_TAG, data }
}

/** Absent or malformed values are 0. */
export function decodePartitionTraffic(tags: readonly UnknownTag[] | null): PartitionTraffic {
  const data = tags?.find(({ tag }) => tag === PARTITION_TRAFFIC_TAG)?.data
  const read = (offset: number): number => {
    const value = data === undefined || data.length < ENCODED_SIZE ? 0 : data.readDoubleBE(offset)
    return value > 0 && value <= Number.MAX_SAFE_INTEGER ? value : 0
  }
  return { bytesIn: read(0), bytesOut: read(8), bytesInPerSecond: read(16), bytesOutPerSecond: read(24) }
}
