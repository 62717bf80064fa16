/** Writes the records of a dead letter topic again to the topics that they came from, so that their readers try once more. */
import { settledWithin, sleep } from '@ottla/base'
import type { ProducerRecord } from '@ottla/client'
import { ApiError, type Call } from '../http/route.ts'
import type { SentBack } from '../record-types.ts'
import type { DeadLetter } from '../search/dead-letters.ts'
import { type ReadTools, rangesNow, readDeadLetters } from './read.ts'

export interface SendBackOptions {
  readonly topic: string
  /** Only records with this reason and origin. null for all records. */
  readonly only: { readonly reason: string | null; readonly origin: string | null } | null
  /** Another topic than the one that each record came from. */
  readonly target: string | null
  readonly perSecond: number | null
  /** Deletes the records afterwards. This is only possible if all of them were sent. */
  readonly isDeleting: boolean
}

const REPORT_MS = 200
const MAX_PIECE = 500

export async function* sendBack(
  tools: ReadTools & Pick<Call, 'producer'>,
  { topic, only, target, perSecond, isDeleting }: SendBackOptions,
): AsyncGenerator<SentBack> {
  const { kafka, producer, clock, signal } = tools
  const ranges = await rangesNow(kafka, topic)
  // The producer would create a missing topic, and nobody would read the records there.
  const topics = new Set((await kafka.admin().topics.list({ signal })).map(({ name }) => name))
  if (target !== null && !topics.has(target)) {
    throw new ApiError(404, 'UNKNOWN_TOPIC_OR_PARTITION', `there is no topic "${target}"`)
  }
  let [sent, skipped] = [0, 0]
  const size = perSecond === null ? MAX_PIECE : Math.max(1, Math.min(MAX_PIECE, Math.round(perSecond / 5)))
  const send = async (letter: DeadLetter): Promise<void> => {
    await producer.send(target ?? letter.origin!, recordOf(letter))
    sent++
  }
  const sendAll = async (): Promise<void> => {
    for await (const { reasons, copies } of readDeadLetters(tools, ranges, { only, isCopying: true })) {
      const known = copies.filter(({ origin }) => topics.has(target ?? origin ?? ''))
      skipped += reasons.reduce((total, { records }) => total + records, 0) - known.length
      for (let at = 0; at < known.length && !signal.aborted; at += size) {
        const piece = known.slice(at, at + size)
        await Promise.all(piece.map(send))
        if (perSecond !== null) await sleep(clock, (piece.length / perSecond) * 1000)
      }
    }
  }
  const work = sendAll()
  let isRunning = true
  const end = (): void => {
    isRunning = false
  }
  work.then(end, end)
  while (isRunning) {
    await settledWithin(clock, REPORT_MS, work)
    yield { sent, skipped, deleted: false, isDone: false }
  }
  await work
  if (signal.aborted) return
  const deleted = isDeleting && only === null && skipped === 0 && sent > 0
  if (deleted) {
    const all = ranges.map(({ partition, to }) => ({ topic, partition, offset: to }))
    await kafka.admin().topics.deleteRecords(all)
  }
  yield { sent, skipped, deleted, isDone: true }
}

function recordOf({ key, value, headers: list }: DeadLetter): ProducerRecord {
  // An object without a prototype allows all names, also `__proto__`.
  const headers = Object.create(null) as Record<string, (Uint8Array | null)[]>
  for (const header of list) (headers[header.key] ??= []).push(header.value)
  return { key, value, headers }
}
