/** Turns the records of a dead letter topic into what a redrive or a summary needs. */
import type { DeadLetter } from '@ottla/client'
import { failureOf } from '@ottla/client/dead-letter-headers'
import { headerProblem, type ReadRecord } from './each-record.ts'
import type { MaskedRecord } from './masking.ts'

export interface DeadLetterJob {
  /** Includes the key, value and headers. */
  readonly isCopying: boolean
}

/** The estimated overhead of a dead letter or header. */
const OBJECT_OVERHEAD_BYTES = 300
/** Such a record could be copied to any topic, including one whose tags do not mask it. */
const MASKED_WITHOUT_ORIGIN = 'They have masked fields and name no original topic, so redriving them requires unmasking'

export class DeadLetters {
  readonly #job: DeadLetterJob
  readonly found: DeadLetter[] = []

  constructor(job: DeadLetterJob) {
    this.#job = job
  }

  /** Returns the estimated memory added. The failure reason is masked, but copies are not. */
  add(record: ReadRecord, masked: MaskedRecord | null): number {
    const { partition, offset, timestamp } = record
    const problem = headerProblem(record)
    const failure = failureOf(masked?.headers ?? record.headers)
    const bare = { partition, offset, timestamp, ...failure, key: null, value: null, headers: [] }
    let bytes = OBJECT_OVERHEAD_BYTES + Object.values(failure).join().length
    // Posting a view to another thread would copy its whole batch.
    const copyOf = (part: Buffer | null, name = ''): Uint8Array | null => {
      bytes += OBJECT_OVERHEAD_BYTES + name.length + (part?.length ?? 0)
      return part === null ? null : new Uint8Array(part)
    }
    if (problem !== null) {
      this.found.push({ ...bare, reason: problem, problem })
    } else if (!this.#job.isCopying) {
      this.found.push(bare)
    } else if (masked !== null && failure.origin === null) {
      this.found.push({ ...bare, problem: MASKED_WITHOUT_ORIGIN })
    } else {
      const headers = record.headers.map(({ key, value }) => ({ key, value: copyOf(value, key) }))
      this.found.push({ ...bare, key: copyOf(record.key), value: copyOf(record.value), headers })
    }
    return bytes
  }
}
