import { bytes } from '@ottla/client'
import type { Subscription } from '../dsl/subscription.ts'
import type { RawRecord, StreamRecord } from '../record.ts'
import type { KeyValueSerdes } from '../serdes.ts'
import { type Changelog, contentsOf, type Serialized, type StateStore, type StoreBuilder } from './store.ts'
import type { CodecOf, StoreCodec } from './store-codec.ts'
import { lengthPrefixedKey, prefixUpperBound, type Table } from './table.ts'

/** The rows that have subscribed to each foreign key. */
export class SubscriptionStore<F, K> implements StateStore {
  /** Its keys are those of the changelog: the size of the foreign key, the foreign key, and the primary key. */
  readonly #table: Table
  readonly #codec: StoreCodec<F, Subscription<K>>
  readonly #primaryKeyCodec: StoreCodec<K, Buffer>
  readonly #log: Changelog

  constructor(
    foreign: KeyValueSerdes<F, Subscription<K>>,
    primary: KeyValueSerdes<K, unknown>,
    codecOf: CodecOf,
    log: Changelog,
    table: Table,
  ) {
    this.#table = table
    this.#codec = codecOf(foreign)
    this.#primaryKeyCodec = codecOf({ key: primary.key, value: bytes() }, '-pk')
    this.#log = log
  }

  /** Returns the subscriptions to a key, in the order of the bytes of their primary keys. */
  fetch(foreignKey: F): Subscription<K>[] {
    const prefix = lengthPrefixedKey(this.#codec.idOf(foreignKey))
    return Array.from(
      this.#table.range(prefix, prefixUpperBound(prefix)),
      ({ value }) => this.#codec.decodeValue(value)!,
    )
  }

  /** Stores a subscription, or deletes it if it ends. */
  put(
    foreignKey: F,
    subscription: Subscription<K>,
    isUnsubscribe: boolean,
    { timestamp, headers }: StreamRecord,
  ): void {
    const id = lengthPrefixedKey(this.#codec.idOf(foreignKey)) + this.#primaryKeyCodec.idOf(subscription.primaryKey)
    const key = Buffer.from(id, 'latin1')
    const value = isUnsubscribe ? null : this.#codec.encodeValue(subscription)
    this.#log(key, value, timestamp, headers)
    this.restore({ key, value, timestamp })
  }

  /** Keys are only compared, and never decoded. */
  serializedIn({ value }: RawRecord): Serialized {
    return { key: null, values: [value] }
  }

  restore({ key, value, timestamp }: Pick<RawRecord, 'key' | 'value' | 'timestamp'>): void {
    if (key !== null) this.#table.set(key.toString('latin1'), value, timestamp)
  }
}

export function subscriptionStore<F, K>(
  name: string,
  foreign: KeyValueSerdes<F, Subscription<K>>,
  primary: KeyValueSerdes<K, unknown>,
): StoreBuilder<SubscriptionStore<F, K>> {
  return {
    name,
    contents: contentsOf('subscriptions', { key: foreign.key, value: primary.key }),
    topicConfigs: { 'cleanup.policy': 'compact' },
    create: (codecOf, log, table) => new SubscriptionStore(foreign, primary, codecOf, log, table),
  }
}
