// The form in which the threads and processes of a program send each other keys and values.
import type { Stored } from '../state/store.ts'

export interface Entry extends Stored {
  readonly key: Buffer
}

/** Asks a partition of a store for one key (in base64url), or for its first entries. */
export type Question = { readonly store: string; readonly partition: number } & (
  | { readonly key: string }
  | { readonly limit: number }
)

export type SentAnswer = SentStored | null | SentEntry[]

type SentStored = readonly [value: string, timestamp: number]
type SentEntry = readonly [key: string, ...SentStored]

export function sendStored(stored: Stored | null): SentStored | null {
  return stored && [stored.value.toString('base64'), stored.timestamp]
}

export function readStored(answer: SentAnswer): Stored | null {
  const sent = answer as SentStored | null
  return sent && { value: Buffer.from(sent[0], 'base64'), timestamp: sent[1] }
}

export function sendEntries(entries: readonly Entry[]): SentEntry[] {
  return entries.map(({ key, value, timestamp }) => [key.toString('base64'), value.toString('base64'), timestamp])
}

export function readEntries(answer: SentAnswer): Entry[] {
  return (answer as SentEntry[]).map(([key, value, timestamp]) => ({
    key: Buffer.from(key, 'base64'),
    value: Buffer.from(value, 'base64'),
    timestamp,
  }))
}
