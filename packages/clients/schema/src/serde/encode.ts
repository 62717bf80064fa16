/** Writes a value that a person has typed as JSON, with a schema from a registry. */
import { parseJson } from '@ottla/base'
import { isAvro } from '../avro/avro.ts'
import { encodeAvroRecord } from '../avro/encode.ts'
import { encodeProto } from '../protobuf/codec.ts'
import type { ProtoMessage } from '../protobuf/descriptor.ts'
import { isProtobuf } from '../protobuf/protobuf.ts'
import { mismatch } from './decode.ts'
import { prefix } from './frame.ts'
import type { KnownSchema } from './registry-client.ts'
import { refuseRules } from './rules.ts'

/**
 * Returns the bytes with the id of the schema before them. Bytes in the text look like `{"base64":"AP8="}`. Protobuf
 * uses the first message of its file unless one is named. Throws SyntaxError if the text is not JSON, TypeError or
 * RangeError if it does not fit the schema, and SchemaError if the schema has rules.
 */
export function encodedText(text: string, id: number, known: KnownSchema, messageName?: string): Buffer {
  const { schema } = known
  refuseRules(known.writeRules)
  const before = prefix({ id }, null)
  const value = parseJson(text)
  if (isAvro(schema)) return Buffer.concat([before, encodeAvroRecord(schema.type, value)])
  if (isProtobuf(schema)) {
    const found = messageNamed(schema.parsed.file.messageType, messageName)
    if (found === undefined) throw new TypeError(`the schema has no message ${messageName ?? ''}`.trim())
    return Buffer.concat([prefix({ id }, found.path), encodeProto(schema.parsed, found.message, value)])
  }
  const data = Buffer.from(text)
  const wrong = mismatch({ known, data, message: null })
  if (wrong !== null) throw new TypeError(wrong)
  return Buffer.concat([before, data])
}

/** Outer messages come before nested ones. */
function messageNamed(
  messages: readonly ProtoMessage[],
  name: string | undefined,
): { readonly message: ProtoMessage; readonly path: readonly number[] } | undefined {
  const all = messages.map((message, at) => ({ message, path: [at] }))
  for (const { message, path } of all) {
    if (name === undefined || message.name === name) return { message, path }
    for (const [at, nested] of message.nestedType.entries()) all.push({ message: nested, path: [...path, at] })
  }
  return undefined
}
