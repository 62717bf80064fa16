/** Reads a few columns of a Parquet file, which any engine may have written. */
import { Decimal } from '@ottla/base'
import { CompressionCodec, decompress } from '@ottla/protocol'
import type { AsyncBuffer, Compressors } from 'hyparquet'
import { ConfigError } from '../../errors.ts'
import type { DataFile } from './data-file.ts'
import type { Leaf } from './metadata.ts'
import type { Value } from './primitives.ts'
import type { Storage } from './storage.ts'

const MAX_PAGE_BYTES = 256 * 1024 * 1024
/** A file of up to this size takes a single request. */
const SMALL_FILE_BYTES = 512 * 1024

const decompressor =
  (codec: CompressionCodec) =>
  (page: Uint8Array, size: number): Uint8Array => {
    const input = Buffer.from(page.buffer, page.byteOffset, page.length)
    const output = size === 0 ? [] : decompress(codec, input, Math.min(size, MAX_PAGE_BYTES))
    if (output === null) throw new RangeError('a Parquet page is damaged or too large')
    // The library keeps views of the page, and a decoder may reuse its memory.
    return new Uint8Array(output)
  }

const DECOMPRESSORS: Compressors = {
  SNAPPY: decompressor(CompressionCodec.SNAPPY),
  GZIP: decompressor(CompressionCodec.GZIP),
  ZSTD: decompressor(CompressionCodec.ZSTD),
}

/** Visits the rows in file order, holding one row group at a time. `columns` must be at the top level. */
export async function readColumns(
  storage: Storage,
  dataFile: DataFile,
  columns: readonly Leaf[],
  visit: (values: readonly (Value | null)[], position: number) => void,
): Promise<void> {
  const { parquetMetadataAsync, parquetReadObjects } = await import('hyparquet')
  const file = await openFile(storage, dataFile)
  const metadata = await parquetMetadataAsync(file)
  const names = columns.map(({ id, path }) => {
    const element = metadata.schema.find((candidate) => candidate.field_id === id)
    if (element === undefined) {
      throw new ConfigError(
        `cannot find the rows to replace: ${dataFile.file_path} has no field id for column ${path.join('.')}. Rewrite the data files, or use a new table`,
      )
    }
    // The library would round decimals and timestamps.
    delete element.converted_type
    delete element.logical_type
    return element.name
  })
  let position = 0
  for (const group of metadata.row_groups) {
    const range = { rowStart: position, rowEnd: position + Number(group.num_rows) }
    const rows = await parquetReadObjects({
      file,
      metadata,
      columns: names,
      compressors: DECOMPRESSORS,
      utf8: false,
      ...range,
    })
    for (const row of rows) {
      visit(
        names.map((name, index) => fromPhysical(row[name], columns[index]!.type)),
        position++,
      )
    }
  }
}

async function openFile(
  storage: Storage,
  { file_path: path, file_size_in_bytes: byteLength }: DataFile,
): Promise<AsyncBuffer> {
  if (byteLength <= SMALL_FILE_BYTES) return new Uint8Array(await storage.get(path)).buffer
  return {
    byteLength,
    slice: async (start, end = byteLength) =>
      new Uint8Array(await storage.get(path, { position: start, length: end - start })).buffer,
  }
}

function fromPhysical(value: unknown, type: string): Value | null {
  if (!(value instanceof Uint8Array)) return (value ?? null) as Value | null
  if (type === 'string') return Buffer.from(value).toString()
  return type.startsWith('decimal') ? Decimal.fromBytes(value, 0).unscaled : value
}
