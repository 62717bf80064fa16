/** The cluster remembers which dead letters were redriven, so that a colleague does not send them again. */

import { randomUUID } from 'node:crypto'
import { jsonObject } from '@ottla/http'
import * as v from 'valibot'
import type { Range } from '../failures/read.ts'
import { integer, integers, optionalString } from '../http/fields.ts'
import { ApiError, type Call } from '../http/route.ts'
import type { Redrive, Redrives } from '../team-types.ts'
import { checkReader, EntryStore } from './entry-store.ts'

/** For each topic. */
const KEPT = 100
const MAX_WHAT = 500
/** For all names of the reasons of a sending together. */
const MAX_REASON_CHARACTERS = 8000
const STATES = ['started', 'stopped', 'done'] as const

interface Stored extends Omit<Redrive, 'id' | 'isStillHere'> {
  /** A topic that is deleted and created again has another id. */
  readonly topicId: string
  /** For each partition, the offset after the records of the sending. */
  readonly ends: readonly number[]
}

const StoredEntry = jsonObject({
  time: integer,
  user: optionalString,
  state: v.picklist(STATES),
  sent: integer,
  what: v.string(),
  reasons: v.nullish(v.array(v.string()), null),
  topicId: v.string(),
  ends: integers,
})

export async function sendingsOf(call: Call, topic: string): Promise<Redrives> {
  const topicId = await checkReader(call, topic)
  let stored: [string, Stored][]
  try {
    stored = newestOf(await storeOf(call, topic).read(), topicId)
  } catch (error) {
    return { redrives: [], problem: (error as Error).message }
  }
  const starts = stored.length === 0 ? [] : await call.kafka.admin().offsets.list(topic, 'start')
  const redrives = stored.map(([id, { time, user, state, sent, what, reasons, ends }]) => {
    const isStillHere = starts.some(({ partition, offset }) => offset < (ends[partition] ?? 0))
    return { id, time, user, state, sent, what, reasons, isStillHere }
  })
  return { redrives, problem: null }
}

/**
 * Leaves out the records that the topic had when an earlier sending began. That sending must be complete, and must
 * include `reason`.
 */
export async function rangesAfter(
  call: Call,
  topic: string,
  ranges: readonly Range[],
  id: string,
  reason: string,
): Promise<Range[]> {
  const topicId = await checkReader(call, topic)
  const earlier = (await storeOf(call, topic).read()).get(id)
  if (earlier?.topicId !== topicId || earlier.state !== 'done' || earlier.reasons?.includes(reason) !== true) {
    throw new ApiError(
      400,
      'INVALID_REQUEST',
      '`after` must be the id of a complete sending that includes the reason in `only`',
    )
  }
  return ranges.map((range) => ({ ...range, from: Math.max(range.from, earlier.ends[range.partition] ?? 0) }))
}

/**
 * The entry of one sending. Its methods do not throw, because records must also go back if the entry cannot be stored.
 */
export class SendingNote {
  /** Why the entry is not stored. */
  problem: string | null = null
  readonly #call: Call
  readonly #topic: string
  readonly #id = randomUUID()
  #started: Stored | null = null

  constructor(call: Call, topic: string) {
    this.#call = call
    this.#topic = topic
  }

  /** Call this before the first record is sent. Then the entry also exists after a crash. */
  async begin(what: string, reasons: readonly string[] | null, ranges: readonly Range[]): Promise<void> {
    const { clock, user } = this.#call
    await this.#attempt(async () => {
      const topicId = await checkReader(this.#call, this.#topic)
      const ends = ranges.toSorted((a, b) => a.partition - b.partition).map(({ to }) => to)
      const choice = { what: what.slice(0, MAX_WHAT), reasons: limited(reasons) }
      this.#started = { time: clock.now(), user, state: 'started', sent: 0, ...choice, topicId, ends }
      await storeOf(this.#call, this.#topic).write([[this.#id, this.#started]])
    })
  }

  async end(state: 'stopped' | 'done', sent: number, reasons: readonly string[]): Promise<void> {
    const started = this.#started
    if (started === null) return
    // The user may have left already.
    const store = storeOf({ ...this.#call, signal: new AbortController().signal }, this.#topic)
    const entry = sent === 0 ? null : { ...started, state, sent, reasons: limited(reasons) }
    await this.#attempt(() => store.write([[this.#id, entry]]))
    // If this fails, the next sending deletes the old entries.
    if (this.problem === null) await deleteOld(store, started.topicId).catch(() => {})
  }

  async #attempt(write: () => Promise<void>): Promise<void> {
    try {
      await write()
      this.problem = null
    } catch (error) {
      this.problem = (error as Error).message
    }
  }
}

async function deleteOld(store: EntryStore<Stored>, topicId: string): Promise<void> {
  const all = await store.read()
  for (const [id] of newestOf(all, topicId)) all.delete(id)
  if (all.size > 0) await store.write(Array.from(all.keys(), (id) => [id, null]))
}

function newestOf(all: ReadonlyMap<string, Stored>, topicId: string): [string, Stored][] {
  return [...all]
    .filter(([, one]) => one.topicId === topicId)
    .sort(([, a], [, b]) => b.time - a.time)
    .slice(0, KEPT)
}

function limited(reasons: readonly string[] | null): readonly string[] | null {
  return reasons === null || reasons.join().length > MAX_REASON_CHARACTERS ? null : reasons
}

function storeOf(call: Call, topic: string): EntryStore<Stored> {
  return new EntryStore(call, 'sent-back', topic, StoredEntry)
}
