import type { Engine } from '../../engine/engine.ts'
import { KafkaError } from '../../errors.ts'
import { encodeRecords } from '../../producer/encode.ts'
import type { AddressedRecord, ProducerRecord } from '../../producer/record.ts'
import type { QueuedRecord } from '../../producer/topic-queue.ts'
import type { Encoded, Topic, TypedTopic } from '../../topic.ts'
import { adoptActiveSpan } from '../../tracing/spans.ts'

/**
 * Collects the records of one call of `transform`. They are written with the offset of its input if the call succeeds,
 * and discarded otherwise.
 */
export interface Output {
  /** Adds a record. Resolves once it is serialized. If that fails, so does the call of `transform`. */
  send<K = Encoded, V = Encoded, KeyInput = K, ValueInput = V>(
    topic: string | Topic<K, V> | TypedTopic<K, V, KeyInput, ValueInput>,
    record: ProducerRecord<NoInfer<KeyInput>, NoInfer<ValueInput>>,
  ): Promise<void>
  /** Adds many records, like `send`. */
  sendBatch<K = Encoded, V = Encoded, KeyInput = K, ValueInput = V>(
    topic: string | Topic<K, V> | TypedTopic<K, V, KeyInput, ValueInput>,
    records: readonly ProducerRecord<NoInfer<KeyInput>, NoInfer<ValueInput>>[],
  ): Promise<void>
}

/** Returns the serialized records that `work` has sent, in the order of its calls. */
export async function collectOutput(engine: Engine, work: (output: Output) => unknown): Promise<AddressedRecord[]> {
  const calls: Promise<AddressedRecord[]>[] = []
  let hasEnded = false
  const sendBatch = (topic: AnyTopic, records: readonly ProducerRecord<unknown, unknown>[]): Promise<void> => {
    if (hasEnded) {
      const message = 'cannot send the record: its call of `transform` has ended. Await the code that sends it'
      return Promise.reject(new KafkaError('INVALID_ARGUMENT', message))
    }
    const call = serialize(engine, topic, records)
    calls.push(call)
    const sent = call.then(() => {})
    // The failure is reported below, also if the caller does not await this.
    sent.catch(() => {})
    return sent
  }
  try {
    await work({ send: (topic, record) => sendBatch(topic, [record]), sendBatch })
  } finally {
    hasEnded = true
  }
  return calls.length === 1 ? await calls[0]! : (await Promise.all(calls)).flat()
}

type AnyTopic = string | Topic<unknown, unknown>

async function serialize(
  engine: Engine,
  topic: AnyTopic,
  records: readonly ProducerRecord<unknown, unknown>[],
): Promise<AddressedRecord[]> {
  const name = typeof topic === 'string' ? topic : topic.name
  if (typeof name !== 'string') throw new KafkaError('INVALID_ARGUMENT', 'use `output.send(topic, { key, value })`')
  const encoded = encodeRecords(engine, topic, records)
  return (Array.isArray(encoded) ? encoded : await encoded).map((record) => ({ topic: name, record: detach(record) }))
}

/** Copies the bytes, because the caller may reuse its buffers before the commit. */
function detach({ key, value, headers: list, partition, timestamp }: QueuedRecord): ProducerRecord {
  const copy = (data: Encoded | null): Encoded | null =>
    data === null || typeof data === 'string' ? data : Buffer.from(data)
  // An object without a prototype allows all names, also `__proto__`.
  const headers = Object.create(null) as Record<string, (Encoded | null)[]>
  for (const [name, header] of list) (headers[name] ??= []).push(copy(header))
  const record = { key: copy(key), value: copy(value), headers, partition, timestamp }
  adoptActiveSpan(record)
  return record
}
