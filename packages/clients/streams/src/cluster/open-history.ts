import { maxOf } from '@ottla/base/arrays'
import { type ConsumerRecord, readRanges } from '@ottla/client'
import { StreamsError } from '../errors.ts'
import type { Predecessors, TableHistory } from '../runtime/table-history.ts'
import type { Task } from '../runtime/task.ts'
import { changelogTopic } from '../runtime/topic-names.ts'
import { KeyValueStore } from '../state/key-value-store.ts'
import { VersionedStore } from '../state/versioned-store.ts'
import type { RestoreOptions } from './restore.ts'

interface RestoredTask {
  readonly id: string
  readonly task: Task
  /** By changelog, the offset up to which it was restored. */
  readonly ends: ReadonlyMap<string, { readonly offset: number }>
}

/** Gives those stores of a task that are among the `joined` ones their history. */
export function openHistory(
  history: TableHistory,
  joined: ReadonlySet<string>,
  { id, task, ends }: RestoredTask,
  { kafka, applicationId, topology, signal }: RestoreOptions & { readonly signal: AbortSignal },
): void {
  const { partition } = task
  const stores = [...task.stores].flatMap(([name, store]) => {
    if (!joined.has(name) || !(store instanceof KeyValueStore) || store instanceof VersionedStore) return []
    const topic = changelogTopic(applicationId, topology, name)
    return { name, store, topic, to: ends.get(topic)!.offset }
  })
  if (stores.length === 0) return
  const read: Predecessors['read'] = async (each) => {
    for (const { name, topic, to } of stores) {
      const apply = async (records: readonly ConsumerRecord[]): Promise<null> => {
        for (const record of records) each(name, record)
        return null
      }
      try {
        const [start] = await kafka.admin().offsets.list({ topic, partition }, 'start', { signal })
        const range = { topic, partition, from: start!.offset, to }
        await readRanges(kafka, [range], apply, { isolationLevel: 'read_committed', signal })
        signal.throwIfAborted()
      } catch (cause) {
        throw new StreamsError('RESTORE_FAILED', `cannot read the earlier values in changelog "${topic}"`, { cause })
      }
    }
  }
  const deletedAt = maxOf(stores.map(({ store }) => store.restoredDeletionTime))
  const opened = history.open(id, task.offsetMetadata, stores.some(({ to }) => to > 0) ? { deletedAt, read } : null)
  for (const { name, store } of stores) store.keepHistory(opened.of(name))
}
