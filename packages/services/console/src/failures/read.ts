/** The search thread decodes dead letters, so that a broker in the same process does not wait. */

import { type DeadLetterSource, fetchCommittedAt } from '@ottla/client/internal'
import { ApiError, type Call } from '../http/route.ts'
import { resolveMasking } from '../records/unmask.ts'
import type { DeadLetterJob } from '../search/dead-letters.ts'

const LANE = 'console-records'
const NO_SEARCH = { filter: '', columns: [], isUntruncated: false, isCommitted: true } as const

/** The source throws at a damaged batch, above the memory quota, and when the signal aborts. */
export async function openDeadLetterSource(call: Call, deadLetters: DeadLetterJob): Promise<DeadLetterSource> {
  const { kafka, thread, searchLimit, signal } = call
  const masking = await resolveMasking(call)
  const charge = searchLimit.memoryAccount(call.user, signal)
  return async function* ({ topic, partition, from: first, to }) {
    for (let from = first; from < to;) {
      const range = { topic, partition, from, to }
      const fetched = await fetchCommittedAt(kafka.engine, range, { lane: LANE, signal }, (fetch) =>
        call.fetchSlots.runExclusive(() => searchLimit.read(fetch, signal)),
      )
      if (typeof fetched === 'number') {
        from = fetched
        continue
      }
      const result = await thread.run({
        ...NO_SEARCH,
        ...range,
        bytes: fetched.bytes,
        outcomes: fetched.aborted,
        deadLetters,
        ...masking,
      })
      const [damaged] = result.records
      if (damaged !== undefined) {
        const message = `The record ${partition}:${damaged.offset} of ${topic} is damaged: ${damaged.problem!}`
        throw new ApiError(422, 'CORRUPT_MESSAGE', message)
      }
      charge(result.deadLetterBytes!)
      yield result.deadLetters!
      charge(-result.deadLetterBytes!)
      from = result.next!
    }
  }
}
