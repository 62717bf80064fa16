/**
 * Over a backlog, a table can get ahead of the stream that joins it. The values that it replaces meanwhile are kept in
 * memory, so that each record still joins the value that it would have joined live.
 */
import type { Logger } from '@ottla/base'
import type { Stored } from '../state/store.ts'

const MAX_BYTES = 64 * 1024 * 1024
const ENTRY_OVERHEAD_BYTES = 150

/** A value that was current from `timestamp` until `replacedAt`. The bytes are `latin1`, which pins no buffer. */
interface Version {
  readonly value: string
  readonly timestamp: number
  readonly replacedAt: number
}

interface Generation {
  /** By store and key, in time order. */
  readonly versions: Map<string, Version[]>
  bytes: number
  isIncomplete: boolean
}

/** The history of one partition of a store. */
export interface StoreHistory {
  add(id: string, old: Stored, replacedAt: number): void
  /** Returns the replaced value that was current at a time, if it is known. */
  find(id: string, time: number): Stored | undefined
}

/** The histories of all stores of a thread, which share one size limit. */
export class TableHistory {
  readonly #logger: Logger
  #hasWarned = false
  #sealed = emptyGeneration()
  #current = emptyGeneration()

  constructor(logger: Logger) {
    this.#logger = logger
  }

  get isEmpty(): boolean {
    return this.#current.bytes === 0 && !this.#current.isIncomplete
  }

  of(store: string, partition: number): StoreHistory {
    const prefix = `${store}/${partition}/`
    return {
      add: (id, old, replacedAt) => this.#add(prefix + id, old, replacedAt),
      find: (id, time) => this.#find(prefix + id, time),
    }
  }

  /** Discards the present values once `untilUnused` resolves. Calls must not overlap. */
  async expire(untilUnused: () => Promise<void>): Promise<void> {
    this.#sealed = this.#current
    this.#current = emptyGeneration()
    await untilUnused()
    this.#sealed = emptyGeneration()
  }

  #add(key: string, { value, timestamp }: Stored, replacedAt: number): void {
    const current = this.#current
    const versions = current.versions.get(key) ?? []
    if (replacedAt <= timestamp || timestamp < (versions.at(-1)?.replacedAt ?? -Infinity)) return
    const bytes = key.length + value.length + ENTRY_OVERHEAD_BYTES
    if (this.#sealed.bytes + current.bytes + bytes > MAX_BYTES) {
      current.isIncomplete = true
      return
    }
    current.bytes += bytes
    versions.push({ value: value.toString('latin1'), timestamp, replacedAt })
    current.versions.set(key, versions)
  }

  #find(key: string, time: number): Stored | undefined {
    const found = versionAt(this.#current.versions.get(key), time) ?? versionAt(this.#sealed.versions.get(key), time)
    if (found !== undefined) return { value: Buffer.from(found.value, 'latin1'), timestamp: found.timestamp }
    if (!this.#hasWarned && (this.#sealed.isIncomplete || this.#current.isIncomplete)) {
      this.#hasWarned = true
      const message =
        'a table is too far ahead of the stream that joins it, so records may join newer values than they did live. ' +
        'Set `historyRetentionMs` on the table to keep its versions'
      this.#logger.log('warn', message)
    }
    return undefined
  }
}

function emptyGeneration(): Generation {
  return { versions: new Map(), bytes: 0, isIncomplete: false }
}

function versionAt(versions: readonly Version[] | undefined, time: number): Version | undefined {
  if (versions === undefined) return undefined
  let low = 0
  for (let high = versions.length; low < high; ) {
    const middle = (low + high) >>> 1
    if (versions[middle]!.replacedAt <= time) low = middle + 1
    else high = middle
  }
  const version = versions[low]
  return version !== undefined && version.timestamp <= time ? version : undefined
}
