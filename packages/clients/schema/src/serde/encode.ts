/** Writes a value that a person has typed as JSON, with a schema from a registry. */

import { type Awaitable, after, parseJson, readFailureCause, stringifyJson } from '@ottla/base'
import { isAvro } from '../avro/avro.ts'
import { encodeAvroRecord } from '../avro/encode.ts'
import type { RuleContext } from '../contract/actions.ts'
import { throttleRules } from '../contract/rule-budget.ts'
import { redactError } from '../contract/secrets.ts'
import { isJson } from '../json/json.ts'
import { encodeProto } from '../protobuf/codec.ts'
import type { ProtoMessage } from '../protobuf/descriptor.ts'
import { isProtobuf } from '../protobuf/protobuf.ts'
import { type FramedValue, findMismatch, toFramedValue } from './decode.ts'
import { encodePrefix, type SchemaPayload } from './frame.ts'
import type { KnownSchema, RegistryClient } from './registry-client.ts'

/** An encoded value and its schema prefix, before the write rules have run. */
export interface PendingWrite extends FramedValue {
  readonly prefix: Buffer
}

/**
 * Encodes JSON, but executes no rule. Bytes in the text look like `{"base64":"AP8="}`. Protobuf uses the first message
 * of its file unless one is named. Throws SyntaxError if the text is not JSON, and TypeError or RangeError if it does
 * not fit the schema.
 */
export function encodeJsonText(text: string, id: number, known: KnownSchema, messageName?: string): PendingWrite {
  const { schema } = known
  const found = isProtobuf(schema) ? messageNamed(schema.parsed.file.messageType, messageName) : null
  if (found === undefined) throw new TypeError(`the schema does not define message ${messageName ?? ''}`.trim())
  const described = { known, message: found?.message ?? null, prefix: encodePrefix({ id }, found?.path ?? null) }
  try {
    const value = parseJson(text)
    if (!isJson(schema)) return { ...described, data: encodeValue(described, value) }
    const unsent = { ...described, data: Buffer.from(text) }
    const wrong = findMismatch(unsent)
    if (wrong !== null) throw new TypeError(wrong)
    return unsent
  } catch (error) {
    throw redactError(error, known)
  }
}

/** Like `encodeJsonText`, for the output of `readableText`: JSON, except that a top-level string is unquoted. */
export function encodeReadableText(text: string, id: number, known: KnownSchema, messageName?: string): PendingWrite {
  const asString = JSON.stringify(text)
  let failure: unknown
  for (const json of text.trimStart().startsWith('"') ? [asString, text] : [text, asString]) {
    try {
      return encodeJsonText(json, id, known, messageName)
    } catch (error) {
      failure ??= error
    }
  }
  throw failure
}

/**
 * The Protobuf message of a stored key or value. undefined if it has none, or if its schema is unknown. Rejects with
 * SchemaError during an outage of the registry, because the default message could then be the wrong one.
 */
export async function messageNameOf(client: RegistryClient, stored: SchemaPayload | null): Promise<string | undefined> {
  if (stored === null) return undefined
  const known = await client.schema(stored.frame.schema).catch((error: unknown) => {
    if (readFailureCause(error) === 'outage') throw error
    return null
  })
  return known === null ? undefined : toFramedValue(stored, known).message?.name
}

/** Executes the rules, and returns the key or value for a record. Synchronous without rules. Fails with SchemaError. */
export function bytesToSend(client: RegistryClient, unsent: PendingWrite, context: RuleContext): Awaitable<Buffer> {
  const write = (): Awaitable<Buffer> => client.contracts.write(unsent, context)
  const data = unsent.known.ruleSet === undefined ? write() : throttleRules(unsent.known, write)
  return after(data, (bytes) => Buffer.concat([unsent.prefix, bytes]))
}

/** The inverse of `decodeValue`. It does not check JSON. Throws TypeError or RangeError. */
export function encodeValue(
  { known: { schema }, message }: Pick<FramedValue, 'known' | 'message'>,
  value: unknown,
): Buffer {
  if (isAvro(schema)) return encodeAvroRecord(schema.type, value)
  return isProtobuf(schema) ? encodeProto(schema.parsed, message!, value) : Buffer.from(stringifyJson(value))
}

/** Finds a message, or the first one if `name` is undefined. Outer messages come before nested ones. */
export function messageNamed(
  messages: readonly ProtoMessage[],
  name: string | undefined,
): { readonly message: ProtoMessage; readonly path: readonly number[] } | undefined {
  const all = messages.map((message, index) => ({ message, path: [index] }))
  for (const { message, path } of all) {
    if (name === undefined || message.name === name) return { message, path }
    for (const [index, nested] of message.nestedType.entries()) all.push({ message: nested, path: [...path, index] })
  }
  return undefined
}
