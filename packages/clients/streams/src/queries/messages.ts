// The wire format of queries between an application's threads and processes.
import type { Entry } from '../state/store.ts'

/** Limits for the starts of windows, in ms since the epoch. Both are included. */
export interface WindowRange {
  /** Default: the oldest window that the store still has. */
  readonly fromMs?: number
  /** Default: the newest window. */
  readonly toMs?: number
}

/** A query for the first `limit` entries of a store partition. */
export interface StoreQuery extends Required<WindowRange> {
  readonly store: string
  readonly partition: number
  /** In base64url. null asks for all keys. */
  readonly key: string | null
  readonly limit: number
}

/** Keys and values are in base64. */
export type QueryResponse = readonly (Omit<Entry, 'key' | 'value'> & { readonly key: string; readonly value: string })[]

export function encodeEntries(entries: readonly Entry[]): QueryResponse {
  return entries.map((entry) => ({
    ...entry,
    key: entry.key.toString('base64'),
    value: entry.value.toString('base64'),
  }))
}

export function decodeEntries(response: QueryResponse): Entry[] {
  return response.map((entry) => ({
    ...entry,
    key: Buffer.from(entry.key, 'base64'),
    value: Buffer.from(entry.value, 'base64'),
  }))
}
