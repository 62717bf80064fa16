import { CliError } from '@ottla/host/process'

/** Keeps a missing line break, quote or bracket from pulling the rest of a file into memory. */
export const MAX_ROW_LENGTH: number = 64 * 1024 * 1024

export interface Position {
  /** The line on which the row ends, counted from 1. */
  readonly line: number
  /** A binary file has no lines, so `line` counts its rows. */
  readonly unit?: 'row'
  /** The position in a JSON array, counted from 1. A minified array occupies a single line. */
  readonly element?: number
}

/** The part of the input that becomes one record. */
export interface Row extends Position {
  /** JSON, unless the input consists of plain lines. */
  readonly text: string
  /** The record's value, if it differs from `text`. The key and timestamp are still read from `text`. */
  readonly value?: string
}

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
): AsyncGenerator<Row> {
  let line = 1
  let pending = ''
  const rowOf = (text: string): Row | null =>
    skipsBlank && text.trim() === '' ? null : { line, text: text.endsWith('\r') ? text.slice(0, -1) : text }
  for await (const chunk of chunks) {
    for (const [index, part] of chunk.split('\n').entries()) {
      if (index > 0) {
        const row = rowOf(pending)
        if (row !== null) yield row
        pending = ''
        line++
      }
      pending += part
      if (pending.length > MAX_ROW_LENGTH) throw inputError(`the line exceeds ${MAX_ROW_LENGTH} characters`, { line })
    }
  }
  const last = pending === '' ? null : rowOf(pending)
  if (last !== null) yield last
}
