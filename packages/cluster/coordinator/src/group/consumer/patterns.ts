/** Regex subscriptions (KIP-848). RE2 matches in linear time, so a hostile pattern cannot block the broker. */
import { Pattern } from '@ottla/base/pattern'
import { ErrorCode } from '@ottla/protocol'
import { GroupError } from '../group-error.ts'

/** Compiles a predicate that matches entire topic names. Throws GroupError for an invalid pattern. */
export function compile(pattern: string): (topic: string) => boolean {
  try {
    const compiled = new Pattern(pattern)
    return (topic) => compiled.matches(topic)
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error)
    throw new GroupError(
      ErrorCode.INVALID_REGULAR_EXPRESSION,
      `SubscribedTopicRegex \`${pattern}\` is not a valid regular expression: ${reason}.`,
    )
  }
}
