/** Writes Avro container files. */
import { type Avro, encodeAvro, parseAvro } from '@ottla/schema/avro'
import { writeContainer } from '../../../avro/container.ts'
import { avroSchemaOf, toAvro } from '../../../avro/value.ts'
import type { Schema } from '../../../data/schema.ts'
import { DataError } from '../../../errors.ts'
import type { FileContent } from '../format.ts'

export function avroFile(schema: Schema, codec: string): FileContent {
  const text = avroSchemaOf(schema)
  const type: Avro = parseAvro(text)
  const records: Buffer[] = []
  return {
    add: ({ value }) => {
      records.push(encodeValue(type, toAvro(schema, value, true)))
    },
    bytes: () => writeContainer(text, records, codec),
  }
}

function encodeValue(type: Avro, value: unknown): Buffer {
  try {
    return encodeAvro(type, value)
  } catch (error) {
    throw new DataError((error as Error).message)
  }
}
