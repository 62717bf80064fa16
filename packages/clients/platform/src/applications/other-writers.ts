import { type ConsumerRecord, type Kafka, type OffsetRange, readRanges } from '@ottla/client'
import { batchBaseOffset, batchNextOffset, batchProducerId, isControlBatch, isTransactional } from '@ottla/protocol'
import { readBatches } from '../mirrors/verify.ts'

/**
 * Finds a record that the applications may not have written, and so could not write again. They write in transactions,
 * under ids that begin with their own. A transactional producer whose id has expired or is hidden passes for theirs.
 */
export async function findOthersRecord(
  kafka: Kafka,
  topic: string,
  applicationIds: readonly string[],
): Promise<ConsumerRecord | null> {
  const { offsets, transactions } = kafka.admin()
  const others = new Set(
    (await transactions.list())
      .filter(({ transactionalId }) => !applicationIds.some((id) => transactionalId.startsWith(`${id}-`)))
      .map(({ producerId }) => producerId),
  )
  for (const range of await offsets.ranges(topic)) {
    for await (const batch of readBatches(kafka, range)) {
      if (isControlBatch(batch, 0) || (isTransactional(batch, 0) && !others.has(batchProducerId(batch, 0)))) continue
      const from = Math.max(range.from, batchBaseOffset(batch, 0))
      const record = await firstValue(kafka, { ...range, from, to: batchNextOffset(batch, 0) })
      if (record !== null) return record
    }
  }
  return null
}

/** Skips tombstones, which an earlier rebuild may have written. */
async function firstValue(kafka: Kafka, range: OffsetRange): Promise<ConsumerRecord | null> {
  let found: ConsumerRecord | null = null
  const search = async (records: readonly ConsumerRecord[]): Promise<ConsumerRecord | null> =>
    (found = records.find(({ value }) => value !== null) ?? null)
  await readRanges(kafka, [range], search, { isolationLevel: 'read_committed' })
  return found
}
