/**
 * Writes the records of a dead letter topic again to the topics that they came from, so that their readers try once
 * more.
 */
import { settledWithin, sleep } from '@ottla/base'
import type { ProducerRecord } from '@ottla/client'
import { ApiError, type Call } from '../http/route.ts'
import type { RedriveProgress } from '../record-types.ts'
import type { DeadLetter } from '../search/dead-letters.ts'
import { rangesAfter, SendingNote } from '../team/redrives.ts'
import { rangesNow, readDeadLetters } from './read.ts'
import { nameOf } from './reason-name.ts'

export interface RedriveOptions {
  readonly topic: string
  /** Only records with this reason and origin. null for all records. */
  readonly only: { readonly reason: string | null; readonly origin: string | null } | null
  /** The id of an earlier sending. Only the records that came after it are sent. It needs `only`. */
  readonly after: string | null
  /** Another topic than the one that each record came from. */
  readonly target: string | null
  readonly perSecond: number | null
  /** Deletes the records afterwards. This is only possible if all of them were sent. */
  readonly isDeleting: boolean
}

const REPORT_MS = 200
const MAX_PIECE = 500

export async function* redrive(call: Call, options: RedriveOptions): AsyncGenerator<RedriveProgress> {
  const { kafka, producer, clock, logger, signal } = call
  const { topic, only, after, target, perSecond, isDeleting } = options
  if (after !== null && only === null) throw new ApiError(400, 'INVALID_REQUEST', '`after` needs `only`')
  const present = await rangesNow(kafka, topic)
  const ranges = after === null ? present : await rangesAfter(call, topic, present, after, nameOf(only!))
  // The producer would create a missing topic, and nobody would read the records there.
  const topics = new Set((await kafka.admin().topics.list({ signal })).map(({ name }) => name))
  if (target !== null && !topics.has(target)) {
    throw new ApiError(404, 'UNKNOWN_TOPIC_OR_PARTITION', `there is no topic "${target}"`)
  }
  const hasTarget = ({ origin }: { readonly origin: string | null }): boolean =>
    target !== null || isTrusted(origin, topics)
  const note = new SendingNote(call, topic)
  const names = new Set<string>()
  let [sent, skipped] = [0, 0]
  const size = perSecond === null ? MAX_PIECE : Math.max(1, Math.min(MAX_PIECE, Math.round(perSecond / 5)))
  const send = async (letter: DeadLetter): Promise<void> => {
    await producer.send(target ?? letter.origin!, recordOf(letter))
    sent++
  }
  const sendAll = async (): Promise<void> => {
    for await (const { reasons, copies } of readDeadLetters(call, ranges, { only, isCopying: true })) {
      const known = copies.filter(hasTarget)
      skipped += reasons.reduce((total, { records }) => total + records, 0) - known.length
      if (known.length === 0) continue
      if (names.size === 0) await note.begin(inWords(options), only && [nameOf(only)], ranges)
      for (const reason of reasons.filter(hasTarget)) names.add(nameOf(reason))
      for (let at = 0; at < known.length; at += size) {
        signal.throwIfAborted()
        const piece = known.slice(at, at + size).map(send)
        // If one record fails, the others of the piece must still be counted.
        await Promise.allSettled(piece)
        await Promise.all(piece)
        if (perSecond !== null) await sleep(clock, (piece.length / perSecond) * 1000)
      }
    }
  }
  let isRunning = true
  // This also runs to its end after the caller has left.
  const sendAndNote = async (): Promise<void> => {
    let state: 'stopped' | 'done' = 'stopped'
    try {
      await sendAll()
      state = 'done'
    } finally {
      logger.log('info', 'console: failed records redriven', { topic, records: sent })
      await note.end(state, sent, [...names])
      isRunning = false
    }
  }
  const progress = (): RedriveProgress => {
    const notStored = note.problem === null ? {} : { notStored: note.problem }
    return { sent, skipped, deleted: false, isDone: false, ...notStored }
  }
  const work = sendAndNote()
  while (isRunning) {
    await settledWithin(clock, REPORT_MS, work)
    yield progress()
  }
  await work
  if (signal.aborted) return
  const deleted = isDeleting && only === null && skipped === 0 && sent > 0
  if (deleted) {
    const all = ranges.map(({ partition, to }) => ({ topic, partition, offset: to }))
    await kafka.admin().topics.deleteRecords(all)
  }
  call.watcher.outdate()
  yield { ...progress(), deleted, isDone: true }
}

function inWords({ only, target }: RedriveOptions): string {
  const reason = only?.reason == null ? 'not known' : `“${only.reason}”`
  const choice = only === null ? 'This included all reasons of failure.' : `The reason of the failure was ${reason}.`
  return target === null ? choice : `${choice} The target was ${target}.`
}

function recordOf({ key, value, headers: list }: DeadLetter): ProducerRecord {
  // An object without a prototype allows all names, also `__proto__`.
  const headers = Object.create(null) as Record<string, (Uint8Array | null)[]>
  for (const header of list) (headers[header.key] ??= []).push(header.value)
  return { key, value, headers }
}

/** Any producer can forge an origin. It must not reach a topic such as `_schemas` with the permissions of this user. */
function isTrusted(origin: string | null, topics: Pick<ReadonlySet<string>, 'has'>): boolean {
  return origin !== null && !origin.startsWith('_') && topics.has(origin)
}
