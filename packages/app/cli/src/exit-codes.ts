import { escapeControls } from '@ottla/base/escape'
import { CliError } from '@ottla/host/process'
import type { SchemaError } from '@ottla/schema'

/** The exit code of a check that finds a problem. Other tools for Kafka use the same one. */
export const UNHEALTHY_EXIT_CODE = 10

/** Exit codes by Kafka error name, as listed in docs/operate/command-line.md. The first match wins. */
const EXIT_CODES: readonly [RegExp, number][] = [
  [/^UNKNOWN_TOPIC_OR_PARTITION$|_NOT_FOUND$/, 3],
  [/_AUTHORIZATION_FAILED$|_AUTHENTICATION_FAILED$/, 4],
  [/_ALREADY_EXISTS$|^NON_EMPTY_GROUP$|^UNKNOWN_MEMBER_ID$/, 5],
  [/^REQUEST_TIMED_OUT$/, 6],
  [/^NETWORK_EXCEPTION$/, 7],
]

export function throwUsageError(message: string): never {
  throw new CliError(message, { exitCode: 2 })
}

/** Call after printing a result, so that a script cannot take a part for the whole. */
export function throwIfIncomplete(reasons: readonly string[], exitCode = 1): void {
  if (reasons.length === 0) return
  throw new CliError(['the result is incomplete:', ...reasons.map(escapeControls)].join('\n'), { exitCode })
}

/** Exit codes for registry and Connect responses. 409 has none, because it can also mean an incompatible schema. */
export function exitCodeOfStatus(status: number): number {
  if (status === 404) return 3
  return status === 401 || status === 403 ? 4 : 1
}

export function exitCodeOf(error: unknown): number {
  if (error instanceof CliError) return error.exitCode
  const { name, code } = error as { readonly name?: unknown; readonly code?: unknown }
  if (name === 'ProjectError') return exitCodeOf((error as Error).cause ?? {})
  if (name === 'SchemaError') {
    const { status, retriable } = error as SchemaError
    if (status !== null) return exitCodeOfStatus(status)
    return retriable ? 7 : 1
  }
  if ((name !== 'KafkaError' && name !== 'AuthenticationError') || typeof code !== 'string') return 1
  return EXIT_CODES.find(([pattern]) => pattern.test(code))?.[1] ?? 1
}
