/** Splits CSV into rows of equal width, each with its line. */
import { CsvError, Parser } from 'csv-parse'
import { pluralize } from '../output/print.ts'
import { inputError, MAX_ROW_LENGTH } from './row.ts'

export const MAX_COLUMNS = 100_000
const HEADER_ADVICE = 'The first row must name all columns, with no title above it, and --delimiter must match'
const LINE_BREAKS = /\r\n|[\r\n]/g

export interface ParsedRow {
  readonly record: readonly string[]
  readonly line: number
  /** The size of the input up to the end of this row. */
  readonly bytes: number
}

/** Yields the rows of each chunk, beginning with the header. Omits blank rows and empty trailing columns. */
export async function* parseCsv(
  chunks: AsyncIterable<string>,
  delimiter: string,
  literalQuotes: boolean,
): AsyncIterable<Iterable<ParsedRow>> {
  const parser = new RowParser({
    delimiter,
    quote: literalQuotes ? null : '"',
    record_delimiter: ['\r\n', '\n', '\r'],
    skip_empty_lines: true,
    relax_column_count: true,
    max_record_size: MAX_ROW_LENGTH,
    // Empty fields do not count toward that size, so further delimiters are treated as text, which does.
    ignore_last_delimiters: MAX_COLUMNS + 1,
  })
  // The callbacks receive the same error.
  parser.on('error', () => {})
  for await (const chunk of chunks) yield parser.collected(await new Promise((resolve) => parser.write(chunk, resolve)))
  yield parser.collected(await new Promise((resolve) => parser.end(resolve)))
}

/** Collects the records of a chunk, because reading each from the stream would cost more than parsing it. */
class RowParser extends Parser {
  readonly #rows: ParsedRow[] = []
  /** The parser's own count takes a quoted CRLF for two lines, and places an unclosed quote at the end of the input. */
  #recordLines = 0
  #width: number | undefined

  override push(record: readonly string[] | null): boolean {
    if (record === null) return super.push(null)
    this.#recordLines++
    for (const cell of record) this.#recordLines += cell.match(LINE_BREAKS)?.length ?? 0
    this.#rows.push({ record, line: this.#recordLines + this.info.empty_lines, bytes: this.info.bytes })
    return true
  }

  /** Yields the collected rows, and then throws the `error` that has followed them, if any. */
  *collected(error: unknown): Iterable<ParsedRow> {
    for (const row of this.#rows.splice(0)) {
      const { record, line } = row
      const filled = record.findLastIndex((cell) => cell.trim() !== '') + 1
      // In a file with a single column, `""` is the only way to write an empty cell.
      if (filled === 0 && !(this.#width === 1 && record.length === 1 && record[0] === '')) continue
      const width = (this.#width ??= filled)
      if (filled > width || record.length < width) {
        const problem = `the header names ${pluralize(width, 'column')}, but the row has ${record.length}`
        throw inputError(`invalid CSV: ${problem}. ${HEADER_ADVICE}`, { line })
      }
      yield record.length === width ? row : { ...row, record: record.slice(0, width) }
    }
    if (!(error instanceof Error)) return
    if (!(error instanceof CsvError)) throw error
    const problem = error.message.slice(0, 300).replace(/ (?:at|on) line \d+/, '')
    const hint = error.code.includes('QUOTE') ? '. If quotes are ordinary text in this file, add --literal-quotes' : ''
    throw inputError(`invalid CSV: ${problem}${hint}`, { line: this.#recordLines + this.info.empty_lines + 1 })
  }
}
