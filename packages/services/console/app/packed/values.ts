/** Limits and helpers for the MessagePack and CBOR decoders. Records may be crafted to exhaust time or memory. */
import { hexOf } from '../bytes.ts'
import type { Json } from '../json.ts'

const MAX_DEPTH = 100
const MAX_VALUES = 200_000

export function checkDepth(depth: number): void {
  if (depth > MAX_DEPTH) throw new Error(`the value exceeds the console's limit of ${MAX_DEPTH} nesting levels`)
}

export function checkCount(values: number): void {
  if (values > MAX_VALUES) throw new Error(`the data exceeds the console's limit of ${MAX_VALUES} values`)
}

export function leafOf(value: unknown): Json {
  if (typeof value === 'string') return { kind: 'text', text: value }
  if (value instanceof Uint8Array) return { kind: 'word', text: `0x${hexOf(value)}` }
  return { kind: typeof value === 'number' || typeof value === 'bigint' ? 'number' : 'word', text: String(value) }
}

/** Both formats allow any value as a map key. */
export function formatMapKey(key: Json): string {
  if ('text' in key) return key.text
  const parts = key.entries.map(([name, value]) =>
    key.kind === 'array' ? formatMapKey(value) : `${name}: ${formatMapKey(value)}`,
  )
  return key.kind === 'array' ? `[${parts.join(', ')}]` : `{${parts.join(', ')}}`
}
