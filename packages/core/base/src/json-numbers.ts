/** JSON whose numbers keep all their digits, and whose size is limited. */

/** Node has these functions, but TypeScript does not know them yet. */
interface JsonWithSource {
  parse(text: string, reviver: (key: string, value: unknown, context: { readonly source?: string }) => unknown): unknown
  rawJSON(text: string): object
  isRawJSON(value: unknown): value is { readonly rawJSON: string }
}

const json = JSON as unknown as JsonWithSource
/** Node 20 does not have these functions. There, numbers are those of JavaScript. */
const knowsSources = 'rawJSON' in JSON
/** Only a text with such a number needs the slow way. */
const MAY_LOSE_DIGITS = /\d{16}/
const WHOLE_NUMBER = /^-?\d+$/

/** `JSON.parse` cannot be stopped, and three bytes can become an object. */
const MAX_VALUES = 1_000_000
const [QUOTE, COMMA, BRACKET, BACKSLASH, BRACE] = [0x22, 0x2c, 0x5b, 0x5c, 0x7b]

/** Counts objects, arrays and their entries without parsing. Stops counting above `max`. */
export function countJsonValues(json: string | Uint8Array, max: number = Number.POSITIVE_INFINITY): number {
  let values = 0
  let isInString = false
  for (let at = 0; at < json.length && values <= max; at++) {
    const code = typeof json === 'string' ? json.charCodeAt(at) : json[at]
    if (code === BACKSLASH) at++
    else if (code === QUOTE) isInString = !isInString
    else if (!isInString && (code === COMMA || code === BRACKET || code === BRACE)) values++
  }
  return values
}

export function hasMoreJsonValues(json: string | Uint8Array, max: number): boolean {
  return json.length > max && countJsonValues(json, max) > max
}

/** Call it before `JSON.parse` of untrusted input. Throws RangeError. */
export function checkJsonSize(json: string | Uint8Array): void {
  if (hasMoreJsonValues(json, MAX_VALUES)) throw new RangeError(`the JSON has more than ${MAX_VALUES} values`)
}

/** `numberOf` gets each number with its text, and returns its value in the result. Throws SyntaxError or RangeError. */
export function parseJsonNumbers(text: string, numberOf: (value: number, source: string) => unknown): unknown {
  checkJsonSize(text)
  if (!knowsSources) return JSON.parse(text) as unknown
  return json.parse(text, (_key, value, { source }) => (typeof value === 'number' ? numberOf(value, source!) : value))
}

/** Integers beyond 2^53 become bigints. Throws SyntaxError or RangeError. */
export function parseJson(text: string): unknown {
  if (!MAY_LOSE_DIGITS.test(text)) {
    checkJsonSize(text)
    return JSON.parse(text) as unknown
  }
  return parseJsonNumbers(text, (value, source) =>
    !Number.isSafeInteger(value) && WHOLE_NUMBER.test(source) ? BigInt(source) : value,
  )
}

/** For a tree that `JSON.stringify` writes later: a number with exactly this text. */
export function jsonNumber(text: string): object {
  return json.rawJSON(text)
}

/** Returns the text of a number from `jsonNumber`, and null for everything else. */
export function jsonNumberText(value: unknown): string | null {
  return knowsSources && json.isRawJSON(value) ? value.rawJSON : null
}
