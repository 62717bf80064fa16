/** KafkaJS's rules for when a consumer crashes, and whether it restarts. */
import { KafkaError } from '../../errors.ts'
import {
  type KafkaJSError,
  KafkaJSNonRetriableError,
  KafkaJSNumberOfRetriesExceeded,
  KafkaJSProtocolError,
} from '../errors.ts'

const PROGRAMMING_ERRORS: readonly string[] = ['RangeError', 'ReferenceError', 'SyntaxError', 'TypeError']
const MEMBERSHIP_ERRORS: ReadonlySet<string> = new Set([
  'UNKNOWN_MEMBER_ID',
  'ILLEGAL_GENERATION',
  'REBALANCE_IN_PROGRESS',
])

/** Returns the error of the CRASH event, or null if another attempt may succeed. */
export function finalError(reason: Error, retryCount: number, retryTime: number, retries: number): KafkaJSError | null {
  if (PROGRAMMING_ERRORS.includes(reason.name) || (reason as Partial<KafkaJSError>).retriable === false) {
    return new KafkaJSNonRetriableError(reason, { cause: causeOf(reason) ?? reason })
  }
  return retryCount < retries ? null : new KafkaJSNumberOfRetriesExceeded(reason, { retryCount, retryTime })
}

/** True if the original cause is retriable, for example when a `send` in the handler has exhausted its retries. */
export function isRestartable(error: Error): boolean {
  if (error instanceof KafkaJSNumberOfRetriesExceeded) return true
  const chain = new Set([error])
  for (const link of chain) chain.add(causeOf(link) ?? link)
  return ([...chain].at(-1) as Partial<KafkaJSError>).retriable === true
}

/** True if the group has rejected a commit because of a rebalance or an eviction. Rejoining resolves both. */
export function requiresRejoin(error: Error): boolean {
  return [error, causeOf(error)].some(
    (link) => link instanceof KafkaJSProtocolError && MEMBERSHIP_ERRORS.has(link.type),
  )
}

/** Skips the native error behind a converted one, which has no counterpart in KafkaJS. */
function causeOf({ cause }: Error): Error | null {
  return !cause || cause instanceof KafkaError ? null : (cause as Error)
}
