/**
 * `ottla debug message`: reads lines `{"type","version","hex"}`. Prints each message in Kafka's JSON form, and the
 * bytes that Ottla's own encoder writes for it. Prints `{"error"}` for an invalid line.
 */

import {
  encodeJson,
  interpret,
  JsonError,
  type JsonObject,
  type JsonValue,
  messageSchema,
  ProtocolError,
  parseJson,
  printJson,
  type TagsAtPath,
} from '@ottla/protocol'

/** The maximum length of a line: enough for the largest frame that Kafka accepts (100 MiB) in hex. */
const MAX_LINE_LENGTH = 256 * 1024 * 1024

/** Writes one line for each line that is not blank. Throws only errors of `lines` and `write`. */
export async function debugMessage(lines: AsyncIterable<string>, write: (line: string) => void): Promise<void> {
  for await (const line of lines) {
    if (line.trim() !== '') write(debugLine(line))
  }
}

export function debugLine(line: string): string {
  const response: JsonObject = new Map()
  try {
    describeMessage(line, response)
  } catch (error) {
    if (!(error instanceof JsonError || error instanceof ProtocolError || error instanceof InputError)) throw error
    response.set('error', error.message)
  }
  return printJson(response)
}

/** A line with missing or invalid fields. */
class InputError extends Error {
  override name = 'InputError'
}

function describeMessage(line: string, response: JsonObject): void {
  if (line.length > MAX_LINE_LENGTH) throw new InputError('line too long')
  const input = parseJson(line)
  if (!(input instanceof Map)) throw new InputError('not an object')
  const type = input.get('type')
  const version = input.get('version')
  const hex = input.get('hex')
  if (typeof type !== 'string') throw new InputError('"type" must be a string')
  response.set('type', type)
  if (typeof version !== 'bigint') throw new InputError('"version" must be an integer')
  response.set('version', version)
  if (typeof hex !== 'string') throw new InputError('"hex" must be a string')
  if (hex.length % 2 !== 0 || !/^[0-9a-fA-F]*$/.test(hex)) throw new InputError('"hex" must be pairs of hex digits')
  const schema = messageSchema(type)
  if (schema === null) throw new InputError(`unknown message type ${type}`)
  const message = interpret(schema, Buffer.from(hex, 'hex'), Number(version))
  if (message.rest > 0) throw new InputError(`${message.rest} extra bytes after the message`)
  const bytes = encodeJson(schema, message.json, Number(version), message.unknownTags)
  response.set('json', message.json)
  if (message.unknownTags.length > 0) response.set('unknownTags', message.unknownTags.map(tagsJson))
  response.set('hex', bytes.toString('hex'))
}

function tagsJson(tagged: TagsAtPath): JsonValue {
  const tags = tagged.tags.map(
    (field): JsonValue =>
      new Map<string, JsonValue>([
        ['tag', BigInt(field.tag)],
        ['hex', field.data.toString('hex')],
      ]),
  )
  return new Map<string, JsonValue>([
    ['path', tagged.path],
    ['tags', tags],
  ])
}
