import { CliError } from '@ottla/host/process'

/** Keeps a missing line break, quote or bracket from pulling the rest of a file into memory. */
export const MAX_ROW_LENGTH: number = 64 * 1024 * 1024

export interface Position {
  /** The line on which the row ends, counted from 1. */
  readonly line: number
  /** A binary file has no lines, so `line` counts its rows. */
  readonly unit?: 'row' | undefined
  /** The position in a JSON array, counted from 1. A minified array occupies a single line. */
  readonly element?: number | undefined
}

/** The part of the input that becomes one record. */
export interface Row extends Position {
  /** JSON, unless the input consists of plain lines. */
  readonly text: string
  /** The record's value, if it differs from `text`. The key and timestamp are still read from `text`. */
  readonly value?: string
  /** The result of `JSON.parse`, if the reader has already computed it. */
  readonly parsed?: unknown
}

/**
 * The rows of each chunk of the input. They may be parsed as they are iterated, so that the rows before a bad one are
 * still delivered. Iterate each chunk completely before the next.
 */
export type Rows = AsyncIterable<Iterable<Row>>

export function formatPosition({ line, element, unit }: Position): string {
  return element === undefined ? `${unit ?? 'line'} ${line}` : `line ${line}, element ${element}`
}

export function inputError(message: string, position?: Position): CliError {
  return new CliError(position === undefined ? message : `${formatPosition(position)}: ${message}`, { exitCode: 2 })
}

/** Adds the position to an error that the row's content has caused. */
export function withPosition(error: unknown, position: Position): unknown {
  if (!(error instanceof CliError)) return error
  return new CliError(`${formatPosition(position)}: ${error.message}`, { exitCode: error.exitCode, cause: error })
}

/** The lines come without `\n` or `\r\n`. Throws CliError as soon as one exceeds MAX_ROW_LENGTH. */
export async function* lineRows(
  chunks: AsyncIterable<string>,
  { skipsBlank = false }: { readonly skipsBlank?: boolean } = {},
): Rows {
  let line = 1
  let pending = ''
  const checkLength = (text: string): void => {
    if (text.length > MAX_ROW_LENGTH) throw inputError(`the line exceeds ${MAX_ROW_LENGTH} characters`, { line })
  }
  const rowsOf = (texts: readonly string[]): Row[] => {
    const rows: Row[] = []
    for (const text of texts) {
      if (!skipsBlank || text.trim() !== '') rows.push({ line, text: text.endsWith('\r') ? text.slice(0, -1) : text })
      line++
    }
    return rows
  }
  for await (const chunk of chunks) {
    const texts = chunk.split('\n')
    // A chunk is far shorter than the limit, so only a line that continues earlier ones can exceed it.
    texts[0] = pending + texts[0]!
    checkLength(texts[0])
    pending = texts.pop()!
    yield rowsOf(texts)
  }
  if (pending !== '') yield rowsOf([pending])
}
