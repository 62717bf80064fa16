/** Catch-up reads for listeners that have fallen behind the shared buffer. */
import { type CpuQuota, Semaphore } from '@ottla/base'
import type { TopicPartition } from '@ottla/client'
import type { Caller } from '@ottla/service-kit'
import { type ReadOptions, readAt } from '../records/read.ts'
import { Entry } from './entry.ts'

const FETCH_BYTES = 512 * 1024
/** A snapshot deduplicates keys within chunks of this size. */
const SNAPSHOT_CHUNK_BYTES = 16 * 1024 * 1024
/** The memory limit for all chunks. The oldest is evicted, and its listener fetches it again. */
const MAX_BYTES = 128 * 1024 * 1024
const READS_PER_PRINCIPAL = 4

/** Records of one partition that a listener has read, but not sent yet. */
export interface Chunk {
  /** null after eviction. */
  entries: readonly Entry[] | null
  /** The offset after the chunk. */
  readonly next: number
  readonly gap: string | null
  readonly size: number
}

/** For the snapshot of a compacted topic. */
export interface SnapshotRange {
  readonly until: number
  /** False if the listener cannot have received the deleted keys. */
  readonly needsTombstones: boolean
}

export class Backlog {
  readonly #chunks = new Set<Chunk>()
  #size = 0
  /** All logins of a principal share one CPU quota. */
  readonly #semaphores = new WeakMap<CpuQuota, Semaphore>()

  /** Limits a principal's concurrent reads. `task` includes rendering, during which eviction cannot free the chunk. */
  runLimited<T>(caller: Caller, task: () => Promise<T>): Promise<T> {
    const semaphore = this.#semaphores.get(caller.cpu) ?? new Semaphore(READS_PER_PRINCIPAL)
    this.#semaphores.set(caller.cpu, semaphore)
    return semaphore.runExclusive(task)
  }

  /** Call it inside `runLimited`, and `drop` after use. */
  async read(
    caller: Caller,
    location: TopicPartition & { readonly offset: number },
    state: SnapshotRange | null,
    options: ReadOptions,
  ): Promise<Chunk> {
    return this.#retain(
      await (state === null ? readChunk(caller, location, options) : readSnapshot(caller, location, state, options)),
    )
  }

  drop(chunk: Chunk): void {
    if (this.#chunks.delete(chunk)) this.#size -= chunk.size
    chunk.entries = null
  }

  #retain(chunk: Chunk): Chunk {
    for (const oldest of this.#chunks) {
      if (this.#size + chunk.size <= MAX_BYTES) break
      this.drop(oldest)
    }
    this.#chunks.add(chunk)
    this.#size += chunk.size
    return chunk
  }
}

async function readChunk(
  caller: Caller,
  location: TopicPartition & { readonly offset: number },
  options: ReadOptions,
): Promise<Chunk> {
  const { records, next, gap } = await readAt(caller, location, location.offset, FETCH_BYTES, options)
  const entries = records.map((record) => new Entry(record))
  return { entries, next, gap, size: entries.reduce((sum, { size }) => sum + size, 0) }
}

/** Keeps the last record per key in offset order, so that a cursor can point into the snapshot. */
async function readSnapshot(
  caller: Caller,
  location: TopicPartition & { readonly offset: number },
  { until, needsTombstones }: SnapshotRange,
  options: ReadOptions,
): Promise<Chunk> {
  const latest = new Map<string | number, Entry>()
  let next = location.offset
  let size = 0
  while (next < until && size < SNAPSHOT_CHUNK_BYTES) {
    const chunk = await readChunk(caller, { ...location, offset: next }, options)
    if (chunk.gap !== null && next === location.offset) return chunk
    if (chunk.gap !== null || chunk.next === next) break
    for (const entry of chunk.entries!) {
      const { key, value, offset } = entry.record
      if (offset >= until) break
      const name = key?.toString('latin1') ?? offset
      latest.delete(name)
      if (value !== null || needsTombstones) latest.set(name, entry)
    }
    next = Math.min(chunk.next, until)
    size += chunk.size
  }
  return { entries: [...latest.values()], next, gap: null, size }
}
