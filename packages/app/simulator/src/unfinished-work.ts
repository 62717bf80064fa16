/** Finds the records that a share group still has to deliver. */
import type { History } from './history.ts'
import type { WorkOp } from './share-ops.ts'

/** `share.delivery.count.limit` */
export const MAX_DELIVERIES = 5

/** Produced records that were certainly not accepted or rejected, and have not reached the delivery limit. */
export function unfinishedRecords(history: History, { sent }: WorkOp): string[] {
  const left = new Set(sent)
  const values = new Map<string, string>()
  for (const { topicPartition, deliveries } of history.of('deliver')) {
    for (const { offset, count, value } of deliveries) {
      values.set(`${topicPartition.partition}/${offset}`, value)
      if (count >= MAX_DELIVERIES) left.delete(value)
    }
  }
  for (const { topicPartition, verdicts, outcome } of history.of('acknowledge')) {
    if (outcome === 'refused') continue
    for (const [offset, verdict] of verdicts) {
      if (verdict === 'accept' || verdict === 'reject') {
        left.delete(values.get(`${topicPartition.partition}/${offset}`)!)
      }
    }
  }
  return [...left]
}
