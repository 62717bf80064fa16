import { Tokenizer, Type } from 'cborg'
import type { Json } from '../json.ts'
import { checkCount, checkDepth, formatMapKey, leafOf } from './values.ts'

/** Throws if the bytes are not exactly one value. */
export function readCbor(bytes: Uint8Array): Json {
  // The library's `decode` has no limits, and it refuses unknown tags.
  const tokens = new Tokenizer(bytes, { allowBigInt: true })
  let values = 0
  /** null for the break code that ends an indefinite-length array or map. */
  const next = (depth: number): Json | null => {
    checkDepth(depth)
    checkCount(++values)
    if (tokens.done()) throw new Error('unexpected end of data')
    const { type, value } = tokens.next() as { type: Type; value: unknown }
    if (type === Type.break) return null
    if (type === Type.tag) return { kind: 'object', entries: [[`tag ${String(value)}`, requireValue(next(depth + 1))]] }
    if (type !== Type.array && type !== Type.map) return leafOf(value)
    const entries: [string, Json][] = []
    while (entries.length < Number(value)) {
      const first = next(depth + 1)
      if (first === null && value === Infinity) break
      const item = requireValue(first)
      entries.push(
        type === Type.array ? [String(entries.length), item] : [formatMapKey(item), requireValue(next(depth + 1))],
      )
    }
    return { kind: type === Type.array ? 'array' : 'object', entries }
  }
  const json = requireValue(next(0))
  if (!tokens.done()) throw new Error(`the value ends after ${tokens.pos()} of ${bytes.length} bytes`)
  return json
}

function requireValue(value: Json | null): Json {
  if (value === null) throw new Error('found a break code instead of a value')
  return value
}
