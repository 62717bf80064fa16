/**
 * Patterns for topic names that the broker resolves (KIP-848). They have the syntax of RE2, which needs linear time. So
 * a client cannot block the broker with a difficult pattern.
 */
import { ErrorCode } from '@ottla/protocol'
import type { RE2JS } from 're2js'
import { Refusal } from './refusal.ts'

let engine: typeof RE2JS | null = null

/** Loads the engine. Most brokers never need it, and loading takes a while. Call it before `compile`. */
export async function loadPatterns(): Promise<void> {
  engine ??= (await import('re2js')).RE2JS
}

/**
 * Returns a function that checks if the whole name matches. null if the engine is not loaded. Throws Refusal for a
 * wrong pattern.
 */
export function compile(pattern: string): ((topic: string) => boolean) | null {
  if (engine === null) return null
  try {
    const compiled = engine.compile(pattern)
    return (topic) => compiled.matches(topic)
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error)
    throw new Refusal(
      ErrorCode.INVALID_REGULAR_EXPRESSION,
      `SubscribedTopicRegex \`${pattern}\` is not a valid regular expression: ${reason}.`,
    )
  }
}
