/** Converts uuids between bytes and text. Recent ones are cached, because requests repeat the same topic ids. */
import { type Uuid, ZERO_UUID } from '@ottla/base'

const CACHE_SLOTS = 64
const readCache: { readonly words: Int32Array; readonly texts: Uuid[] } = createCache()
const writeCache: { readonly words: Int32Array; readonly texts: Uuid[] } = createCache()

function createCache(): { readonly words: Int32Array; readonly texts: Uuid[] } {
  return { words: new Int32Array(4 * CACHE_SLOTS), texts: Array.from({ length: CACHE_SLOTS }, () => ZERO_UUID) }
}

export function readUuid(buffer: Buffer, position: number): Uuid {
  const a = buffer.readInt32LE(position)
  const b = buffer.readInt32LE(position + 4)
  const c = buffer.readInt32LE(position + 8)
  const d = buffer.readInt32LE(position + 12)
  const { words, texts } = readCache
  const slot = (a ^ d ^ (d >>> 24)) & (CACHE_SLOTS - 1)
  const first = 4 * slot
  if (words[first] === a && words[first + 1] === b && words[first + 2] === c && words[first + 3] === d) {
    return texts[slot] as Uuid
  }
  const text = buffer.toString('base64url', position, position + 16)
  words[first] = a
  words[first + 1] = b
  words[first + 2] = c
  words[first + 3] = d
  texts[slot] = text
  return text
}

/** Returns false if `text` is not a uuid. */
export function writeUuid(text: Uuid, buffer: Buffer, position: number): boolean {
  const { words, texts } = writeCache
  // The 21st character is the last with six significant bits, so it also spreads small ids.
  const slot = text.charCodeAt(20) & (CACHE_SLOTS - 1)
  const first = 4 * slot
  if (texts[slot] === text) {
    for (let i = 0; i < 4; i++) buffer.writeInt32LE(words[first + i] as number, position + 4 * i)
    return true
  }
  if (text.length !== 22 || buffer.write(text, position, 16, 'base64url') !== 16) return false
  for (let i = 0; i < 4; i++) words[first + i] = buffer.readInt32LE(position + 4 * i)
  texts[slot] = text
  return true
}
