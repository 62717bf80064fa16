/**
 * Orders the updates of a table's key that lie in several partitions, as they do after partitions were added. Offsets
 * order them within a partition. Across partitions, the key belongs to the one that holds its newest record, which does
 * not depend on the order in which the partitions are read.
 */
import { type Serde, string } from '@ottla/client'
import { type KStream, keyValueStore, type Processor, type ProcessorStore } from '@ottla/streams'
import type { ProblemListener } from '../errors.ts'
import { typedJson } from '../functions/json.ts'
import type { RecordOrigin, Row } from './row.ts'

/** How long a deletion overrides older rows of other partitions. This is the default of `delete.retention.ms`. */
const DELETE_RETENTION_MS = 86_400_000
/** More than one, so that the queue shrinks after a burst of deletions. */
const EXPIRATIONS_PER_DELETION = 2

export function originOf({ partition, time, recordTime = time }: Row): RecordOrigin {
  return [recordTime, partition]
}

/** The higher partition wins a tie, because it was added later. */
export function isNewer([time, partition]: RecordOrigin, [otherTime, otherPartition]: RecordOrigin): boolean {
  return time > otherTime || (time === otherTime && partition > otherPartition)
}

export interface Update {
  /** null if the record has no primary key, and therefore replaces nothing. */
  readonly origin: RecordOrigin | null
  readonly isDeletion: boolean
}

/** Removes the updates that another partition has superseded. `updates` must be partitioned by primary key. */
export function withoutSuperseded<V>(
  updates: KStream<string, V>,
  describe: (value: V) => Update,
  name: string,
  onProblem: ProblemListener,
): KStream<string, V> {
  const store = keyValueStore(`${name}-owners`, { key: string(), value: typedJson })
  const filter: Processor<string, V, string, V> = (context) => {
    const owners = new KeyOwners(context.getStateStore(store), () => context.currentSystemTimeMs())
    return ({ key, value }) => {
      const { origin, isDeletion } = describe(value)
      if (key === null || origin === null || owners.accept(key, origin, isDeletion)) {
        return context.forward({ key, value })
      }
      onProblem('a table key occurs in several partitions; using the row with the newest timestamp')
    }
  }
  return updates.processValues(filter, { name: `${name}-owners`, stores: [store], value: typedJson as Serde<V> })
}

/** `deletion` is the key's position in the expiration queue, if its row is deleted. */
type Owner = readonly [newest: RecordOrigin, deletion: number | null]
type QueueBounds = readonly [head: number, tail: number]
type QueuedDeletion = readonly [key: string, expiresAt: number]

/** The partition that owns each key. Deleted keys expire through a queue in the same store, which avoids scans. */
export class KeyOwners {
  readonly #store: ProcessorStore<string, unknown>
  readonly #now: () => number

  constructor(store: ProcessorStore<string, unknown>, now: () => number) {
    this.#store = store
    this.#now = now
  }

  /** Records an update, or returns false if another partition has a newer record of the key. */
  accept(key: string, origin: RecordOrigin, isDeletion: boolean): boolean {
    const [known] = this.#ownerOf(key) ?? [origin]
    const newest = isNewer(origin, known) ? origin : known
    if (newest[1] !== origin[1]) return false
    this.#store.put(`k${key}`, [newest, isDeletion ? this.#enqueueDeletion(key) : null] satisfies Owner)
    return true
  }

  #ownerOf(key: string): Owner | null {
    return this.#store.get(`k${key}`) as Owner | null
  }

  #enqueueDeletion(key: string): number {
    let [head, tail] = (this.#store.get('queue') as QueueBounds | null) ?? [0, 0]
    const limit = Math.min(tail, head + EXPIRATIONS_PER_DELETION)
    while (head < limit && this.#expire(head)) head++
    this.#store.put(`d${tail}`, [key, this.#now() + DELETE_RETENTION_MS] satisfies QueuedDeletion)
    this.#store.put('queue', [head, tail + 1] satisfies QueueBounds)
    return tail
  }

  #expire(position: number): boolean {
    const [key, expiresAt] = this.#store.get(`d${position}`) as QueuedDeletion
    if (expiresAt > this.#now()) return false
    this.#store.delete(`d${position}`)
    if (this.#ownerOf(key)?.[1] === position) this.#store.delete(`k${key}`)
    return true
  }
}
