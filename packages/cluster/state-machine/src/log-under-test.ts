import type { Clock } from '@ottla/base'
import type { ReplicatedLog } from './replicated-log.ts'

/** A new log for the conformance tests, with functions to control it. */
export interface LogUnderTest<R> {
  readonly log: ReplicatedLog<R>
  readonly clock: Clock
  /** Returns a record with this number. Different numbers give different records. */
  record(n: number): R
  /** Returns the number of a record. null if the log has written it by itself. */
  numberOf(record: R): number | null
  /** Advances the clock until the log is idle. */
  settle(): Promise<void>
  /** Ends the term, as if another node had taken over. */
  endTerm(): void
  /** Closes the log and opens it again, in a new term. */
  reopen(): Promise<LogUnderTest<R>>
  /** Simulates a power cut, and opens the log again in a new term. null if the log has no disk. */
  crash: (() => Promise<LogUnderTest<R>>) | null
  /** Makes the next write to the disk fail, so that its records are lost. null if the log cannot fail. */
  failNextWrite: (() => void) | null
}
