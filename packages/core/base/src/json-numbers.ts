/** JSON whose numbers keep all their digits. */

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

/** `numberOf` gets each number with its text, and returns its value in the result. Throws SyntaxError. */
export function parseJsonNumbers(text: string, numberOf: (value: number, source: string) => unknown): unknown {
  if (!knowsSources) return JSON.parse(text) as unknown
  return json.parse(text, (_key, value, { source }) => (typeof value === 'number' ? numberOf(value, source!) : value))
}

/** Integers beyond 2^53 become bigints. Throws SyntaxError. */
export function parseJson(text: string): unknown {
  if (!MAY_LOSE_DIGITS.test(text)) return JSON.parse(text) as unknown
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
