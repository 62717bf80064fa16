/** JSON whose numbers keep their text, so that no comparison depends on the number handling under test. */

export class JsonNumber {
  readonly text: string

  constructor(text: string) {
    this.text = text
  }

  toJSON(): object {
    return (JSON as unknown as { rawJSON(text: string): object }).rawJSON(this.text)
  }
}

export type Json = null | boolean | string | JsonNumber | Json[] | JsonObject
export interface JsonObject {
  readonly [name: string]: Json
}

export function parseExact(text: string): unknown {
  return JSON.parse(text, (_name, value: unknown, context?: { readonly source: string }) =>
    typeof value === 'number' ? new JsonNumber(context!.source) : value,
  )
}

/** A string without quotes, and anything else as JSON. */
export const textOf = (value: unknown): string => (typeof value === 'string' ? value : JSON.stringify(value))

export const numberOf = (value: Json | number): number => Number(textOf(value))

export function isObject(value: unknown): value is JsonObject {
  return value !== null && typeof value === 'object' && !(value instanceof JsonNumber) && !Array.isArray(value)
}

export function mapValues<T>(object: JsonObject, change: (value: Json) => T): Record<string, T> {
  return Object.fromEntries(Object.entries(object).map(([name, value]) => [name, change(value)]))
}
