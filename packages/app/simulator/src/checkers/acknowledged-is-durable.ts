/** No acknowledged record is lost: at the end each one is at its acknowledged offset, unchanged. */
import { type History, keyOf, nameOf, type SeenRecord } from '../history.ts'
import { unambiguousOps } from '../names.ts'
import { type Checker, deletableBelow, deletionsOf, expiringSince, topicsDeletedBefore } from './checker.ts'
import { difference } from './same-record.ts'

export const acknowledgedIsDurable: Checker = {
  name: 'acknowledged-is-durable',
  check(history) {
    if (!history.of('topics').some(({ final, outcome }) => final && outcome === 'ok')) return []
    const finalReads = lastRead(history)
    const deleted = topicsDeletedBefore(history, Infinity)
    const deletions = deletionsOf(history)
    const expiring = expiringSince(history)
    const found: string[] = []
    for (const { topicPartition, outcome, acks, baseOffset, records } of unambiguousOps(history, 'produce')) {
      if (outcome !== 'ok' || acks === 0 || deleted.has(topicPartition.topicId)) continue
      const last = finalReads.get(keyOf(topicPartition))
      // In a topic with retention, the first records may be deleted. The remaining ones must be complete.
      const start = expiring.has(topicPartition.topic) ? (last?.start ?? Infinity) : 0
      const firstRetainedOffset = Math.max(start, deletableBelow(deletions.get(keyOf(topicPartition))))
      for (const [index, record] of records.entries()) {
        const offset = baseOffset + index
        if (offset < firstRetainedOffset) continue
        const stored = last?.records.get(offset)
        const mismatch = stored === undefined ? 'is not there' : difference(record, stored)
        if (mismatch !== null) {
          found.push(`${record.id}, acknowledged at ${nameOf(topicPartition)} offset ${offset}, ${mismatch}`)
        }
      }
    }
    return found
  },
}

interface FinalRead {
  /** The history index of its first fetch. */
  readonly firstFetchIndex: number
  start: number
  next: number
  readonly records: Map<number, SeenRecord>
}

function lastRead(history: History): Map<string, FinalRead> {
  const finalReads = collectFinalReads(history)
  for (const { topicPartition, offsetSpec, offset, invoked } of history.of('offsets')) {
    const reading = finalReads.get(keyOf(topicPartition))
    if (offsetSpec === 'earliest' && reading !== undefined && invoked > reading.firstFetchIndex) {
      reading.start = Math.max(reading.start, offset)
    }
  }
  return finalReads
}

function collectFinalReads(history: History): Map<string, FinalRead> {
  const finalReads = new Map<string, FinalRead>()
  for (const { topicPartition, final, fetchOffset, invoked, records } of history.of('read')) {
    if (!final) continue
    let reading = finalReads.get(keyOf(topicPartition))
    if (reading === undefined) {
      reading = {
        firstFetchIndex: invoked,
        start: fetchOffset,
        next: fetchOffset,
        records: new Map<number, SeenRecord>(),
      }
      finalReads.set(keyOf(topicPartition), reading)
    }
    // Records were deleted during the reading, and it continued after them.
    if (fetchOffset > reading.next) reading.start = fetchOffset
    for (const record of records) reading.records.set(record.offset, record)
    reading.next = (records.at(-1)?.offset ?? fetchOffset - 1) + 1
  }
  return finalReads
}
