import type { Logger, Random } from '@ottla/base'
import type { ShardTimers } from '@ottla/state-machine'
import type { GroupConfig } from '../config.ts'
import type { GroupObserver } from '../observer.ts'
import type { GroupRecord } from '../records.ts'
import type { ClassicGroup } from './group.ts'

/** The dependencies of operations on a classic group. */
export interface ClassicScope {
  readonly config: GroupConfig
  readonly timers: ShardTimers<GroupRecord>
  readonly random: Random
  readonly logger: Logger
  readonly observer: GroupObserver
  /** Finds the current group for a timer, because the group that started the timer may be gone. */
  find(groupId: string): ClassicGroup | null
}

/**
 * The result of an operation: the records to write, and a function that is called when they are committed (NONE) or
 * lost (with the error code). Replies that do not depend on the records were already sent.
 */
export interface Outcome {
  readonly records: readonly GroupRecord[]
  readonly settled: ((errorCode: number, now: number) => void) | null
}

export const EMPTY_OUTCOME: Outcome = { records: [], settled: null }
