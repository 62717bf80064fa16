/** Compares a partition of a mirror with its source, batch by batch. */

import type { Kafka, TopicPartition } from '@ottla/client'
import { fetchBatches } from '@ottla/client/internal'
import { batchBaseOffset, batchCrc, batchNextOffset, isCrcValid, nextBatch } from '@ottla/protocol'
import { compareKeys, type Difference } from './compare-keys.ts'
import { matchesSourceBatch } from './same-batch.ts'

const FETCH_BYTES = 4 << 20

export interface Comparison {
  /** The batches with the same checksum on both sides. */
  equal: number
  /** The batches that compaction has changed or removed on one side. Their records are compared by key. */
  compacted: number
  /** The first difference. */
  difference: Difference | null
}

/** Compares the offsets from `from` to `to`, which is exclusive. Both sides must have them. Throws a KafkaError. */
export async function comparePartition(
  clients: { readonly source: Kafka; readonly mirror: Kafka },
  range: TopicPartition & { readonly from: number; readonly to: number; readonly isCompacted: boolean },
): Promise<Comparison> {
  const result: Comparison = { equal: 0, compacted: 0, difference: null }
  const sides = [readBatches(clients.source, range), readBatches(clients.mirror, range)] as const
  const next = async (side: 0 | 1): Promise<Buffer | null> => (await sides[side].next()).value ?? null
  const offsetOf = (batch: Buffer | null): number => (batch === null ? Infinity : batchBaseOffset(batch, 0))
  let [source, mirror] = await Promise.all([next(0), next(1)])
  while (source !== null || mirror !== null) {
    const offset = Math.min(offsetOf(source), offsetOf(mirror))
    const [sourceBatch, mirrorBatch] = [source, mirror].map((batch) => (offsetOf(batch) === offset ? batch : null))
    const verdict = compare(sourceBatch!, mirrorBatch!, range.isCompacted)
    if (verdict !== 'equal' && verdict !== 'compacted') return { ...result, difference: { offset, reason: verdict } }
    result[verdict]++
    if (sourceBatch !== null) source = await next(0)
    if (mirrorBatch !== null) mirror = await next(1)
  }
  return result.compacted === 0 ? result : { ...result, difference: await compareKeys(clients, range) }
}

function compare(source: Buffer | null, mirror: Buffer | null, isCompacted: boolean) {
  if (source === null) return isCompacted ? 'compacted' : 'only the mirror has this batch'
  if (mirror === null) return isCompacted ? 'compacted' : 'only the source has this batch'
  if (!isCrcValid(source, 0, source.length)) return "the source's batch is corrupt"
  if (!isCrcValid(mirror, 0, mirror.length)) return "the mirror's batch is corrupt"
  if (batchCrc(source, 0) === batchCrc(mirror, 0)) return 'equal'
  return isCompacted && matchesSourceBatch(mirror, source) ? 'compacted' : 'the checksums differ'
}

export async function* readBatches(
  kafka: Kafka,
  range: TopicPartition & { readonly from: number; readonly to: number },
): AsyncGenerator<Buffer, undefined> {
  for (let offset = range.from; offset < range.to;) {
    const { bytes } = await fetchBatches(kafka.engine, range, offset, FETCH_BYTES)
    if (nextBatch(bytes, 0) <= 0) return
    for (let at = 0, size = 0; (size = nextBatch(bytes, at)) > 0; at += size) {
      if (batchBaseOffset(bytes, at) >= range.to) return
      offset = Math.max(offset + 1, batchNextOffset(bytes, at))
      yield bytes.subarray(at, at + size)
    }
  }
}
