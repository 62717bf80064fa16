/**
 * ListOffsets never returns an end offset below what consumers have read, unless the leader is deposed. A new leader
 * must reject the request until it knows its high watermark (KIP-207).
 */
import { nameOf } from '../history.ts'
import { unambiguousOps } from '../names.ts'
import { type Checker, groupBy, subjectKey } from './checker.ts'

export const endOffsetsAreCurrent: Checker = {
  name: 'I9',
  check(history) {
    const found: string[] = []
    const reads = groupBy(
      unambiguousOps(history, 'read').flatMap((op) => {
        const last = op.records.at(-1)
        return last === undefined ? [] : [{ topicPartition: op.topicPartition, completed: op.completed, last }]
      }),
      subjectKey,
    )
    for (const { topicPartition, offsetSpec, outcome, invoked, offset, leaderEpoch } of unambiguousOps(
      history,
      'offsets',
    )) {
      if (offsetSpec !== 'latest' || outcome !== 'ok' || leaderEpoch < 0) continue
      const missed = (reads.get(subjectKey({ topicPartition })) ?? []).find(
        ({ completed, last }) => completed < invoked && last.leaderEpoch <= leaderEpoch && last.offset >= offset,
      )
      if (missed === undefined) continue
      found.push(
        `${nameOf(topicPartition)} ends at ${offset} in epoch ${leaderEpoch}, after a client read ${missed.last.offset}`,
      )
    }
    return found
  },
}
