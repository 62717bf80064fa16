import type { Value } from '../language/syntax.ts'

/** A record of a topic, as a query sees it. */
export interface Row {
  /** The bytes of the key, each as one character. */
  readonly id: string | null
  /** The key as a string, or as bytes if it is none. */
  readonly key: Value
  /** JSON, or otherwise a string or bytes. null if the record has no value. */
  readonly value: Value
  /** In ms since 1970. */
  readonly time: number
  readonly partition: number
  readonly offset: number
}

/** The rows that belong together: one for each source of the query. */
export type Rows = readonly (Row | null)[]

export type JsonObject = { readonly [name: string]: Value }

export function isObject(value: Value | undefined): value is JsonObject {
  return typeof value === 'object' && value !== null && Object.getPrototypeOf(value) === Object.prototype
}

/** A row of the result. */
export interface Result {
  readonly row: JsonObject
  /** The values of `order by`. */
  readonly order: readonly Value[]
}
