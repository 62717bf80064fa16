import type { RegistryConnection } from '@ottla/base'
import type { RecordHeaders, Serde, SerdeContext } from '@ottla/client'
import { isRegistryFailure, StreamsError } from '../errors.ts'
import { isPromise, markHandled } from '../runtime/ordered-calls.ts'
import type { PlaintextGuard } from '../runtime/plaintext-guard.ts'
import { decode, encode, type KeyValueSerdes, toBuffer } from '../serdes.ts'
import type { Serialized, Stored, ValueAndTimestamp } from './store.ts'

/** The codecs of a task. They are prepared together, before the first record. */
export class Codecs {
  readonly #registry: RegistryConnection | undefined
  /** The codecs that need the registry, by topic. */
  readonly #byTopic = new Map<string, StoreCodec<unknown, unknown>[]>()

  constructor(registry: RegistryConnection | undefined) {
    this.#registry = registry
  }

  /** A subject has one schema, so other data in the same topic needs a `suffix`, which only changes the subject. */
  of(topic: string, guard?: PlaintextGuard): CodecOf {
    return (serdes, suffix = '') => {
      const codec = new StoreCodec(serdes, topic + suffix, this.#registry, guard)
      if (codec.needsRegistry) {
        this.#byTopic.set(topic, [...(this.#byTopic.get(topic) ?? []), codec as StoreCodec<unknown, unknown>])
      }
      return codec
    }
  }

  /** Returns undefined if all codecs are ready. */
  prepare(): Promise<unknown> | undefined {
    const all = [...this.#byTopic.values()].flat()
    const work = all.flatMap((codec) => codec.prepare())
    return work.length === 0 ? undefined : Promise.all(work)
  }

  /** Loads the schemas that records of a changelog name. */
  async prepareFor<R>(topic: string, records: readonly R[], partsOf: (record: R) => Serialized): Promise<void> {
    for (const codec of this.#byTopic.get(topic) ?? []) {
      for (const record of records) {
        const work = codec.prepareFor(partsOf(record))
        if (work.length === 0) continue
        // Compaction may not have removed an old record yet. Its schema matters only if its value is read.
        for (const result of await Promise.allSettled(work)) {
          if (result.status === 'rejected' && isRegistryFailure(result.reason)) throw result.reason
        }
      }
    }
  }
}

export type CodecOf = <K, V>(serdes: KeyValueSerdes<K, V>, suffix?: string) => StoreCodec<K, V>

/** Keys and values of a store as the bytes of its changelog topic. */
export class StoreCodec<K, V> {
  readonly #keyContext: SerdeContext
  readonly #valueContext: SerdeContext
  readonly #guard: PlaintextGuard | undefined
  readonly #key: Serde<K>
  readonly #value: Serde<V>

  constructor(
    { key, value }: KeyValueSerdes<K, V>,
    topic: string,
    registry: RegistryConnection | undefined,
    guard?: PlaintextGuard,
  ) {
    this.#guard = guard
    this.#key = key
    this.#value = value
    this.#keyContext = { topic, part: 'key', registry, isInternal: true, encryption: guard }
    this.#valueContext = { topic, part: 'value', registry, isInternal: true, encryption: guard }
  }

  /** True if a serde must be prepared before it can run synchronously. */
  get needsRegistry(): boolean {
    return this.#key.prepare !== undefined || this.#value.prepare !== undefined
  }

  /** Loads the schemas for encoding. Returns the pending loads. */
  prepare(): Promise<void>[] {
    return [this.#key.prepare?.(this.#keyContext), this.#value.prepare?.(this.#valueContext)].flatMap(
      (loading) => loading ?? [],
    )
  }

  /** Loads the schemas for decoding these bytes. Returns the pending loads. */
  prepareFor({ key, values }: Serialized): Promise<void>[] {
    const all = values.map((value) => value && this.#value.prepareFor?.(value, this.#valueContext))
    return [key && this.#key.prepareFor?.(key, this.#keyContext), ...all].flatMap((loading) => loading ?? [])
  }

  encodeKey(key: K): Buffer {
    const bytes = encode(this.#key, key, this.#keyContext)!
    this.#guard?.checkStoreKey(this.#keyContext, key)
    return bytes
  }

  /** Throws StreamsError if a key that a processor has chosen could expose decrypted data. */
  checkDerivedKey(key: K, isStored: (id: string) => boolean): void {
    if (this.#guard?.hasDecrypted === true && !isStored(this.idOf(key))) this.#guard.check(this.#keyContext, key)
  }

  /** For stores that keep headers in their values. Throws StreamsError if one could expose decrypted data. */
  checkHeaders(headers: RecordHeaders): void {
    this.#guard?.checkHeaders(this.#valueContext.topic, headers)
  }

  decodeKey(bytes: Buffer): K {
    return decode(this.#key, bytes, this.#keyContext)!
  }

  /** Encodes a key as a table id. */
  idOf(key: K): string {
    const encoded = key === null || key === undefined ? null : this.#key.serialize(key, this.#keyContext)
    if (!isPromise(encoded)) this.#guard?.checkStoreKey(this.#keyContext, key)
    // An ASCII string is already its own latin1 encoding, which saves two copies per store access.
    if (typeof encoded === 'string' && Buffer.byteLength(encoded) === encoded.length) return encoded
    if (encoded !== null && !isPromise(encoded)) return toBuffer(encoded).toString('latin1')
    void markHandled(encoded)
    // The key is null or its serde is async, so take the slow path to throw.
    return this.encodeKey(key).toString('latin1')
  }

  keyOf(id: string): K {
    return this.decodeKey(Buffer.from(id, 'latin1'))
  }

  read({ value, timestamp }: Stored): ValueAndTimestamp<V> {
    try {
      return { value: this.decodeValue(value)!, timestamp }
    } catch (cause) {
      if (isRegistryFailure(cause)) throw cause
      const reason = cause instanceof Error ? cause.message : String(cause)
      throw new StreamsError(
        'SERIALIZATION_FAILED',
        `a value of "${this.#keyContext.topic}" does not match its store (${reason}). If you have changed the format of the store, run \`ottla streams rebuild\`, or use another \`applicationId\``,
        { cause },
      )
    }
  }

  encodeValue(value: V | null | undefined): Buffer | null {
    const bytes = encode(this.#value, value, this.#valueContext)
    this.#guard?.check(this.#valueContext, value)
    return bytes
  }

  decodeValue(bytes: Buffer | null): V | null {
    return decode(this.#value, bytes, this.#valueContext)
  }
}
