/** JSON in which integers keep all their digits. Not every browser has `JSON.rawJSON` yet. */

const STRING_OR_NUMBER = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g

/** An unguessable prefix that marks the digits of a bigint. */
const randomMarker = (): string => `${crypto.getRandomValues(new Uint32Array(4)).join('n')}n`

/** An integer that a number cannot hold becomes a bigint. */
export function parse(text: string): unknown {
  if (!/\d{16}/.test(text)) return JSON.parse(text)
  const marker = randomMarker()
  const marked = text.replace(STRING_OR_NUMBER, (token) =>
    /^-?\d+$/.test(token) && !Number.isSafeInteger(Number(token)) ? `"${marker}${token}"` : token,
  )
  return JSON.parse(marked, (_, value: unknown) =>
    typeof value === 'string' && value.startsWith(marker) ? BigInt(value.slice(marker.length)) : value,
  )
}

/** Bytes become `{"base64":"AP8="}`. Throws RangeError for NaN and Infinity, which JSON does not have. */
export function stringify(whole: unknown): string {
  const marker = randomMarker()
  const text = JSON.stringify(whole, function (this: Record<string, unknown>, name, value: unknown) {
    // `toJSON` has already converted a Buffer, so read the original value.
    const original = this[name]
    if (original instanceof Uint8Array) return { base64: toBase64(original) }
    if (typeof value === 'number' && !Number.isFinite(value)) throw new RangeError(`JSON cannot represent ${value}`)
    return typeof value === 'bigint' ? marker + String(value) : value
  })
  return text
    .split(`"${marker}`)
    .map((part, index) => (index === 0 ? part : part.replace('"', '')))
    .join('')
}

export function toBase64(bytes: Uint8Array): string {
  return btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(''))
}

export function fromBase64(text: string): Uint8Array {
  return Uint8Array.from(atob(text), (character) => character.charCodeAt(0))
}

/** Turns a result of `parse` into that of `JSON.parse`. Throws RangeError if that changes digits, unless `mayRound`. */
export function withoutBigints(value: unknown, mayRound: boolean): unknown {
  if (typeof value === 'bigint') {
    if (mayRound || String(Number(value)) === String(value)) return Number(value)
    throw new RangeError(
      'an integer would lose digits. To keep them, open the topic with { exactIntegers: true }. To round, use { exactIntegers: false }',
    )
  }
  if (typeof value !== 'object' || value === null) return value
  if (Array.isArray(value)) return value.map((item) => withoutBigints(item, mayRound))
  return Object.fromEntries(Object.entries(value).map(([name, item]) => [name, withoutBigints(item, mayRound)]))
}

/** `T` as a topic with `exactIntegers` reads it. */
export type ExactIntegers<T> = T extends number | bigint
  ? number | bigint
  : T extends string | Uint8Array
    ? T
    : T extends object
      ? { [Name in keyof T]: ExactIntegers<T[Name]> }
      : T
