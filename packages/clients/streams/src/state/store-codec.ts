import type { Serde, SerdeContext } from '@ottla/client'
import { StreamsError } from '../errors.ts'
import { decode, encode, type KeyValueSerdes } from '../serdes.ts'
import type { Stored, ValueAndTimestamp } from './store.ts'

/** Keys and values of a store as the bytes of its changelog topic. */
export class StoreCodec<K, V> {
  readonly keyContext: SerdeContext
  readonly #valueContext: SerdeContext
  readonly #key: Serde<K>
  readonly #value: Serde<V>

  constructor({ key, value }: KeyValueSerdes<K, V>, topic: string) {
    this.#key = key
    this.#value = value
    this.keyContext = { topic, part: 'key' }
    this.#valueContext = { topic, part: 'value' }
  }

  encodeKey(key: K): Buffer {
    return encode(this.#key, key, this.keyContext)!
  }

  decodeKey(bytes: Buffer): K {
    return decode(this.#key, bytes, this.keyContext)!
  }

  /** Returns a key as tables need it. */
  idOf(key: K): string {
    return this.encodeKey(key).toString('latin1')
  }

  keyOf(id: string): K {
    return this.decodeKey(Buffer.from(id, 'latin1'))
  }

  read({ value, timestamp }: Stored): ValueAndTimestamp<V> {
    try {
      return { value: this.decodeValue(value)!, timestamp }
    } catch (cause) {
      const reason = cause instanceof Error ? cause.message : String(cause)
      throw new StreamsError(
        `a value of "${this.keyContext.topic}" does not fit its store (${reason}). If you have changed the format of the store, give it a new name, or use another \`applicationId\``,
        { cause },
      )
    }
  }

  encodeValue(value: V | null | undefined): Buffer | null {
    return encode(this.#value, value, this.#valueContext)
  }

  decodeValue(bytes: Buffer | null): V | null {
    return decode(this.#value, bytes, this.#valueContext)
  }
}
