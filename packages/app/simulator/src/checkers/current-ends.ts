/**
 * ListOffsets never returns an end offset below what consumers have read, unless the leader is deposed. A new leader
 * must reject the request until it knows its high watermark (KIP-207).
 */
import { nameOf } from '../history.ts'
import { unambiguousOps } from '../names.ts'
import { type Checker, groupBy, mayReachStaleBroker, servingEpoch, subjectKey } from './checker.ts'

export const endOffsetsAreCurrent: Checker = {
  name: 'I9',
  check(history) {
    const found: string[] = []
    const reads = groupBy(
      unambiguousOps(history, 'read').flatMap((op) => {
        const last = op.records.at(-1)
        if (last === undefined) return []
        return [{ topicPartition: op.topicPartition, completed: op.completed, last, epoch: servingEpoch(op) ?? -1 }]
      }),
      subjectKey,
    )
    for (const op of unambiguousOps(history, 'offsets')) {
      const { topicPartition, offsetSpec, outcome, invoked, offset, leaderEpoch } = op
      if (offsetSpec !== 'latest' || outcome !== 'ok' || leaderEpoch < 0) continue
      const missed = (reads.get(subjectKey(op)) ?? []).find(({ completed, last, epoch }) => {
        // A successor also commits records from the deposed leader's epoch.
        const isFromSuccessor = last.leaderEpoch > leaderEpoch || (epoch > leaderEpoch && mayReachStaleBroker(op))
        return completed < invoked && last.offset >= offset && !isFromSuccessor
      })
      if (missed === undefined) continue
      found.push(
        `${nameOf(topicPartition)} ends at ${offset} in epoch ${leaderEpoch}, after a client read ${missed.last.offset}`,
      )
    }
    return found
  },
}
