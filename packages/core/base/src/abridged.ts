const MAX_STRING_LENGTH = 2000
const MAX_DEPTH = 20
const MIN_FIELDS = 10
/** The length charged per value, in addition to its strings and keys. */
const VALUE_LENGTH = 4

/**
 * Truncates a JSON-like value to about `maxLength` characters for logging, since clients control much of what is
 * logged. The result indicates how much was omitted.
 */
export function abridged(value: unknown, maxLength = 16_000): unknown {
  let left = maxLength
  const copy = (one: unknown, depth: number): unknown => {
    left -= VALUE_LENGTH
    if (typeof one === 'bigint') return String(one)
    if (typeof one === 'string') {
      const kept = abridgedString(one, MAX_STRING_LENGTH)
      // An escaped control character is six times as long.
      left -= JSON.stringify(kept).length
      return kept
    }
    if (typeof one !== 'object' || one === null || one instanceof Date) return one
    if (ArrayBuffer.isView(one)) return `(${one.byteLength} bytes)`
    if (depth > MAX_DEPTH) return '...'
    if (Array.isArray(one)) {
      const items: unknown[] = []
      while (items.length < one.length && left > 0) items.push(copy(one[items.length], depth + 1))
      return items.length < one.length ? [...items, `... ${one.length - items.length} more`] : items
    }
    const entries: [string, unknown][] = []
    for (const [key, field] of Object.entries(one)) {
      // The first fields of an object stay, so that it keeps its shape after a long list.
      if (left <= 0 && entries.length >= MIN_FIELDS) return Object.fromEntries([...entries, ['...', '...']])
      entries.push([copy(key, depth) as string, left > -maxLength ? copy(field, depth + 1) : '...'])
    }
    return Object.fromEntries(entries)
  }
  return copy(value, 0)
}

export function abridgedString(text: string, maxLength: number): string {
  return text.length <= maxLength ? text : `${text.slice(0, maxLength)}... (${text.length} characters)`
}
