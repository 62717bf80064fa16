/**
 * Checks arguments before anything is sent, because JavaScript programs have no types. The messages are the same as in
 * KafkaJS, because tests of programs compare them.
 */
import { KafkaJSNonRetriableError } from '../errors.ts'

type Entry = Readonly<Record<string, unknown>>
type EnumValues = Readonly<Record<string, number>>

export function checkArray(what: string, items: unknown): void {
  if (!Array.isArray(items)) throw invalidArgument(`Invalid ${what} array ${String(items)}`)
}

export function checkNotEmpty(what: string, items: readonly unknown[]): void {
  checkArray(what, items)
  if (items.length === 0) throw invalidArgument(`Empty ${what} array`)
}

/** Checks that `topics` is an array, that each item has a name, and that no name occurs twice. */
export function checkTopics(topics: readonly { readonly topic: string }[], what = 'topics'): void {
  checkArray(what, topics)
  const names = topics.map(({ topic }) => topic)
  if (names.some((name) => typeof name !== 'string')) {
    throw invalidArgument(`Invalid ${what} array, the topic names have to be a valid string`)
  }
  if (new Set(names).size < names.length) {
    throw invalidArgument(`Invalid ${what} array, it cannot have multiple entries for the same topic`)
  }
}

export function checkName(what: 'topic' | 'groupId', name: string): void {
  if (typeof name !== 'string' || name === '') throw invalidArgument(`Invalid ${what} ${name}`)
}

/** Checks that `entry[field]` is one of the numbers of an enum. `suffix` is added to the message. */
export function checkEnum(what: string, entry: object, field: string, numbers: EnumValues, suffix = ''): void {
  const value = (entry as Entry)[field]
  if (!Object.values(numbers).includes(value as number)) {
    throw invalidArgument(`Invalid ${what} ${String(value)}${suffix}`)
  }
}

export function checkConfigEntries(topic: string, entries: unknown): void {
  if (entries === undefined || entries === null) return
  const problem = `Invalid configEntries for topic "${topic}"`
  if (!Array.isArray(entries)) throw invalidArgument(`${problem}, must be an array`)
  for (const [index, entry] of (entries as (Entry | null)[]).entries()) {
    if (typeof entry !== 'object' || entry === null) {
      throw invalidArgument(`${problem}. Entry ${index} must be an object`)
    }
    const wrong = ['name', 'value'].find((property) => typeof entry[property] !== 'string')
    if (wrong !== undefined) throw invalidArgument(`${problem}. Entry ${index} must have a valid "${wrong}" property`)
  }
}

export function isIndex(value: unknown): boolean {
  return typeof value === 'number' && value >= 0
}

export function invalidArgument(message: string): KafkaJSNonRetriableError {
  return new KafkaJSNonRetriableError(message)
}
