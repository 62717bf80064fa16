/** Writes a value that a person has typed as JSON, with a schema from a registry. */
import { parseJson } from '@ottla/base'
import { isAvro } from '../avro/avro.ts'
import { encodeAvro } from '../avro/encode.ts'
import { isPlainObject } from '../plain-object.ts'
import { encodeProto } from '../protobuf/codec.ts'
import { isProtobuf } from '../protobuf/protobuf.ts'
import { mismatch } from './decode.ts'
import { prefix } from './frame.ts'
import type { KnownSchema } from './registry-client.ts'

/**
 * Returns the bytes with the id of the schema before them. Bytes in the text look like `{"base64":"AP8="}`. Protobuf
 * uses the first message of its file. Throws SyntaxError if the text is not JSON, and TypeError or RangeError if it
 * does not fit the schema.
 */
export function encodedText(text: string, id: number, known: KnownSchema): Buffer {
  const { schema } = known
  const before = prefix({ id }, isProtobuf(schema) ? [0] : null)
  const value = withBytes(parseJson(text))
  if (isAvro(schema)) return Buffer.concat([before, encodeAvro(schema.type, value)])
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

function withBytes(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withBytes)
  if (!isPlainObject(value)) return value
  const entries = Object.entries(value)
  const [name, inner] = entries.length === 1 ? entries[0]! : []
  if (name === 'base64' && typeof inner === 'string') return Buffer.from(inner, 'base64')
  return Object.fromEntries(entries.map(([field, one]) => [field, withBytes(one)]))
}
