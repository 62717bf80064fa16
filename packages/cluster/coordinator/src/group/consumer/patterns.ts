/**
 * Patterns for topic names that the broker resolves (KIP-848). They have the syntax of RE2, which needs linear time. So
 * a client cannot block the broker with a difficult pattern.
 */
import { Pattern } from '@ottla/base/pattern'
import { ErrorCode } from '@ottla/protocol'
import { GroupError } from '../group-error.ts'

/** Returns a function that checks if the whole name matches. Throws GroupError for a wrong pattern. */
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
