import type { ConsumerRecord, RecordHeaders } from '@ottla/client'
import { decoded, type RegistryClient, readableText, SchemaError, unframe } from '@ottla/schema'
import { SqlError } from '../errors.ts'
import { valueOf } from '../functions/json.ts'
import { asText } from '../functions/text.ts'
import type { Value } from '../language/syntax.ts'
import type { Row } from '../plan/row.ts'

type Part = 'key' | 'value'

/** A schema's id is as long as this at least. */
const SHORTEST = 5

/** Reads keys and values: JSON, texts, and the formats of a schema registry. */
export class RecordReader {
  readonly #registry: RegistryClient

  constructor(registry: RegistryClient) {
    this.#registry = registry
  }

  async row({ key, value, timestamp, partition, offset, headers }: ConsumerRecord): Promise<Row> {
    return {
      key: key && (await this.key(key, headers)),
      value: value && (await this.value(value, headers)),
      time: timestamp,
      partition,
      offset,
    }
  }

  /** Only schemas take time. So the result is not always a promise. */
  value(bytes: Buffer, headers: RecordHeaders = {}): Value | Promise<Value> {
    return hasSchema(bytes, 'value', headers) ? this.#decoded(bytes, 'value', headers) : jsonOrText(bytes.toString())
  }

  key(bytes: Buffer, headers: RecordHeaders = {}): string | Promise<string> {
    if (!hasSchema(bytes, 'key', headers)) return bytes.toString()
    return this.#decoded(bytes, 'key', headers).then(asText)
  }

  async #decoded(bytes: Buffer, part: Part, headers: RecordHeaders): Promise<Value> {
    try {
      const framed = await unframe(this.#registry, bytes, part, headers)
      if (framed === null) return bytes.toString()
      if (framed.known.schemaType === 'JSON') return valueOf(framed.data.toString())
      const value = decoded(framed)
      return typeof value === 'string' ? value : valueOf(readableText(value))
    } catch (error) {
      if (!(error instanceof SchemaError)) throw error
      throw new SqlError(`the record has a schema, but ${error.message}. Name the registry with --registry URL`)
    }
  }
}

function hasSchema(bytes: Buffer, part: Part, headers: RecordHeaders): boolean {
  return (bytes.length >= SHORTEST && bytes[0]! <= 1) || headers[`__${part}_schema_id`] !== undefined
}

function jsonOrText(text: string): Value {
  try {
    return valueOf(text)
  } catch {
    return text
  }
}
