/** Truncates a result to its size limit, and always reports what was omitted. */

const TRUNCATION_ADVICE = 'The result was too large. Narrow the request with a filter, a lower limit, or fewer columns'

/** Halves the longest lists and strings until the JSON has at most `maxBytes`, which must be 1000 or more. */
export function resultText(result: object, maxBytes: number): string {
  const whole = JSON.stringify(result)
  if (Buffer.byteLength(whole) <= maxBytes) return whole
  // Drop the search cursor, which would skip the omitted records.
  const { next: _, ...plain } = JSON.parse(whole) as Record<string, unknown>
  for (let chars = maxBytes; chars >= 100; chars >>= 1) {
    for (let items = maxBytes >> 4; items >= 1; items = Math.floor(items * 0.75)) {
      // Shorten strings before making lists very short, so that one long string does not displace its siblings.
      if (items < 10 && chars >= 400) break
      const text = JSON.stringify({ truncated: TRUNCATION_ADVICE, ...(truncate(plain, items, chars) as object) })
      if (Buffer.byteLength(text) <= maxBytes) return text
    }
  }
  return JSON.stringify({ truncated: TRUNCATION_ADVICE })
}

function truncate(value: unknown, items: number, chars: number): unknown {
  if (typeof value === 'string') {
    return value.length <= chars ? value : `${value.slice(0, chars)}… (${value.length - chars} more characters)`
  }
  if (typeof value !== 'object' || value === null) return value
  if (!Array.isArray(value)) {
    return Object.fromEntries(Object.entries(value).map(([name, item]) => [name, truncate(item, items, chars)]))
  }
  const kept = value.slice(0, items).map((item) => truncate(item, items, chars))
  return value.length <= items ? kept : [...kept, `… (${value.length - items} more entries)`]
}
