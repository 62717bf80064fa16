/** Runs the client's redrive, and reports its progress. */
import { settledWithin } from '@ottla/base'
import type { DeadLetter, RedriveResult } from '@ottla/client'
import { normalizeReason } from '@ottla/client/dead-letter-headers'
import type { Call } from '../http/route.ts'
import type { FailureReason, RedriveProgress } from '../record-types.ts'
import { openDeadLetterSource } from './read.ts'

interface RedriveRequest {
  /** null for all records. */
  readonly only: Pick<FailureReason, 'group' | 'origin' | 'reason'> | null
  readonly toOriginal: string | null
  readonly perSecond: number | null
  /** Deletes the records afterwards, provided that all of them have been redriven. */
  readonly delete: boolean
}

const PROGRESS_INTERVAL_MS = 200

export async function* redrive(call: Call, topic: string, choice: RedriveRequest): AsyncGenerator<RedriveProgress> {
  const { kafka, clock, logger, signal } = call
  const { only, toOriginal, perSecond } = choice
  const isChosen = (letter: DeadLetter): boolean =>
    only === null ||
    (letter.group === only.group && letter.origin === only.origin && normalizeReason(letter) === only.reason)
  const source = await openDeadLetterSource(call, { isCopying: true })
  // Records that arrive after this moment may be missed by the redrive, so they are not deleted.
  const present = await kafka.admin().offsets.ranges(topic, { signal })
  let result: RedriveResult = { redriven: 0, targets: [], skipped: [] }
  let isRunning = true
  const work = kafka
    .admin()
    .deadLetters.redrive(topic, {
      filter: isChosen,
      ...(toOriginal === null ? {} : { toOriginal }),
      ...(perSecond === null ? {} : { perSecond: Math.max(1, perSecond) }),
      source,
      onProgress: (now) => {
        result = now
      },
      signal,
    })
    // This also runs if the caller disconnects.
    .finally(() => {
      isRunning = false
      logger.log('info', 'console: dead letters redriven', { topic, records: result.redriven })
      call.watcher.invalidate()
    })
  while (isRunning) {
    await settledWithin(clock, PROGRESS_INTERVAL_MS, work)
    yield { redriven: result.redriven, skipped: result.skipped, deleted: false, isDone: false }
  }
  const { redriven, skipped } = await work
  const deleted = choice.delete && only === null && skipped.length === 0
  if (deleted) {
    await kafka.admin().topics.deleteRecords(present.map(({ partition, to }) => ({ topic, partition, offset: to })))
  }
  yield { redriven, skipped, deleted, isDone: true }
}
