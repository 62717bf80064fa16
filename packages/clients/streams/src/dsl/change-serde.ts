import { readVarint, sizeOfVarint, writeVarint } from '@ottla/base'
import type { Serde } from '@ottla/client'
import { StreamsError } from '../errors.ts'
import { markHandled } from '../runtime/ordered-calls.ts'
import { encodeMaybeAsync, formatOf } from '../serdes.ts'
import { type Awaitable, after } from './stream-steps.ts'
import { bothOf, type Change } from './table-steps.ts'

/** The last byte tells which values a change contains. */
const OLD_VALUE_ONLY = 0
const NEW_VALUE_ONLY = 1
const BOTH_VALUES = 2

/** The serde for the changes of a table in a repartition topic. The format matches Java's. */
export function changeSerde<V>(inner: Serde<V>): Serde<Change<V>> {
  const changeOf = (left: Awaitable<V | null>, right: Awaitable<V | null>): Awaitable<Change<V>> =>
    after(bothOf(left, right), ([newValue, oldValue]) => ({ newValue, oldValue }))
  return {
    format: `changes of ${formatOf(inner, 'value')}`,
    serialize: ({ newValue, oldValue }, context) =>
      after(
        bothOf(markHandled(encodeMaybeAsync(inner, newValue, context)), encodeMaybeAsync(inner, oldValue, context)),
        ([newBytes, oldBytes]) => {
          if (newBytes === null) return Buffer.concat([oldBytes!, Buffer.of(OLD_VALUE_ONLY)])
          if (oldBytes === null) return Buffer.concat([newBytes, Buffer.of(NEW_VALUE_ONLY)])
          const size = Buffer.alloc(sizeOfVarint(newBytes.length))
          writeVarint(size, 0, newBytes.length)
          return Buffer.concat([size, newBytes, oldBytes, Buffer.of(BOTH_VALUES)])
        },
      ),
    deserialize: (bytes, context) => {
      const end = bytes.length - 1
      const kind = bytes[end]
      const read = (from: number, to: number): Awaitable<V> => inner.deserialize(bytes.subarray(from, to), context)
      if (kind === OLD_VALUE_ONLY) return changeOf(null, read(0, end))
      if (kind === NEW_VALUE_ONLY) return changeOf(read(0, end), null)
      if (kind !== BOTH_VALUES) {
        throw new StreamsError(
          'SERIALIZATION_FAILED',
          `topic "${context.topic}" contains a change record of unknown type ${kind}`,
        )
      }
      const at = { position: 0 }
      const size = readVarint(bytes, at, end)
      const split = at.position + size
      return changeOf(markHandled(read(at.position, split)), read(split, end))
    },
  }
}
