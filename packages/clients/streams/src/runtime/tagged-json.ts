// Writes what steps pass to each other without a serde. Whatever JSON cannot represent becomes `[tag, content]`.

const DECODERS: ReadonlyMap<string, (content: never) => unknown> = new Map<string, (content: never) => unknown>([
  ['undefined', () => undefined],
  ['number', (text: string) => Number(text)],
  ['bigint', (text: string) => BigInt(text)],
  ['date', (time: number) => new Date(time)],
  ['bytes', (text: string) => Buffer.from(text, 'base64')],
  ['array', (items: unknown[]) => items.map(decode)],
  ['set', (items: unknown[]) => new Set(items.map(decode))],
  ['map', (entries: unknown[]) => new Map(entries.map(decode) as [unknown, unknown][])],
])

/** Throws for a value that would not come back the same, such as an instance of a class. */
export function toTaggedJson(value: unknown): string {
  return JSON.stringify(encode(value))
}

/** Throws if the text is not from `toTaggedJson`. */
export function fromTaggedJson(text: string): unknown {
  return decode(JSON.parse(text))
}

function encode(value: unknown): unknown {
  if (value === null || typeof value === 'string' || typeof value === 'boolean' || Number.isFinite(value)) return value
  if (value === undefined || typeof value === 'number' || typeof value === 'bigint') return [typeof value, `${value}`]
  if (value instanceof Date) return ['date', value.getTime()]
  if (value instanceof Uint8Array) return ['bytes', Buffer.from(value).toString('base64')]
  if (Array.isArray(value)) return ['array', value.map(encode)]
  if (value instanceof Set) return ['set', Array.from(value, encode)]
  if (value instanceof Map) return ['map', Array.from(value, encode)]
  const prototype: unknown = Object.getPrototypeOf(value)
  if (prototype === null || prototype === Object.prototype) return mapValues(value, encode)
  throw new TypeError('the value is not plain data')
}

function decode(json: unknown): unknown {
  if (Array.isArray(json)) return DECODERS.get(json[0] as string)!(json[1] as never)
  return json !== null && typeof json === 'object' ? mapValues(json, decode) : json
}

function mapValues(object: object, map: (value: unknown) => unknown): object {
  return Object.fromEntries(Object.entries(object).map(([name, value]) => [name, map(value)]))
}
