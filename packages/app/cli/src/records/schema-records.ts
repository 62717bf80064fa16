/** Decodes schema-encoded records for display. */

import type { ConsumerRecord, Kafka } from '@ottla/client'
import type { DecodeFailure, RecordDecoder } from '@ottla/schema'
import { detectSchema, headerName } from '@ottla/schema/frame'
import type { RegistryOption } from '../connection/registry-options.ts'
import { printNote } from '../output/print.ts'

export class SchemaRecords {
  readonly #options: RegistryOption
  readonly #kafka: Kafka | undefined
  /** Loaded with the first record that names a schema. */
  #decoder: RecordDecoder | null = null
  readonly #reportedCauses = new Set<string>()

  constructor(options: RegistryOption, kafka?: Kafka) {
    this.#kafka = kafka
    this.#options = options
  }

  async allReadable(records: readonly ConsumerRecord[]): Promise<ConsumerRecord[]> {
    const converted: ConsumerRecord[] = []
    for (const record of records) {
      const isPlain = schemaOf(record, 'key') === null && schemaOf(record, 'value') === null
      converted.push(isPlain ? record : await this.readable(record))
    }
    return converted
  }

  /** Converts schema-encoded keys and values to JSON. Other records are returned unchanged. */
  async readable(record: ConsumerRecord): Promise<ConsumerRecord> {
    const key = await this.#decodePart(record, 'key')
    const value = await this.#decodePart(record, 'value')
    if (key === record.key && value === record.value) return record
    // Drop the schema headers, which would mark the JSON as still encoded.
    const decoded = [key !== record.key && headerName('key'), value !== record.value && headerName('value')]
    const headers = Object.entries(record.headers).filter(([name]) => !decoded.includes(name))
    return { ...record, key, value, headers: Object.fromEntries(headers) }
  }

  async #decodePart(record: ConsumerRecord, part: 'key' | 'value'): Promise<Buffer | null> {
    const bytes = record[part]
    const schemaRef = schemaOf(record, part)
    if (schemaRef === null) return bytes
    const { decodeValue, readableText, RecordDecoder: Decoder } = await import('@ottla/schema')
    this.#decoder ??= new Decoder(
      await (await import('../connection/registry-options.ts')).registryOf(this.#options, this.#kafka),
      {
        monotonic: () => performance.now(),
      },
    )
    // A user without the key still sees the fields that are not encrypted.
    for (const keepsCiphertext of [false, true]) {
      const result = await this.#decoder.decode(schemaRef, {
        topic: record.topic,
        part,
        keepsCiphertext,
        read: (writer) => readableText(decodeValue(writer)),
      })
      if (result.kind === 'decoded') return Buffer.from(result.value)
      if (result.kind !== 'plain') this.#report(result)
      if (result.kind !== 'rule-failed') break
    }
    return bytes
  }

  /** Prints one note per cause. */
  #report({ kind, error }: DecodeFailure): void {
    const cause = `${kind} ${'rule' in error ? error.rule : 'status' in error && error.status}`
    if (this.#reportedCauses.has(cause)) return
    this.#reportedCauses.add(cause)
    if (kind === 'rule-failed') {
      printNote(`Some records are shown as they are stored, because ${error.message}`)
    } else if (kind === 'malformed') {
      printNote(`Some records are shown as bytes, because they do not match their schema: ${error.message}`)
    } else {
      printNote(
        `Some records appear to have a schema, but ${error.message}. Specify the registry with --registry URL. For a copy or a dead letter, you also need READ on its original topic.`,
      )
    }
  }
}

const SCHEMA_HEADERS = { key: headerName('key'), value: headerName('value') }

function schemaOf(record: ConsumerRecord, part: 'key' | 'value'): ReturnType<typeof detectSchema> {
  const bytes = record[part]
  return bytes && detectSchema(bytes, record.headers[SCHEMA_HEADERS[part]])
}
