import type { ConsumerRecord } from '@ottla/client'
import type { SinkRecord } from '../connector.ts'
import type { ConnectRecord } from '../record.ts'

/** A sink record that retains the consumed original for the dead letter queue. A WeakMap was too costly in GC time. */
export class InternalSinkRecord implements SinkRecord {
  readonly topic: string
  readonly originalTopic: string
  readonly partition: number
  readonly offset: number
  readonly timestamp: SinkRecord['timestamp']
  readonly key: unknown
  readonly keySchema: SinkRecord['keySchema']
  readonly value: unknown
  readonly valueSchema: SinkRecord['valueSchema']
  readonly headers: SinkRecord['headers']
  /** null after the sink has rejected the record. */
  #original: ConsumerRecord | null

  constructor({ topic, key, value, headers }: ConnectRecord, original: ConsumerRecord) {
    this.topic = topic
    this.originalTopic = original.topic
    this.partition = original.partition
    this.offset = original.offset
    this.timestamp = original.timestamp
    this.key = key.value ?? null
    this.keySchema = key.schema
    this.value = value.value ?? null
    this.valueSchema = value.schema
    this.headers = headers.map((header) => ({ key: header.key, value: header.data.value ?? null }))
    this.#original = original
  }

  /** Calls `drop` with the original unless an earlier call succeeded, because a retrying sink rejects records again. */
  static async reject(record: SinkRecord, drop: (original: ConsumerRecord) => Promise<void>): Promise<void> {
    if (!(#original in record) || record.#original === null) return
    await drop(record.#original)
    record.#original = null
  }
}
