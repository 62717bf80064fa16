import { KafkaError } from '@ottla/client'
import { errorCodeOf, statusOfCode } from '@ottla/service-kit'
import { LocatedSqlError, SqlError } from '@ottla/sql'

/** `code` is ksqlDB's `error_code`: the HTTP status, and two more digits. */
export class ServerError extends Error {
  override readonly name = 'ServerError'
  readonly code: number
  /** Further fields of the body. */
  details: { readonly statementText: string; readonly entities: readonly unknown[] } | null = null
  /** The character offset that the message refers to. This field is an Ottla extension. */
  offset: number | null = null

  constructor(code: number, message: string) {
    super(message)
    this.code = code
  }

  get status(): number {
    return Math.floor(this.code / 100)
  }

  get body(): object {
    const { code, message, details, offset } = this
    return {
      '@type': details === null ? 'generic_error' : 'statement_error',
      error_code: code,
      message,
      ...details,
      ...(offset !== null && { offset }),
    }
  }
}

export const BAD_STATEMENT = 40_001
export const FORBIDDEN = 40_301

/** Converts any error to a ServerError. Within a statement, a missing topic or rejected schema is a statement error. */
export function serverError(error: unknown, statementText?: string, entities: readonly unknown[] = []): ServerError {
  const status = statusOfCode(errorCodeOf(error))
  const isStatementError =
    error instanceof SqlError || (statementText !== undefined && [400, 404, 409, 422].includes(status))
  const code = isStatementError ? BAD_STATEMENT : status === 403 ? FORBIDDEN : status * 100
  const found = error instanceof ServerError ? error : new ServerError(code, messageOf(error))
  if (statementText !== undefined) found.details ??= { statementText, entities }
  if (error instanceof LocatedSqlError) found.offset = error.offset
  return found
}

function messageOf(error: unknown): string {
  const isUnknown = error instanceof KafkaError && error.code === 'UNKNOWN_TOPIC_OR_PARTITION'
  if (isUnknown && error.topic !== null && error.partition === null) {
    return `topic "${error.topic}" does not exist. "show topics", "show streams" and "show tables" list what you can query`
  }
  return error instanceof Error ? error.message : String(error)
}
