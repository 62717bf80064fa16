/** Errors that a user can fix are printed as their message, and all others with their stack trace. */
import { escapeLines } from '@ottla/base/escape'
import { withInvokedCommand } from './own-command.ts'

/** The command prints the message to standard error and exits with `exitCode` (default 1). */
export class CliError extends Error {
  override name = 'CliError'
  readonly exitCode: number

  constructor(message: string, options: ErrorOptions & { readonly exitCode?: number } = {}) {
    super(message, options)
    this.exitCode = options.exitCode ?? 1
  }
}

/**
 * Errors whose message says what is wrong and what to do. They are listed by name, because importing their classes
 * would load packages that the command may not need.
 */
const USER_FACING_ERRORS: ReadonlySet<string> = new Set([
  'AuthenticationError',
  'ConfigError',
  'ConfigProviderError',
  'CorruptLogError',
  'DamagedMetadataError',
  'DivergedMetadataError',
  'DebugLogError',
  'DuplicateLogError',
  'EncodingError',
  'FileLockUnavailableError',
  'KafkaError',
  'ListenError',
  'MixedLogError',
  'NetworkError',
  'NotFormattedError',
  'NotVoterError',
  'PatternError',
  'ProcessingError',
  'PropertiesError',
  'RegistrationError',
  'SchemaError',
  'SqlError',
  'StreamsError',
  'StorageError',
  'TopicError',
  'UnsupportedFormatError',
])

/** Returns the text to print for an error. It shows commands in backquotes as the user can type them. */
export function errorText(error: unknown): string {
  return escapeLines(describeError(error))
}

function describeError(error: unknown): string {
  if (!(error instanceof Error)) return String(error)
  // These may list one problem per line.
  if (error.name === 'CliError' || error.name === 'ProjectError') {
    return withInvokedCommand(error.message.replaceAll('\n', '\n       '))
  }
  if (USER_FACING_ERRORS.has(error.name)) return withInvokedCommand(error.message.replaceAll('\n', ' '))
  return diskErrorText(error) ?? error.stack ?? error.message
}

function diskErrorText(error: Error): string | null {
  const { code, path, operation } = error as { code?: unknown; path?: unknown; operation?: unknown }
  if (typeof code !== 'string' || typeof path !== 'string') return null
  if (code === 'ELOCKED') {
    return `${path.replace(/\/\.lock$/, '')} is locked: another process, Ottla or Apache Kafka, is using this directory`
  }
  if (code === 'ENOENT') return `${path} does not exist`
  if (code === 'EACCES' || code === 'EPERM') return `${path}: permission denied`
  if (code === 'EROFS') return `${path}: the file system is read-only`
  if (code === 'ENOSPC') return `${path}: the disk is full`
  return `${path}: ${typeof operation === 'string' ? `${operation} failed with ` : ''}${code}`
}
