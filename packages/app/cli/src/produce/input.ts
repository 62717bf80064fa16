/** Reads the file or standard input of `ottla produce` as rows. */

import { createReadStream } from 'node:fs'
import { stat } from 'node:fs/promises'
import { extname } from 'node:path'
import { pipeline } from 'node:stream'
import { createGunzip } from 'node:zlib'
import { decodeTextStream, EncodingError } from '@ottla/io-node/text-files'
import type { Avro } from '@ottla/schema/avro'
import { textOptionsOf } from '../input/text-file.ts'
import { pluralize } from '../output/print.ts'
import { Progress } from '../output/progress.ts'
import type { CsvOptions } from './csv-rows.ts'
import { ndjsonRows } from './json-lines.ts'
import { inputError, lineRows, type Row, type Rows } from './row.ts'

export const INPUT_FORMATS = ['lines', 'csv', 'tsv', 'json', 'ndjson', 'parquet', 'avro'] as const
export type InputFormat = (typeof INPUT_FORMATS)[number]

export interface InputOptions extends CsvOptions {
  readonly delimiter?: string
  readonly array?: string
  /** The schema of the topic's values, which sets the units of times from Parquet and Avro files. */
  readonly avroType?: Avro | undefined
  readonly encoding?: string
  /** Applies to plain lines. Other formats have no blank records. */
  readonly keepsBlankLines?: boolean
  readonly skip?: number
  readonly quiet?: boolean
}

/** Parquet's magic is followed by the first byte of a Thrift structure, which sets it apart from text. */
const SIGNATURES = { parquet: 'PAR1\x15', avro: 'Obj\x01' }
/** Each read is a trip through the thread pool. */
const READ_BYTES = 256 * 1024
const GZIP_SUFFIX = /\.gz$/i
const FORMATS_BY_EXTENSION: Readonly<Record<string, InputFormat>> = {
  '.csv': 'csv',
  '.tsv': 'tsv',
  '.json': 'json',
  '.geojson': 'json',
  '.ndjson': 'ndjson',
  '.jsonl': 'ndjson',
  '.parquet': 'parquet',
  '.avro': 'avro',
}

export function formatOfFile(file: string): InputFormat | undefined {
  return FORMATS_BY_EXTENSION[extname(file.replace(GZIP_SUFFIX, '')).toLowerCase()]
}

/** The file `-` is standard input. Throws CliError for malformed input. */
export async function* readRows(file: string, format: InputFormat, options: InputOptions): Rows {
  const { skip = 0 } = options
  let skipped = 0
  function* remaining(rows: Iterable<Row>): Iterable<Row> {
    for (const row of rows) {
      if (skipped < skip) skipped++
      else yield row
    }
  }
  for await (const rows of await parseFile(file, format, options)) yield skipped < skip ? remaining(rows) : rows
  if (skipped < skip) throw inputError(`--skip ${skip} exceeds the ${pluralize(skipped, 'row')} of the input`)
}

async function parseFile(file: string, format: InputFormat, options: InputOptions): Promise<Rows> {
  const isQuiet = options.quiet === true
  if (format === 'parquet') {
    const values = (await import('./parquet-values.ts')).parquetValues(file, isQuiet)
    return (await import('./typed-rows.ts')).typedRows(values, 'Parquet', options.avroType)
  }
  const chunks = file === '-' ? process.stdin : fileChunks(file, isQuiet)
  if (format === 'avro') {
    const { avroValues, typedRows } = await import('./typed-rows.ts')
    return typedRows(avroValues(chunks), 'Avro', options.avroType)
  }
  const text = decodeInput(chunks, file === '-' ? 'standard input' : file, options)
  if (format === 'lines') return lineRows(text, { skipsBlank: options.keepsBlankLines !== true })
  if (format === 'json') return (await import('./json-array.ts')).jsonArrayRows(text, options.array)
  if (format === 'ndjson') return ndjsonRows(text)
  const delimiter = options.delimiter ?? (format === 'tsv' ? '\t' : ',')
  return (await import('./csv-rows.ts')).csvRows(text, delimiter, options)
}

async function* fileChunks(path: string, isQuiet: boolean): AsyncGenerator<Buffer> {
  const stats = await stat(path)
  const file = createReadStream(path, { highWaterMark: READ_BYTES })
  const progress = isQuiet ? null : new Progress('bytes read', stats.isFile() ? stats.size : Infinity)
  try {
    for await (const chunk of GZIP_SUFFIX.test(path) ? pipeline(file, createGunzip(), () => {}) : file) {
      if (progress !== null) progress.done = file.bytesRead
      yield chunk as Buffer
    }
  } catch (error) {
    throw inputError(`cannot read ${path}: ${(error as Error).message}`)
  } finally {
    progress?.end()
  }
}

async function* decodeInput(
  chunks: AsyncIterable<Buffer>,
  source: string,
  options: InputOptions,
): AsyncGenerator<string> {
  try {
    yield* decodeTextStream(refusingBinaryFormats(chunks), source, textOptionsOf(options))
  } catch (error) {
    throw error instanceof EncodingError ? inputError(error.message) : error
  }
}

async function* refusingBinaryFormats(chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  let isFirst = true
  for await (const chunk of chunks) {
    for (const [format, signature] of isFirst ? Object.entries(SIGNATURES) : []) {
      if (chunk.toString('latin1', 0, signature.length) === signature) {
        throw inputError(`the input is a binary file, not text. Load it with --format ${format}`)
      }
    }
    isFirst = false
    yield chunk
  }
}
