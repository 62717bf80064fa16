/** Writes a value that a person has typed as JSON, with a schema from a registry. */
import { parseJson } from '@ottla/base'
import { isAvro } from '../avro/avro.ts'
import { encodeAvroRecord } from '../avro/encode.ts'
import { encodeProto } from '../protobuf/codec.ts'
import { isProtobuf } from '../protobuf/protobuf.ts'
import { mismatch } from './decode.ts'
import { prefix } from './frame.ts'
import type { KnownSchema } from './registry-client.ts'
import { refuseRules } from './rules.ts'

/**
 * Returns the bytes with the id of the schema before them. Bytes in the text look like `{"base64":"AP8="}`. Protobuf
 * uses the first message of its file. Throws SyntaxError if the text is not JSON, and TypeError or RangeError if it
 * does not fit the schema, and SchemaError if the schema has rules.
 */
export function encodedText(text: string, id: number, known: KnownSchema): Buffer {
  const { schema } = known
  refuseRules(known.writeRules)
  const before = prefix({ id }, isProtobuf(schema) ? [0] : null)
  const value = parseJson(text)
  if (isAvro(schema)) return Buffer.concat([before, encodeAvroRecord(schema.type, value)])
  if (isProtobuf(schema)) {
    const [message] = schema.parsed.file.messageType
    if (message === undefined) throw new TypeError('the schema has no message')
    return Buffer.concat([before, encodeProto(schema.parsed, message, value)])
  }
  const data = Buffer.from(text)
  const wrong = mismatch({ known, data, message: null })
  if (wrong !== null) throw new TypeError(wrong)
  return Buffer.concat([before, data])
}
