/** A share group delivers each record until a worker has finished it, to one worker at a time. */

import { maxOf } from '@ottla/base/arrays'
import { type History, keyOf, type Op } from '../history.ts'
import type { AcknowledgeOp, AcknowledgeType, DeliverOp } from '../share-ops.ts'
import { MAX_DELIVERIES, unfinishedRecords } from '../unfinished-work.ts'
import type { Checker } from './checker.ts'

const TERMINAL_ACK_TYPES: ReadonlySet<AcknowledgeType> = new Set<AcknowledgeType>(['accept', 'reject'])

/** The deliveries and acknowledgements of one record. */
interface RecordHistory {
  readonly deliveries: { readonly op: Op<DeliverOp>; readonly count: number }[]
  /** The verdicts that the broker has accepted. */
  readonly verdicts: { readonly op: Op<AcknowledgeOp>; readonly verdict: AcknowledgeType }[]
  /** The requests that may have finished the record. */
  readonly finalAcknowledgements: Op<AcknowledgeOp>[]
}

function recordHistories(history: History): Map<string, RecordHistory> {
  const histories = new Map<string, RecordHistory>()
  const historyOf = (op: Op<DeliverOp | AcknowledgeOp>, offset: number): RecordHistory => {
    const key = `${keyOf(op.topicPartition)}/${offset}`
    const recordHistory = histories.get(key) ?? { deliveries: [], verdicts: [], finalAcknowledgements: [] }
    histories.set(key, recordHistory)
    return recordHistory
  }
  for (const op of history.of('deliver')) {
    for (const { offset, count } of op.deliveries) historyOf(op, offset).deliveries.push({ op, count })
  }
  for (const op of history.of('acknowledge')) {
    if (op.outcome === 'refused') continue
    for (const [offset, verdict] of op.verdicts) {
      if (op.outcome === 'ok') historyOf(op, offset).verdicts.push({ op, verdict })
      if (TERMINAL_ACK_TYPES.has(verdict)) historyOf(op, offset).finalAcknowledgements.push(op)
    }
  }
  return histories
}

function defineChecker(
  name: string,
  find: (recordHistory: RecordHistory, record: string, history: History) => string[],
): Checker {
  return {
    name,
    check: (history) =>
      [...recordHistories(history)].flatMap(([record, recordHistory]) => find(recordHistory, record, history)),
  }
}

/** An isolated leader may redeliver a record that its successor has completed, so only one broker is compared. */
const recordsFinishOnce = defineChecker(
  'finished-records-stay-finished',
  ({ deliveries, verdicts }, record, history) => {
    const ends = verdicts.filter(({ verdict }) => TERMINAL_ACK_TYPES.has(verdict))
    const [first] = ends.map(({ op }) => op).sort((a, b) => a.completed - b.completed)
    if (first === undefined) return []
    const mayMove = history.hasSeveralBrokers && history.exemptions.allow('moved-leader')
    const redelivery = deliveries.find(
      ({ op }) => op.invoked > first.completed && (op.broker === first.broker || !mayMove),
    )
    return redelivery === undefined
      ? []
      : [`${redelivery.op.client} received ${record} again after ${first.client} had finished it`]
  },
)

const oneWorkerPerRecord = defineChecker(
  'one-worker-per-record',
  ({ deliveries, verdicts, finalAcknowledgements }, record) =>
    verdicts.flatMap(({ op, verdict }) => {
      // As in Kafka, acknowledging a record below the share-partition start offset succeeds without effect.
      if (finalAcknowledgements.some((ending) => ending !== op && ending.invoked < op.completed)) return []
      if (deliveries.some(({ count }) => count === MAX_DELIVERIES)) return []
      const own = deliveries.filter(
        (delivery) => delivery.op.client === op.client && delivery.op.completed < op.invoked,
      )
      const last = Math.max(-1, maxOf(own.map((delivery) => delivery.op.completed)))
      const other = deliveries.find(
        (delivery) =>
          delivery.op.client !== op.client && delivery.op.invoked > last && delivery.op.completed < op.invoked,
      )
      // Another broker has its own locks.
      if (other === undefined || other.op.broker !== op.broker) return []
      return [`${op.client} was allowed to ${verdict} ${record} after ${other.op.client} had acquired it`]
    }),
)

const attemptsAreLimited = defineChecker('attempts-are-limited', ({ deliveries }, record) =>
  deliveries
    .filter(({ count }) => count < 1 || count > MAX_DELIVERIES)
    .map(({ op, count }) => `${op.client} gets ${record} with the delivery count ${count}`),
)

const allRecordsFinish: Checker = {
  name: 'all-work-is-done',
  check: (history) =>
    history.of('work').flatMap((work) => {
      const delivered = new Set(history.of('deliver').flatMap(({ deliveries }) => deliveries.map(({ value }) => value)))
      return [
        ...unfinishedRecords(history, work).map((value) => `no member could finish record ${value}`),
        ...[...delivered]
          .filter((value) => !work.attempted.has(value))
          .map((value) => `nobody has sent record ${value}`),
      ]
    }),
}

export const SHARE_CHECKERS: readonly Checker[] = [
  recordsFinishOnce,
  oneWorkerPerRecord,
  attemptsAreLimited,
  allRecordsFinish,
]
