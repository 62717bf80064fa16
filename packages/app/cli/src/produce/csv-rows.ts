/** Converts CSV (RFC 4180) with a header line to JSON objects. */

import { isIPv4 } from 'node:net'
import { shellQuote } from '@ottla/base/escape'
import {
  type DecimalSeparator,
  hasDecimalPoint,
  isMostlyNumeric,
  mayBeThousands,
  numberText,
  separatorOf,
} from './csv-numbers.ts'
import { MAX_COLUMNS, type ParsedRow, parseCsv } from './csv-parser.ts'
import { inputError, type Row, type Rows } from './row.ts'

/** Types are inferred per column and not per cell, so that the postal codes 00501 and 10001 are both strings. */
const SAMPLE_ROWS = 20_000
const SAMPLE_BYTES = 16 * 1024 * 1024
const SYNTAX_BY_TYPE = {
  boolean: /^(?:true|false)$/i,
  // Protobuf accepts an enum's number as well as its name.
  enum: /^-?(?:0|[1-9]\d*)$/,
} as const
const SEPARATOR_ADVICE = "Specify --decimal-separator '.' or --decimal-separator ','"

export type ColumnType = 'number' | 'boolean' | 'enum' | 'string'

export interface SchemaColumn {
  /** Undefined if the field has no single scalar type. */
  readonly type: ColumnType | undefined
  /** What an empty cell does to the field. By default, it is an empty string in a string column, and otherwise null. */
  readonly whenEmpty: 'omit' | 'null' | undefined
}

export interface CsvOptions {
  /** Exempt from type inference. `*` stands for all columns, and disables the read-ahead. */
  readonly stringColumn: readonly string[]
  readonly literalQuotes?: boolean
  readonly decimalSeparator?: DecimalSeparator
  /** Cells that stand for null, such as `n/a`, except in a column of strings, where `NA` may be Namibia. */
  readonly nullValue?: readonly string[]
  /** The columns that the topic's schema describes, by name. */
  readonly schemaColumns?: ReadonlyMap<string, SchemaColumn>
}

interface Column {
  readonly name: string
  /** What precedes its value in JSON, including a comma. */
  readonly prefix: string
  readonly type: ColumnType
  readonly isInferred: boolean
  readonly whenEmpty: SchemaColumn['whenEmpty']
  /** Returns the cell without padding, or null for a `nullValue`. */
  readonly clean: (cell: string) => string | null
  readonly decimalSeparator: DecimalSeparator | undefined
  /** Semicolons are the delimiter where `12.000` is twelve thousand. */
  readonly mayGroupThousands: boolean
}

export async function* csvRows(chunks: AsyncIterable<string>, delimiter: string, options: CsvOptions): Rows {
  if (delimiter === '') throw inputError('--delimiter must not be empty')
  let header: Header | undefined
  let columns: readonly Column[] | undefined
  const sample: ParsedRow[] = []
  // The whole sample is converted first, so that nothing is sent if it has an ambiguous cell.
  const convertSample = (): Row[] => {
    const found = describeColumns(header!, sample, options)
    columns = found
    return sample.splice(0).map((row) => toJson(row, found))
  }
  function* convert(rows: Iterable<ParsedRow>): Iterable<Row> {
    for (const row of rows) {
      if (columns !== undefined) {
        yield toJson(row, columns)
        continue
      }
      if (header === undefined) header = readHeader(row.record, delimiter, options)
      else sample.push(row)
      if (!header.needsSample || sample.length >= SAMPLE_ROWS || row.bytes >= SAMPLE_BYTES) yield* convertSample()
    }
  }
  for await (const rows of parseCsv(chunks, delimiter, options.literalQuotes === true)) yield convert(rows)
  if (sample.length > 0) yield convertSample()
}

interface Header {
  readonly titles: readonly string[]
  readonly declared: readonly (ColumnType | undefined)[]
  readonly isRegional: boolean
  readonly needsSample: boolean
}

function readHeader(titles: readonly string[], delimiter: string, options: CsvOptions): Header {
  const names = titles.map((title) => title.trim())
  checkHeader(names, options.stringColumn)
  const declared = names.map((name) => (isText(name, options) ? 'string' : options.schemaColumns?.get(name)?.type))
  const isRegional = delimiter === ';' && options.decimalSeparator === undefined
  const needsSample = declared.includes(undefined) || (isRegional && declared.includes('number'))
  return { titles, declared, isRegional, needsSample }
}

function isText(name: string, { stringColumn }: CsvOptions): boolean {
  return stringColumn.includes('*') || stringColumn.includes(name)
}

function describeColumns(header: Header, sample: readonly ParsedRow[], options: CsvOptions): Column[] {
  const { titles, declared, isRegional } = header
  const { schemaColumns, decimalSeparator, nullValue = [] } = options
  return titles.map((title, index) => {
    const name = title.trim()
    const isNull = (cell: string): boolean => nullValue.length > 0 && nullValue.includes(cell.trim())
    // The cells below a padded title are padded too.
    const unpad = (cell: string): string => (title === name ? cell : cell.trim())
    const cells = sample
      .map(({ record }) => unpad(record[index]!))
      .filter((cell) => cell.trim() !== '' && !isNull(cell))
    const type = declared[index] ?? inferType(cells, decimalSeparator)
    return {
      name,
      prefix: `,${JSON.stringify(name)}:`,
      type,
      isInferred: declared[index] === undefined,
      whenEmpty: isText(name, options) ? undefined : schemaColumns?.get(name)?.whenEmpty,
      clean: (cell) => (type !== 'string' && isNull(cell) ? null : unpad(cell)),
      decimalSeparator,
      mayGroupThousands: isRegional && !hasDecimalPoint(cells),
    }
  })
}

function checkHeader(names: readonly string[], stringColumns: readonly string[]): void {
  if (names.length > MAX_COLUMNS) throw inputError(`the CSV header contains more than ${MAX_COLUMNS} columns`)
  const seen = new Set<string>()
  for (const name of names) {
    if (seen.has(name)) throw inputError(`the CSV header contains column "${name}" twice`)
    seen.add(name)
  }
  if (names.length === 1 && /[,;\t|]/.test(names[0]!)) {
    throw inputError('the CSV header was read as a single column. Specify the separator with --delimiter')
  }
  const unknown = stringColumns.find((name) => name !== '*' && !seen.has(name))
  if (unknown !== undefined) {
    throw inputError(`column "${unknown}" does not exist. Available columns: ${names.join(', ')}`)
  }
}

function inferType(cells: readonly string[], separator: DecimalSeparator | undefined): Column['type'] {
  // An address such as 192.168.100.200 is also a number with grouped thousands.
  if (cells.every((cell) => isIPv4(cell.trim()))) return 'string'
  if (cells.every((cell) => SYNTAX_BY_TYPE.boolean.test(cell.trim()))) return 'boolean'
  // The other cells of a mostly numeric column are reported with their line.
  return cells.every((cell) => numberText(cell, separator) !== null) || isMostlyNumeric(cells) ? 'number' : 'string'
}

function toJson({ record, line }: ParsedRow, columns: readonly Column[]): Row {
  let all = ''
  /** The members that are not omitted, once one is. */
  let present: string | undefined
  for (let index = 0; index < columns.length; index++) {
    const column = columns[index]!
    const cell = column.clean(record[index]!)
    const member = column.prefix + cellToJson(cell, column, line)
    if (column.whenEmpty === 'omit' && (cell ?? '') === '') present ??= all
    else if (present !== undefined) present += member
    all += member
  }
  const text = `{${all.slice(1)}}`
  return present === undefined ? { line, text } : { line, text, value: `{${present.slice(1)}}` }
}

/** Numbers are copied as text, so they keep all their digits. */
function cellToJson(cell: string | null, column: Column, line: number): string {
  const { name, type, isInferred, whenEmpty, decimalSeparator } = column
  if (cell === null || (cell === '' && whenEmpty === 'null')) return 'null'
  if (type === 'string') return JSON.stringify(cell)
  const text = cell.trim()
  if (text === '') return 'null'
  if (type === 'number') {
    if (column.mayGroupThousands && mayBeThousands(text)) {
      throw inputError(`"${text}" in "${name}" is either a fraction or thousands. ${SEPARATOR_ADVICE}`, { line })
    }
    const number = numberText(text, decimalSeparator)
    if (number !== null) return number
  } else if (SYNTAX_BY_TYPE[type].test(text)) {
    return text.toLowerCase()
  }
  // The schema's encoder decides: it accepts NaN, for example, and keeps encrypted fields out of its errors.
  if (!isInferred) return JSON.stringify(cell)
  const shown = text.slice(0, 80)
  // Reading a misspelled number as null would lose it.
  const asNull = /\p{Nd}/u.test(text) ? '' : `, add --null-value ${shellQuote(shown)}`
  const remedy =
    decimalSeparator === undefined && type === 'number' && separatorOf(text) !== undefined
      ? SEPARATOR_ADVICE
      : `Correct the row${asNull}`
  const problem = `${JSON.stringify(shown)} is not a ${type}, unlike other values of "${name}"`
  throw inputError(`${problem}. ${remedy}, or add --string-column ${shellQuote(name)}`, { line })
}
