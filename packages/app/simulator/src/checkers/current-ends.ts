/**
 * The response of ListOffsets is never older than what consumers have read. A new leader knows its high watermark only
 * after some time, and must refuse the question until then. Only leaders that do not know of a newer one may lack its
 * records.
 */
import { nameOf } from '../history.ts'
import { certain } from '../names.ts'
import { type Checker, groupBy, placeOf } from './checker.ts'

export const currentEnds: Checker = {
  name: 'I9',
  check(history) {
    const found: string[] = []
    const reads = groupBy(
      certain(history, 'read').flatMap((op) => {
        const last = op.records.at(-1)
        return last === undefined ? [] : [{ at: op.at, completed: op.completed, last }]
      }),
      placeOf,
    )
    for (const { at, asked, outcome, invoked, offset, leaderEpoch } of certain(history, 'offsets')) {
      if (asked !== 'latest' || outcome !== 'ok' || leaderEpoch < 0) continue
      const missed = (reads.get(placeOf({ at })) ?? []).find(
        ({ completed, last }) => completed < invoked && last.leaderEpoch <= leaderEpoch && last.offset >= offset,
      )
      if (missed === undefined) continue
      found.push(`${nameOf(at)} ends at ${offset} in epoch ${leaderEpoch}, after a client read ${missed.last.offset}`)
    }
    return found
  },
}
