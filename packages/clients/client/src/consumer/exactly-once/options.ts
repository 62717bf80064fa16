import { type OptionRules, option } from '@ottla/base'
import { checkOptions } from '../../check-options.ts'
import { KafkaError } from '../../errors.ts'
import { COMPRESSION_RULE, type CompressionName } from '../../producer/options.ts'
import type { ConsumerOptions, Subscription } from '../options.ts'

/** The settings of the transactions in which an exactly-once consumer commits. */
export interface ExactlyOnceOptions {
  /**
   * Must differ between running instances. Default: the `groupId`, a hyphen, and the `groupInstanceId` or a random id.
   * With a stable id, a restart aborts the open transaction of its predecessor at once.
   */
  readonly transactionalId?: string
  /**
   * The time to write one transaction, which does not include your handler, in ms. Readers can wait this long behind a
   * killed instance. Default 10 s.
   */
  readonly transactionTimeoutMs?: number
  /** The codec for the output. Default `none`. */
  readonly compression?: CompressionName
}

const EXACTLY_ONCE_OPTIONS: OptionRules<ExactlyOnceOptions> = {
  transactionalId: option.string,
  transactionTimeoutMs: option.number,
  compression: COMPRESSION_RULE,
}

/** Output becomes visible only with a commit, so the interval is its latency. */
const COMMIT_INTERVAL_MS = 100

/** Adds what `exactlyOnce` implies. Throws INVALID_ARGUMENT for options that contradict it. */
export function withExactlyOnceDefaults(options: ConsumerOptions<Subscription>): ConsumerOptions<Subscription> {
  const {
    exactlyOnce = false,
    groupId,
    autoCommit,
    isolationLevel,
    autoCommitIntervalMs = COMMIT_INTERVAL_MS,
  } = options
  if (exactlyOnce === false) return options
  if (exactlyOnce !== true) checkOptions('`exactlyOnce`', exactlyOnce, EXACTLY_ONCE_OPTIONS)
  if (groupId === undefined || autoCommit === false) {
    throw exactlyOnceError('requires a `groupId`, and commits offsets itself: omit `autoCommit: false`')
  }
  if (isolationLevel === 'read_uncommitted') {
    throw exactlyOnceError('requires `read_committed`, or it would process aborted records: omit `isolationLevel`')
  }
  return { ...options, isolationLevel: 'read_committed', autoCommitIntervalMs }
}

export function exactlyOnceError(problem: string): KafkaError {
  return new KafkaError('INVALID_ARGUMENT', `\`exactlyOnce\` ${problem}`)
}
