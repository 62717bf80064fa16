/** Avro's object container files: a header with the schema, and blocks of records. */
import { createHash } from 'node:crypto'
import { promisify } from 'node:util'
import { crc32, deflateRaw, inflateRaw, zstdDecompress } from 'node:zlib'
import { CompressionCodec, decompress } from '@ottla/protocol'
import { decodeAvro, encodeAvro, type MakeTime, parseAvro } from '@ottla/schema/avro'

const MAGIC = Buffer.from('Obj\x01')
const BLOCK_BYTES = 64 * 1024
const SYNC_MARKER_BYTES = 16
/** The limit on the decompressed size of a block, and of a file that is read at once. */
const MAX_READ_BYTES = 256 * 1024 * 1024
const MAX_HEADER_BYTES = 16 * 1024 * 1024
const MAX_VARINT_BYTES = 10
const CHECKSUM_BYTES = 4
const LONG_SCHEMA = parseAvro('"long"')
const BYTES_SCHEMA = parseAvro('"bytes"')
const HEADER_SCHEMA = parseAvro('{"type":"map","values":"bytes"}')

/** `records` are already encoded. `codec` is `null` or `deflate`. The output is deterministic. */
export async function writeContainer(
  schema: string,
  records: readonly Buffer[],
  codec: string,
  metadata: Readonly<Record<string, string>> = {},
): Promise<Buffer> {
  const syncMarker = createHash('md5').update(schema).digest()
  const meta = Object.entries({ 'avro.schema': schema, 'avro.codec': codec, ...metadata })
  const header = Object.fromEntries(meta.map(([key, text]) => [key, Buffer.from(text)]))
  const parts = [MAGIC, encodeAvro(HEADER_SCHEMA, header), syncMarker]
  for (let end = 0; end < records.length;) {
    const start = end
    for (let size = 0; end < records.length && size < BLOCK_BYTES; end++) size += records[end]!.length
    const data = Buffer.concat(records.slice(start, end))
    const compressed = codec === 'deflate' ? await promisify(deflateRaw)(data) : data
    parts.push(encodeAvro(LONG_SCHEMA, end - start), encodeAvro(BYTES_SCHEMA, compressed), syncMarker)
  }
  return Buffer.concat(parts)
}

/** Reads a whole file. Throws if it is damaged, too large, or has an unsupported codec. */
export async function readContainer(file: Buffer): Promise<{ schema: string; records: unknown[] }> {
  const input = new ChunkReader([file].values())
  const header = await readHeader(input)
  const records: unknown[] = []
  for await (const block of readBlocks(input, header, MAX_READ_BYTES)) {
    for (const record of block) records.push(record)
  }
  return { schema: header.schema, records }
}

/** Yields the records of a file of any size, holding one block at a time. `time` constructs temporal values. */
export async function* streamContainer(chunks: AsyncIterable<Buffer>, time: MakeTime): AsyncGenerator<unknown> {
  const iterator = chunks[Symbol.asyncIterator]()
  try {
    const input = new ChunkReader(iterator)
    for await (const block of readBlocks(input, await readHeader(input), Infinity, time)) yield* block
  } finally {
    await iterator.return?.()
  }
}

interface Header {
  readonly schema: string
  readonly codec: string
  /** Ends the header and every block. */
  readonly syncMarker: Buffer
}

async function readHeader(input: ChunkReader): Promise<Header> {
  if (!(await input.take(MAGIC.length)).equals(MAGIC)) throw new RangeError('it is not an Avro file')
  const metadata = new Map<string, string>()
  let bytesLeft = MAX_HEADER_BYTES
  const readText = async (): Promise<string> => {
    const bytes = await input.bytes(bytesLeft)
    bytesLeft -= MAX_VARINT_BYTES + bytes.length
    return bytes.toString()
  }
  for (let count = await input.long(); count !== 0; count = await input.long()) {
    // A negative count is followed by the size of its entries.
    if (count < 0) await input.long()
    for (let entry = 0; entry < Math.abs(count); entry++) metadata.set(await readText(), await readText())
  }
  const schema = metadata.get('avro.schema')
  if (schema === undefined) throw new RangeError('its header has no schema')
  return { schema, codec: metadata.get('avro.codec') ?? 'null', syncMarker: await input.take(SYNC_MARKER_BYTES) }
}

async function* readBlocks(
  input: ChunkReader,
  { schema, codec, syncMarker }: Header,
  maxTotalBytes: number,
  time?: MakeTime,
): AsyncGenerator<unknown[]> {
  const type = { kind: 'array', items: parseAvro(schema), props: {} } as const
  let bytesLeft = maxTotalBytes
  while (await input.has(1)) {
    const count = await input.long()
    const compressed = await input.bytes(MAX_READ_BYTES)
    if (count < 0 || !(await input.take(SYNC_MARKER_BYTES)).equals(syncMarker)) {
      throw new RangeError('an Avro block is damaged')
    }
    const data = await decompressBlock(compressed, codec, Math.max(Math.min(bytesLeft, MAX_READ_BYTES), 1))
    bytesLeft -= data.length
    if (count > data.length) throw new RangeError('an Avro block contains zero-length records')
    // Appending a zero turns the block into an Avro array.
    yield decodeAvro(Buffer.concat([encodeAvro(LONG_SCHEMA, count), data, Buffer.of(0)]), type, type, time) as unknown[]
  }
}

async function decompressBlock(compressed: Buffer, codec: string, maxOutputLength: number): Promise<Buffer> {
  if (codec === 'null') return compressed
  if (codec === 'deflate') return await promisify(inflateRaw)(compressed, { maxOutputLength })
  if (codec === 'zstandard') return await promisify(zstdDecompress)(compressed, { maxOutputLength })
  if (codec !== 'snappy') {
    throw new RangeError(`its codec is ${codec.slice(0, 20)}, but only deflate, snappy and zstandard are supported`)
  }
  const data = decompress(CompressionCodec.SNAPPY, compressed.subarray(0, -CHECKSUM_BYTES), maxOutputLength)
  if (crc32(data) === compressed.readUInt32BE(compressed.length - CHECKSUM_BYTES)) return data
  throw new RangeError('an Avro block does not match its checksum')
}

/** Reads values that may span chunks. */
class ChunkReader {
  readonly #chunks: Iterator<Buffer> | AsyncIterator<Buffer>
  #buffered: Buffer = Buffer.alloc(0)

  constructor(chunks: Iterator<Buffer> | AsyncIterator<Buffer>) {
    this.#chunks = chunks
  }

  /** Buffers `length` bytes. Returns false if the input ends first. */
  async has(length: number): Promise<boolean> {
    const parts = [this.#buffered]
    let available = this.#buffered.length
    while (available < length) {
      const next = await this.#chunks.next()
      if (next.done === true) break
      parts.push(next.value)
      available += next.value.length
    }
    if (parts.length > 1) this.#buffered = Buffer.concat(parts)
    return available >= length
  }

  async take(length: number): Promise<Buffer> {
    if (!(await this.has(length))) throw new RangeError('it is truncated')
    const bytes = this.#buffered.subarray(0, length)
    this.#buffered = this.#buffered.subarray(length)
    return bytes
  }

  async long(): Promise<number> {
    await this.has(MAX_VARINT_BYTES)
    const last = this.#buffered.subarray(0, MAX_VARINT_BYTES).findIndex((byte) => byte < 0x80)
    return Number(decodeAvro(await this.take(last === -1 ? MAX_VARINT_BYTES : last + 1), LONG_SCHEMA))
  }

  /** Reads length-prefixed bytes. */
  async bytes(maxLength: number): Promise<Buffer> {
    const length = await this.long()
    if (length < 0 || length > maxLength) throw new RangeError('an Avro header or block is damaged or too large')
    return await this.take(length)
  }
}
