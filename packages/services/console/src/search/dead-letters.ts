/** Counts the records of a dead letter topic by their reason, and copies those that go back. */

import { ReasonCounts } from '../failures/counts.ts'
import { failureOf, kindOf, withoutFailure } from '../failures/headers.ts'
import type { FailureReason } from '../record-types.ts'
import { headerProblem, type ReadRecord } from './each-record.ts'

export interface DeadLetterJob {
  /** Only records with this reason and origin. null for all records. */
  readonly only: Pick<FailureReason, 'reason' | 'origin'> | null
  readonly isCopying: boolean
}

/** A record without the headers about its failure. */
export interface DeadLetter {
  readonly origin: string | null
  readonly key: Uint8Array | null
  readonly value: Uint8Array | null
  readonly headers: readonly { readonly key: string; readonly value: Uint8Array | null }[]
}

export interface FoundDeadLetters {
  readonly reasons: readonly FailureReason[]
  /** Empty without `isCopying`. Records with too many headers have no copy. */
  readonly copies: readonly DeadLetter[]
}

/** About the memory of a copy or of a header, without the bytes. */
const OBJECT_BYTES = 1000
/**
 * An origin or a reason needs only the beginning of its header. The text of a huge header would use up the memory of
 * the thread.
 */
const READ_BYTES = 16 * 1024

export class DeadLetters {
  readonly #job: DeadLetterJob
  readonly #counts = new ReasonCounts()
  readonly #copies: DeadLetter[] = []

  constructor(job: DeadLetterJob) {
    this.#job = job
  }

  /** Returns about how much memory the record adds to the result. */
  add(record: ReadRecord): number {
    const { only, isCopying } = this.#job
    const problem = headerProblem(record)
    const failure = failureOf(
      record.headers.map(({ key, value }) => ({ key, value: value?.subarray(0, READ_BYTES) ?? null })),
    )
    const { origin } = failure
    const reason = problem ?? kindOf(failure)
    if (only !== null && (only.origin !== origin || only.reason !== reason)) return 0
    const isNew = this.#counts.add({ origin, reason, records: 1, newest: Math.max(0, record.timestamp) })
    let bytes = isNew ? OBJECT_BYTES + (origin?.length ?? 0) : 0
    if (!isCopying || problem !== null) return bytes
    // A message to another thread would contain the whole batch that a part of it belongs to.
    const copyOf = (part: Buffer | null): Uint8Array | null => {
      bytes += OBJECT_BYTES + (part?.length ?? 0)
      return part === null ? null : new Uint8Array(part)
    }
    const headers = withoutFailure(record.headers).map(({ key, value }) => {
      bytes += key.length
      return { key, value: copyOf(value) }
    })
    this.#copies.push({ origin, key: copyOf(record.key), value: copyOf(record.value), headers })
    return bytes
  }

  found(): FoundDeadLetters {
    return { reasons: this.#counts.list(), copies: this.#copies }
  }
}
