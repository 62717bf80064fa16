/** A search by timestamp finds the first record that is not older, the same one as reading everything would find. */
import { type History, keyOf, nameOf, type OffsetsOp, type Op } from '../history.ts'
import { unambiguousOps } from '../names.ts'
import { type Checker, deletableBelow, deletionsOf, expiringSince, mayBeStale, topicsDeletedBefore } from './checker.ts'

export const timestampLookupsAreCorrect: Checker = {
  name: 'times-are-found',
  check(history) {
    const known = knownRecords(history)
    const deletions = deletionsOf(history)
    const deleted = topicsDeletedBefore(history, Infinity)
    const expiring = expiringSince(history)
    const found: string[] = []
    for (const op of unambiguousOps(history, 'offsets')) {
      if (mayBeStale(history, op)) continue
      if (op.outcome !== 'ok' || typeof op.offsetSpec !== 'number' || deleted.has(op.topicPartition.topicId)) continue
      const firstRetainedOffset = expiring.has(op.topicPartition.topic)
        ? Infinity
        : deletableBelow(deletions.get(keyOf(op.topicPartition)), op.completed)
      const wrong = errorOf(
        op,
        op.offsetSpec,
        known.get(keyOf(op.topicPartition)) ?? new Map<number, KnownRecord>(),
        firstRetainedOffset,
      )
      if (wrong !== null) found.push(`${nameOf(op.topicPartition)}, searched for ${op.offsetSpec}: ${wrong}`)
    }
    return found
  },
}

interface KnownRecord {
  readonly timestamp: number
  /** The history index from which every search must find the record. */
  visibleFrom: number
}

/** Every record that a client ever read, and since when it was certainly in the log. */
function knownRecords(history: History): Map<string, Map<number, KnownRecord>> {
  const known = new Map<string, Map<number, KnownRecord>>()
  for (const { topicPartition, records, completed } of unambiguousOps(history, 'read')) {
    let partition = known.get(keyOf(topicPartition))
    if (partition === undefined) known.set(keyOf(topicPartition), (partition = new Map<number, KnownRecord>()))
    for (const { offset, timestamp } of records) {
      const record = partition.get(offset)
      if (record === undefined) partition.set(offset, { timestamp, visibleFrom: completed })
      else record.visibleFrom = Math.min(record.visibleFrom, completed)
    }
  }
  for (const { topicPartition, outcome, acks, baseOffset, records, completed } of unambiguousOps(history, 'produce')) {
    if (outcome !== 'ok' || acks !== -1) continue
    for (let n = 0; n < records.length; n++) {
      const record = known.get(keyOf(topicPartition))?.get(baseOffset + n)
      if (record !== undefined) record.visibleFrom = Math.min(record.visibleFrom, completed)
    }
  }
  return known
}

function errorOf(
  { offset, timestamp, invoked }: Op<OffsetsOp>,
  targetTimestamp: number,
  records: ReadonlyMap<number, KnownRecord>,
  firstRetainedOffset: number,
): string | null {
  const response = records.get(offset)
  if (offset >= 0 && response !== undefined) {
    if (response.timestamp !== timestamp) {
      return `offset ${offset} has the timestamp ${response.timestamp} in the record, but ${timestamp} in the response`
    }
    if (timestamp < targetTimestamp) return `offset ${offset} has the older timestamp ${timestamp}`
  }
  if (offset < 0 && mayHide(records, firstRetainedOffset, targetTimestamp)) return null
  for (const [candidate, { timestamp: time, visibleFrom }] of records) {
    if (candidate < firstRetainedOffset || time < targetTimestamp || visibleFrom > invoked) continue
    if (offset < 0 || candidate < offset) return `found ${offset}, but ${candidate} has the timestamp ${time}`
  }
  return null
}

/**
 * Like Kafka, the log searches only one segment. A deleted record with a late timestamp can hide the records after its
 * segment.
 */
function mayHide(
  records: ReadonlyMap<number, KnownRecord>,
  firstRetainedOffset: number,
  targetTimestamp: number,
): boolean {
  for (let offset = 0; offset < firstRetainedOffset; offset++) {
    const deleted = records.get(offset)
    if (deleted === undefined || deleted.timestamp >= targetTimestamp) return true
  }
  return false
}
