/** Serves a large request as a series of small ones, so that its handler need not yield itself. */
import type { Steps } from '@ottla/base'
import { pushAll } from '@ottla/base/arrays'
import { ErrorCode } from '@ottla/protocol'

const ELEMENTS_PER_PART = 1000

type ListField<M> = { [K in keyof M]: NonNullable<M[K]> extends readonly unknown[] ? K : never }[keyof M] & string

/** A list in a request whose entries can be served separately, and the list of their results in the response. */
export type DivisibleList<Q, S> = {
  [K in ListField<Q>]: {
    readonly request: K
    readonly response: ListField<S>
    /** Set this if the handler returns only one result for a repeated entry. */
    readonly distinctBy?: (entry: NonNullable<Q[K]> extends readonly (infer E)[] ? E : never) => string
  }
}[ListField<Q>]

type Message = Readonly<Record<string, unknown>>
export type AnyDivisibleList = DivisibleList<Record<string, unknown[]>, Record<string, unknown[]>>

/**
 * Calls `handle` for one part at a time, and joins the responses. An entry is never divided, so each topic or group
 * keeps a single result. A top-level error or a missing response ends the request.
 */
export async function handleInParts(
  request: object,
  lists: readonly AnyDivisibleList[],
  handle: (part: object) => Promise<object | null>,
): Promise<object | null> {
  // Only one of the lists exists in a given version.
  const list = lists.find((candidate) => entriesOf(request, candidate.request).length > 0)
  if (list === undefined) return await handle(request)
  const results: unknown[] = []
  let response: object | null = null
  for (const entries of partsOf(entriesOf(request, list.request), list)) {
    response = await handle({ ...request, [list.request]: entries })
    if (response === null || ('errorCode' in response && response.errorCode !== ErrorCode.NONE)) return response
    pushAll(results, entriesOf(response, list.response))
  }
  return { ...response, [list.response]: results }
}

/** True if a single entry, which cannot be divided, has more than `maxElements`. */
export function* hasOversizedEntry(
  request: object,
  lists: readonly AnyDivisibleList[],
  maxElements: number,
): Steps<boolean> {
  let elements = 0
  for (const list of lists) {
    for (const entry of entriesOf(request, list.request)) {
      const weight = weightOf(entry, maxElements + 1)
      if (weight > maxElements) return true
      elements += weight
      if (elements < ELEMENTS_PER_PART) continue
      elements = 0
      yield
    }
  }
  return false
}

function entriesOf(message: object, field: string): readonly unknown[] {
  return ((message as Message)[field] ?? []) as readonly unknown[]
}

/** Yields no empty part, because some APIs take an empty list to mean everything. */
function* partsOf(entries: readonly unknown[], { distinctBy }: AnyDivisibleList): Generator<unknown[]> {
  const seen = new Set<string>()
  let part: unknown[] = []
  let elements = 0
  for (const entry of entries) {
    if (distinctBy !== undefined) {
      const key = distinctBy(entry)
      if (seen.has(key)) continue
      seen.add(key)
    }
    if (elements >= ELEMENTS_PER_PART) {
      yield part
      part = []
      elements = 0
    }
    part.push(entry)
    elements += weightOf(entry, ELEMENTS_PER_PART)
  }
  yield part
}

/** Counts the entry and the elements of its nested lists, but stops at `limit`. */
function weightOf(entry: unknown, limit: number): number {
  let weight = 1
  if (typeof entry !== 'object' || entry === null) return weight
  for (const value of Object.values(entry)) {
    if (!Array.isArray(value)) continue
    for (let index = 0; index < value.length && weight < limit; index++) weight += weightOf(value[index], limit)
  }
  return weight
}
