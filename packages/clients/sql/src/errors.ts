/** A query is invalid, or cannot process a record. */
export class SqlError extends Error {
  override readonly name = 'SqlError'
  /** The character offset in the query text. */
  readonly at: number | null

  constructor(message: string, position: number | null = null) {
    super(message)
    this.at = position
  }
}

/** The text ends inside a string, a quoted identifier or a comment, so more input may complete it. */
export class UnterminatedQuoteError extends SqlError {
  readonly code = 'UNTERMINATED_QUOTE'
}

/** The sampled records of an undeclared topic lack a column or field, but older records may have it. */
export class NotInSampleError extends SqlError {}

/** A persistent query cannot pass a record, however often it restarts. */
export class StoppedAtRecordError extends SqlError {}

/** A persistent query is stopped, because its state may not match its input or its text. */
export class InexactStateError extends SqlError {}

/** A restore or a failover has stopped a persistent query until it is rebuilt. */
export class RebuildRequiredError extends InexactStateError {}

/** An error whose message already states its position. `at` is null, so that the position is not added twice. */
export class LocatedSqlError extends SqlError {
  /** The character offset in the text that was parsed or planned. */
  readonly offset: number

  constructor(message: string, offset: number) {
    super(message)
    this.offset = offset
  }
}

/** Adds the source location to error messages. */
export function withSourceLocation<T>(query: string, work: () => T): T {
  try {
    return work()
  } catch (error) {
    if (!(error instanceof SqlError) || error.at === null) throw error
    const before = query.slice(0, error.at).split(/\r\n?|\n/)
    const line = before.length > 1 || /[\r\n]/.test(query.trimEnd()) ? `line ${before.length}, ` : ''
    throw new LocatedSqlError(`${error.message} (${line}character ${before.at(-1)!.length + 1})`, error.at)
  }
}

/** A record does not match its source's declaration. It stops a query, unless the query may skip it. */
export class BadRecord extends SqlError {}

/**
 * How a result falls short of its input: a record was `late`, `skipped` or `unmatched` in a join, digits were
 * `rounded` away, or an expression `failed` and became null.
 */
export type Loss = 'late' | 'skipped' | 'unmatched' | 'rounded' | 'failed'

/** Receives non-fatal errors. */
export type ProblemListener = (message: string, loss?: Loss) => void
