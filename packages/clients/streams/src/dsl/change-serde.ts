import { readVarint, sizeOfVarint, writeVarint } from '@ottla/base'
import type { Serde } from '@ottla/client'
import { StreamsError } from '../errors.ts'
import { decode, encode } from '../serdes.ts'
import type { Change } from './table-steps.ts'

/** The last byte tells which values a change contains. */
const OLD = 0
const NEW = 1
const BOTH = 2

/** The serde for the changes of a table in a repartition topic. The bytes are Java's. */
export function changeSerde<V>(inner: Serde<V>): Serde<Change<V>> {
  return {
    serialize: ({ newValue, oldValue }, context) => {
      const newBytes = encode(inner, newValue, context)
      const oldBytes = encode(inner, oldValue, context)
      if (newBytes === null) return Buffer.concat([oldBytes!, Buffer.of(OLD)])
      if (oldBytes === null) return Buffer.concat([newBytes, Buffer.of(NEW)])
      const size = Buffer.alloc(sizeOfVarint(newBytes.length))
      writeVarint(size, 0, newBytes.length)
      return Buffer.concat([size, newBytes, oldBytes, Buffer.of(BOTH)])
    },
    deserialize: (bytes, context) => {
      const end = bytes.length - 1
      const kind = bytes[end]
      const read = (from: number, to: number): V | null => decode(inner, bytes.subarray(from, to), context)
      if (kind === OLD) return { newValue: null, oldValue: read(0, end) }
      if (kind === NEW) return { newValue: read(0, end), oldValue: null }
      if (kind !== BOTH) throw new StreamsError(`"${context.topic}" has a change of the unknown kind ${kind}`)
      const at = { position: 0 }
      const size = readVarint(bytes, at, end)
      const split = at.position + size
      return { newValue: read(at.position, split), oldValue: read(split, end) }
    },
  }
}
