/**
 * Converts the objects of earlier formats as they are read. The store keeps them unchanged, because it may be
 * write-once, and a backup can mix formats.
 *
 * | Format | Differs from its successor |
 * | --- | --- |
 * | 2 | a run does not list its problems, and may have missed a tombstone that expired between two runs |
 * | 1 | `keys/N` holds the batches of the key topics, without their history |
 */
import type { Run } from './format.ts'
import { emptyKeyring, liveRecords, settingsOf, toKeyRecords } from './keys/keyring.ts'
import { recordsOf } from './transactions.ts'
import { batchesOf } from './work.ts'

/** The first line of an object's body as JSON, and the bytes after it. */
export interface StoredObject {
  readonly value: unknown
  readonly rest: Buffer
}

/** The checksum of `object` must be verified. The result still needs the validation of the current format. */
export function migrateObject(key: string, version: number, object: StoredObject): StoredObject {
  const [folder, name] = key.split('/')
  // A checkpoint of format 3 can be the copy of an older run.
  const isOldRun = (folder === 'runs' || folder === 'checkpoints') && !Object.hasOwn(object.value as object, 'problems')
  if (isOldRun) return { ...object, value: migrateRun(object.value as Run) }
  return folder === 'keys' && version === 1 ? migrateKeys(Number(name), object) : object
}

function migrateRun(run: Omit<Run, 'problems'>): Run {
  const topics = run.topics.map((topic) => ({
    ...topic,
    partitions: topic.partitions.map((partition) => ({ ...partition, mayLackTombstones: true })),
  }))
  return { ...run, topics, problems: [] }
}

interface KeyTopics {
  readonly clusterId: string
  /** `size` bytes of batches follow for each partition. */
  readonly topics: readonly (Omit<Run['topics'][number], 'partitions'> & {
    readonly partitions: readonly { readonly end: number; readonly size: number }[]
  })[]
}

/** Without a history, the keys apply to all runs so far. */
function migrateKeys(generation: number, { value, rest }: StoredObject): StoredObject {
  const { clusterId, topics: stored } = value as KeyTopics
  let position = 0
  const topics = stored.map((topic) => ({
    ...topic,
    partitions: topic.partitions.map(({ end, size }) => {
      const batches = [...batchesOf(rest.subarray(position, position + size))]
      position += size
      return { start: 0, end, records: toKeyRecords(batches.flatMap((batch) => recordsOf(batch))) }
    }),
  }))
  const { hiddenTopics, erased } = emptyKeyring(clusterId)
  const lines = liveRecords(topics).map(
    (record) => `${JSON.stringify({ ...record, state: 'current', spans: [{ first: 1, last: generation }] })}\n`,
  )
  return {
    value: { clusterId, topics: topics.map(settingsOf), hiddenTopics, erased },
    rest: Buffer.from(lines.join('')),
  }
}
