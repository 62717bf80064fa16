// The steps of a join of two tables by a foreign key. The tables can be at different members, so they send each other
// messages.
import { bytes, type Serde } from '@ottla/client'
import { murmur3 } from '../murmur3.ts'
import type { StreamRecord } from '../record.ts'
import { identityOf } from '../runtime/ordered-calls.ts'
import type { ProcessorContext, ProcessorSupplier } from '../runtime/processor.ts'
import type { SubscriptionStore } from '../state/subscription-store.ts'
import { type Awaitable, after } from './stream-steps.ts'
import { INSTRUCTIONS, type Subscription, type SubscriptionResponse } from './subscription.ts'
import { bothOf, type Change, type IsUnchanged, isRepeated, OUT_OF_ORDER_REASON } from './table-steps.ts'
import type { TableView } from './table-view.ts'

/** Hashes a row, to find out later whether it has changed. */
export type HashRow<V> = (context: ProcessorContext) => (value: V | null) => Buffer | null

/** `topic` is the subscription topic. The subject suffixes in this file match Java's. */
export function hashWith<V>(value: Serde<V>, topic: string): HashRow<V> {
  return (context) => {
    const codec = context.codecOf(topic)({ key: bytes(), value }, '-vh')
    return (row) => {
      const encoded = codec.encodeValue(row)
      return encoded === null ? null : murmur3(encoded)
    }
  }
}

interface RowChange<V> extends Change<V> {
  /** Set if the row has not changed, but needs a response even if its foreign key has no match. */
  readonly isRetry?: boolean
}

/** Each change of a row of the first table subscribes to its foreign key, and ends the subscription to the old one. */
export function subscribe<K, V, F>(
  foreignKeyOf: (key: K, value: V) => Awaitable<F | null | undefined>,
  foreign: { readonly key: Serde<F>; readonly topic: string },
  hashOf: HashRow<V>,
  isLeft: boolean,
): ProcessorSupplier {
  return (context) => {
    const hash = hashOf(context)
    const codec = context.codecOf(foreign.topic)({ key: foreign.key, value: bytes() }, '-fk')
    const isSame = (left: F, right: F | null): boolean => right !== null && codec.idOf(left) === codec.idOf(right)
    return (record) => {
      const { key, value: change, origin } = record as StreamRecord<K, RowChange<V>>
      const { newValue, oldValue } = change
      if (change.isOlder === true) return context.drop(record, OUT_OF_ORDER_REASON)
      const extract = (value: V | null): Awaitable<F | null> =>
        value === null ? null : after(foreignKeyOf(key, value), (found) => found ?? null)
      const send = (foreignKey: F | null, instruction: number): void => {
        const value = { hash: hash(newValue), instruction, primaryKey: key, partition: origin.partition }
        context.forward({ ...record, key: foreignKey, value })
      }
      return context.call(
        record,
        () => bothOf(extract(oldValue), extract(newValue)),
        ([oldKey, newKey]) => {
          if (isLeft) {
            if (newValue === null && oldValue === null) return
            if (oldKey !== null && !isSame(oldKey, newKey)) send(oldKey, INSTRUCTIONS.unsubscribe)
            send(newKey, INSTRUCTIONS.propagate)
            return
          }
          if (newKey === null) {
            if (newValue !== null) context.drop(record, 'its foreign key is null')
            if (oldKey !== null) send(oldKey, INSTRUCTIONS.unsubscribeAndPropagate)
          } else if (oldKey === null || isSame(oldKey, newKey)) {
            send(newKey, change.isRetry === true ? INSTRUCTIONS.propagate : INSTRUCTIONS.propagateIfPresent)
          } else {
            send(oldKey, INSTRUCTIONS.unsubscribe)
            send(newKey, INSTRUCTIONS.propagate)
          }
        },
      )
    }
  }
}

/** Keeps the subscriptions, for later changes of the second table. */
export function storeSubscriptions<F, K>(storeName: string): ProcessorSupplier {
  return (context) => {
    const store = context.store<SubscriptionStore<F, K>>(storeName)
    return (record) => {
      const { key, value } = record as StreamRecord<F | null, Subscription<K>>
      const { instruction } = value
      if (key !== null) {
        const isUnsubscribe =
          instruction === INSTRUCTIONS.unsubscribe || instruction === INSTRUCTIONS.unsubscribeAndPropagate
        store.put(key, value, isUnsubscribe, record)
      } else if (instruction !== INSTRUCTIONS.propagate) {
        return context.drop(record, 'its foreign key is null')
      }
      return context.forward(record)
    }
  }
}

/** Responds to a new subscription with the foreign table's current value. */
export function respondToSubscription<F, K, O>(view: TableView<F, O>): ProcessorSupplier {
  return (context) => {
    const get = view.open(context, 'flushed')
    return (record) => {
      const { key, value, timestamp } = record as StreamRecord<F | null, Subscription<K>>
      const { hash, instruction, primaryKey, partition } = value
      if (instruction === INSTRUCTIONS.unsubscribe) return
      const found = key === null ? null : get(key)
      context.call(
        record,
        () => found,
        (stored) => {
          if (stored === null && instruction === INSTRUCTIONS.propagateIfPresent) return
          const isUnsubscribe = instruction === INSTRUCTIONS.unsubscribeAndPropagate
          const foreignValue = isUnsubscribe ? null : (stored?.value ?? null)
          const response = { hash, foreignValue, partition }
          const time = Math.max(timestamp, stored?.timestamp ?? timestamp)
          context.forward({ ...record, key: primaryKey, value: response, timestamp: time })
        },
      )
    }
  }
}

/** Notifies all subscribed rows of a change in the foreign table. */
export function notifySubscribers<F, K, O>(storeName: string, isUnchanged?: IsUnchanged): ProcessorSupplier {
  return (context) => {
    const store = context.store<SubscriptionStore<F, K>>(storeName)
    return (record) => {
      const { key, value } = record as StreamRecord<F, Change<O>>
      if (value.isOlder === true) return context.drop(record, OUT_OF_ORDER_REASON)
      if (isRepeated(value.newValue, value.oldValue, isUnchanged)) return
      for (const { hash, primaryKey, partition } of store.fetch(key)) {
        context.forward({ ...record, key: primaryKey, value: { hash, foreignValue: value.newValue, partition } })
      }
    }
  }
}

interface Subscriber<K, V> {
  /** The name of the `subscribe` step. It runs in the same task, because both steps depend on the table's store. */
  readonly step: string
  readonly foreignKeyOf: (key: K, value: V) => Awaitable<unknown>
}

/**
 * Joins the response with its row, if the row is still the same.
 *
 * An inner join cannot simply drop a stale response without a match, as Java does: the row's newer subscription may
 * get no response, and the old result would stay. Nor can it delete the result, which a newer response from another
 * partition may have written. So it subscribes again, and requires a response.
 */
export function joinResponse<K, V, O>(
  view: TableView<K, V>,
  hashOf: HashRow<V>,
  joiner: (value: V, foreignValue: O | null, key: K) => unknown,
  isLeft: boolean,
  subscriber: Subscriber<K, V>,
): ProcessorSupplier {
  return (context) => {
    const get = view.open(context, 'flushed')
    const hash = hashOf(context)
    // The row hash of each unanswered retry, so that a burst of stale responses causes only one.
    const retries = new Map<unknown, Buffer>()
    return (record) => {
      const { key, value: response } = record as StreamRecord<K, SubscriptionResponse<O>>
      const id = identityOf(key)
      const found = get(key)
      const run = (): unknown =>
        after(found, (stored) => {
          const isRetryResponse = response.hash !== null && retries.get(id)?.equals(response.hash) === true
          if (isRetryResponse) retries.delete(id)
          const current = hash(stored?.value ?? null)
          const isSame = current === null ? response.hash === null : response.hash?.equals(current)
          if (isSame === true) {
            if (stored === null || (response.foreignValue === null && !isLeft)) return null
            return joiner(stored.value, response.foreignValue, key)
          }
          if (isLeft || (response.foreignValue !== null && !isRetryResponse)) return STALE
          if (stored === null || current === null) return null
          return after(subscriber.foreignKeyOf(key, stored.value), (foreignKey) => {
            if (foreignKey === null || foreignKey === undefined) return null
            if (retries.get(id)?.equals(current) === true) return STALE
            retries.set(id, current)
            const retry: RowChange<V> = { newValue: stored.value, oldValue: null, isRetry: true }
            context.forward(
              { ...record, value: retry, timestamp: Math.max(record.timestamp, stored.timestamp) },
              subscriber.step,
            )
            return STALE
          })
        })
      context.call(record, run, (value) => {
        if (value === STALE) context.drop(record, 'its row has changed meanwhile')
        else context.forward({ ...record, value })
      })
    }
  }
}

const STALE = Symbol('stale')
