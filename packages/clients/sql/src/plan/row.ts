import type { Value } from '../language/syntax.ts'

export interface Window {
  readonly start: number
  readonly end: number
}

/** A record of a topic, as a query sees it. */
export interface Row {
  /** The bytes of the key, each as one character. */
  readonly id: string | null
  /** The values of the key columns. For an undeclared topic: the key as a string, or as bytes if it is none. */
  readonly key: readonly Value[]
  /** The other columns. For an undeclared topic: JSON, a string or bytes. null if the record has no value. */
  readonly value: Value
  /** In ms since 1970. */
  readonly time: number
  readonly partition: number
  readonly offset: number
  readonly window?: Window
  /** The last value of each header, and the bytes of the value. A row has them only if the query names them. */
  readonly headers?: JsonObject
  readonly size?: number
}

/** The rows that belong together: one for each source of the query. */
export type Rows = readonly (Row | null)[]

export type JsonObject = { readonly [name: string]: Value }

export function isObject(value: Value | undefined): value is JsonObject {
  return typeof value === 'object' && value !== null && Object.getPrototypeOf(value) === Object.prototype
}

/** A row of the result, or the news that a row is gone. */
export interface Result {
  /** All columns, also those of the key. null deletes the key. */
  readonly row: JsonObject | null
  /** The values of `order by`. */
  readonly order: readonly Value[]
  /** The values of the key. */
  readonly key: readonly Value[]
  /** The bytes of the source's key, if the result keeps them. */
  readonly id?: string | null
  readonly window?: Window
}
