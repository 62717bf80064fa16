/** The headers of a record. If a record has several headers with the same name, the value is an array. */
export type RecordHeaders = Readonly<Record<string, Buffer | null | readonly (Buffer | null)[]>>

/** A record that a consumer delivers. */
export interface ConsumerRecord<K = Buffer, V = Buffer> {
  readonly topic: string
  readonly partition: number
  readonly offset: number
  /**
   * In ms since the epoch. It is the time from the producer, or the time when the broker stored the record, depending
   * on the topic.
   */
  readonly timestamp: number
  readonly key: K | null
  /** null means that the record deletes its key from a compacted topic (a tombstone). */
  readonly value: V | null
  readonly headers: RecordHeaders
  /**
   * The epoch of the leader that stored the record. If a commit contains it, the consumer can later notice lost records
   * (KIP-320).
   */
  readonly leaderEpoch: number
  /**
   * 1 for the first delivery. With `retry`, it counts the attempts across retry topics and redrives. In a share group,
   * it is the delivery count. A record that is redelivered after a crash or a rebalance has the same number again.
   */
  readonly attempt: number
}

/** `Object.create(null)` would be a hash table to V8, which takes five times as long to list or copy. */
export const NO_HEADERS: RecordHeaders = Object.freeze(Object.setPrototypeOf({}, null) as RecordHeaders)
