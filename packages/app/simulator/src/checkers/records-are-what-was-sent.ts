/**
 * Every record that is read was sent to this partition, is unchanged, and was not refused. An offset always shows the
 * same record to all clients, before and after every crash.
 */
import {
  type History,
  keyOf,
  nameOf,
  type Op,
  type PartitionRef,
  type ProduceOp,
  type SeenRecord,
  type SentRecord,
} from '../history.ts'
import { topicsOf, unambiguousOps } from '../names.ts'
import type { Checker } from './checker.ts'
import { difference } from './same-record.ts'

export const recordsAreWhatWasSent: Checker = {
  name: 'records-are-what-was-sent',
  check(history) {
    const sent = sentById(history)
    const firstSeen = new Map<string, SeenRecord>()
    const found: string[] = []
    for (const { topicPartition, damage, records } of unambiguousOps(history, 'read')) {
      if (damage !== null) found.push(`${nameOf(topicPartition)}: ${damage}`)
      for (const record of records) {
        const location = `${nameOf(topicPartition)} offset ${record.offset}`
        const mismatch = originError(history, sent, topicPartition, record)
        if (mismatch !== null) found.push(`${location}: ${mismatch}`)
        const before = firstSeen.get(`${keyOf(topicPartition)} ${record.offset}`)
        if (before === undefined) {
          firstSeen.set(`${keyOf(topicPartition)} ${record.offset}`, record)
        } else if (idOf(before) !== idOf(record) || before.timestamp !== record.timestamp) {
          found.push(`${location}: was ${idOf(before)} at first, and ${idOf(record)} later`)
        }
      }
    }
    return found
  },
}

interface Sent {
  readonly op: Op<ProduceOp>
  readonly record: SentRecord
}

function sentById(history: History): Map<string, Sent> {
  const sent = new Map<string, Sent>()
  for (const op of history.of('produce')) {
    for (const record of op.records) sent.set(record.id, { op, record })
  }
  return sent
}

function originError(
  history: History,
  sent: ReadonlyMap<string, Sent>,
  topicPartition: PartitionRef,
  seen: SeenRecord,
): string | null {
  const origin = sent.get(idOf(seen))
  if (origin === undefined) return 'a record that nobody sent'
  const { op, record } = origin
  if (op.topicPartition.partition !== topicPartition.partition || !topicsOf(history, op).has(topicPartition.topicId)) {
    return `${record.id}, which was sent to ${nameOf(op.topicPartition)} of ${op.topicPartition.topicId}`
  }
  if (op.outcome === 'refused') return `${record.id}, which was refused with ${op.error}`
  const mismatch = difference(record, seen)
  return mismatch === null ? null : `${record.id}, ${mismatch}`
}

/** A value begins with the id of its record and a space. */
export function idOf({ value }: Pick<SeenRecord, 'value'>): string {
  if (value === null) return 'no value'
  const end = value.indexOf(0x20)
  return value.toString('latin1', 0, end < 0 ? Math.min(value.length, 40) : end)
}
