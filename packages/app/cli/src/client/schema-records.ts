/** Records with a schema, as text that people can read. */
import type { ConsumerRecord } from '@ottla/client'
import type { RegistryClient } from '@ottla/schema'
import { note } from './print.ts'
import type { RegistryOption } from './registry-options.ts'

/** Bytes that begin like this may have the id of a schema. The registry knows whether they do. */
const SHORTEST = 5

export class SchemaRecords {
  readonly #options: RegistryOption
  #registry: Promise<RegistryClient> | null = null
  #isSilent = false
  /** The rules that have failed. One note is enough for each. */
  readonly #failed = new Set<string>()

  constructor(options: RegistryOption) {
    this.#options = options
  }

  /**
   * Returns the same record with JSON in place of Avro, Protobuf or JSON with a prefix. Other records stay as they are.
   */
  async readable(record: ConsumerRecord): Promise<ConsumerRecord> {
    const key = await this.#text(record, 'key')
    const value = await this.#text(record, 'value')
    if (key === record.key && value === record.value) return record
    // The header would say that the JSON is still encoded.
    const decoded = [key !== record.key && '__key_schema_id', value !== record.value && '__value_schema_id']
    const headers = Object.entries(record.headers).filter(([name]) => !decoded.includes(name))
    return { ...record, key, value, headers: Object.fromEntries(headers) }
  }

  async #text(record: ConsumerRecord, part: 'key' | 'value'): Promise<Buffer | null> {
    const bytes = record[part]
    if (bytes === null || this.#isSilent) return bytes
    const hasPrefix = bytes.length >= SHORTEST && bytes[0]! <= 1
    if (!hasPrefix && record.headers[`__${part}_schema_id`] === undefined) return bytes
    const { decoded, RuleError, readableText, unframe } = await import('@ottla/schema')
    this.#registry ??= import('./registry-options.ts').then(({ registryOf }) => registryOf(this.#options))
    try {
      const registry = await this.#registry
      const stored = await unframe(registry, bytes, part, record.headers)
      if (stored === null) return bytes
      for (const keepsCiphertext of [false, true]) {
        try {
          const plain = await registry.contracts.read(stored, { topic: record.topic, part, keepsCiphertext })
          return Buffer.from(readableText(decoded(plain)))
        } catch (error) {
          if (!(error instanceof RuleError)) throw error
          if (!this.#failed.has(error.rule)) note(`Some records are shown as they are stored, because ${error.message}`)
          this.#failed.add(error.rule)
        }
      }
      return bytes
    } catch (error) {
      // The bytes are shown as they are. One note is enough for all records.
      this.#isSilent = true
      note(
        `Some records seem to have a schema, but ${(error as Error).message}. Name the registry with --registry URL.`,
      )
      return bytes
    }
  }
}
