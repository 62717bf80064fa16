/** Errors that a user can repair are printed as one line. All others are printed with their stack. */
import type { SchemaError } from '@ottla/schema'
import { asTyped } from './own-command.ts'

/** The command prints the message on standard error and ends with `exitCode`. Its default is 1. */
export class CliError extends Error {
  override name = 'CliError'
  readonly exitCode: number

  constructor(message: string, options: ErrorOptions & { readonly exitCode?: number } = {}) {
    super(message, options)
    this.exitCode = options.exitCode ?? 1
  }
}

/**
 * Errors whose message says what is wrong and what to do. They are listed by name, because importing their classes would
 * load packages that the command may not need.
 */
const EXPECTED: ReadonlySet<string> = new Set([
  'AuthenticationError',
  'CliError',
  'ConfigError',
  'CorruptLogError',
  'DamagedMetadataError',
  'DebugLogError',
  'DuplicateLogError',
  'KafkaError',
  'ListenError',
  'NetworkError',
  'NotFormattedError',
  'NotVoterError',
  'ProcessingError',
  'PropertiesError',
  'RegistrationError',
  'SchemaError',
  'SqlError',
  'StreamsError',
  'StorageError',
  'TopicError',
])

/**
 * Exit codes for Kafka's errors, so that scripts can tell them apart. The first pattern that matches the name of the error counts.
 * docs/commands.md lists the codes.
 */
const EXIT_CODES: readonly [RegExp, number][] = [
  [/^UNKNOWN_TOPIC_OR_PARTITION$|_NOT_FOUND$/, 3],
  [/_AUTHORIZATION_FAILED$|_AUTHENTICATION_FAILED$/, 4],
  [/_ALREADY_EXISTS$|^NON_EMPTY_GROUP$|^UNKNOWN_MEMBER_ID$/, 5],
  [/^REQUEST_TIMED_OUT$/, 6],
  [/^NETWORK_EXCEPTION$/, 7],
]

/** The same for answers of a registry or of Kafka Connect. A registry also answers 409 for a schema that does not fit, so 409 has no code of its own. */
export function exitCodeOfStatus(status: number): number {
  if (status === 404) return 3
  return status === 401 || status === 403 ? 4 : 1
}

export function exitCodeOf(error: unknown): number {
  if (error instanceof CliError) return error.exitCode
  const { name, code } = error as { readonly name?: unknown; readonly code?: unknown }
  if (name === 'SchemaError') {
    const { status, retriable } = error as SchemaError
    if (status !== null) return exitCodeOfStatus(status)
    return retriable ? 7 : 1
  }
  if ((name !== 'KafkaError' && name !== 'AuthenticationError') || typeof code !== 'string') return 1
  return EXIT_CODES.find(([pattern]) => pattern.test(code))?.[1] ?? 1
}

/** Returns the text to print for an error. It shows commands in backquotes as the user can type them. */
export function errorText(error: unknown): string {
  if (!(error instanceof Error)) return String(error)
  if (EXPECTED.has(error.name)) return asTyped(error.message.replaceAll('\n', ' '))
  return diskErrorText(error) ?? error.stack ?? error.message
}

function diskErrorText(error: Error): string | null {
  const { code, path, operation } = error as { code?: unknown; path?: unknown; operation?: unknown }
  if (typeof code !== 'string' || typeof path !== 'string') return null
  if (code === 'ELOCKED') {
    return `${path.replace(/\/\.lock$/, '')} is locked: another process, Ottla or Apache Kafka, uses this directory`
  }
  if (code === 'ENOENT') return `${path} does not exist`
  if (code === 'EACCES' || code === 'EPERM') return `${path}: permission denied`
  if (code === 'EROFS') return `${path}: the file system is read-only`
  if (code === 'ENOSPC') return `${path}: the disk is full`
  return `${path}: ${typeof operation === 'string' ? `${operation} failed with ` : ''}${code}`
}
