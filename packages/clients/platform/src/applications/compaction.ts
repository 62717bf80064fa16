import type { Kafka } from '@ottla/client'
import { batchBaseOffset, batchNextOffset, batchRecordCount } from '@ottla/protocol'
import { readBatches } from '../mirrors/verify.ts'

/** True if compaction has removed anything from the topic, which leaves gaps in its offsets. Reads the whole topic. */
export async function hasOffsetGaps(kafka: Kafka, topic: string): Promise<boolean> {
  for (const range of await kafka.admin().offsets.ranges(topic)) {
    let next = range.from
    for await (const batch of readBatches(kafka, range)) {
      const base = batchBaseOffset(batch, 0)
      if (base > next) return true
      next = batchNextOffset(batch, 0)
      if (batchRecordCount(batch, 0) < next - base) return true
    }
    if (next < range.to) return true
  }
  return false
}
