/** Avro's files: a header with the schema, and blocks of records. */
import { createHash } from 'node:crypto'
import { promisify } from 'node:util'
import { deflateRaw } from 'node:zlib'
import { type Avro, encodeAvro, parseAvro } from '@ottla/schema/avro'
import { avroSchemaOf } from '../../../avro/schema.ts'
import { toAvro } from '../../../avro/value.ts'
import type { Schema } from '../../../data/schema.ts'
import { DataError } from '../../../errors.ts'
import type { FileContent } from '../format.ts'

const MAGIC = Buffer.from('Obj\x01')
const BLOCK_BYTES = 64 * 1024
const LONG = parseAvro('"long"')
const BYTES = parseAvro('"bytes"')
const HEADER = parseAvro('{"type":"map","values":"bytes"}')

interface Block {
  count: number
  size: number
  readonly records: Buffer[]
}

export function avroFile(schema: Schema, codec: string): FileContent {
  const text = avroSchemaOf(schema)
  const type: Avro = parseAvro(text)
  const blocks: Block[] = []
  return {
    add: ({ value }) => {
      const bytes = encoded(type, toAvro(schema, value))
      let block = blocks.at(-1)
      if (block === undefined || block.size >= BLOCK_BYTES) {
        block = { count: 0, size: 0, records: [] }
        blocks.push(block)
      }
      block.count++
      block.size += bytes.length
      block.records.push(bytes)
    },
    bytes: async () => {
      // The mark between blocks must be the same if the file is written again.
      const mark = createHash('md5').update(text).digest()
      const meta = { 'avro.schema': Buffer.from(text), 'avro.codec': Buffer.from(codec) }
      const parts = [MAGIC, encodeAvro(HEADER, meta), mark]
      for (const { count, records } of blocks) {
        const data = Buffer.concat(records)
        const packed = codec === 'deflate' ? await promisify(deflateRaw)(data) : data
        parts.push(encodeAvro(LONG, count), encodeAvro(BYTES, packed), mark)
      }
      return Buffer.concat(parts)
    },
  }
}

function encoded(type: Avro, value: unknown): Buffer {
  try {
    return encodeAvro(type, value)
  } catch (error) {
    throw new DataError((error as Error).message)
  }
}
