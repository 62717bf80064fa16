/**
 * Deletes the rows of a table that a rebuild has not written again. The application does that itself, so that it does
 * not depend on the command that began the rebuild. A tombstone must not follow a newer result for its key, so all
 * instances pause meanwhile. Waiting for the rebuild to catch up only keeps rows from vanishing for a while.
 */
import { chunksOf } from '@ottla/base/arrays'
import { type ConsumerRecord, type Kafka, readRanges } from '@ottla/client'
import { ManifestStore, manifestTopic, type StaleRows, type TopicOffsets, unlessUnreadable } from './manifest.ts'
import { untilCaughtUp } from './rebuild-progress.ts'

const TOMBSTONES_PER_SEND = 10_000
/** Has the form of an instance's transactional id, so that the same ACLs protect it. */
const TRANSACTIONAL_ID_SUFFIX = '-stale-rows-of-rebuilds-0'

type Tombstone = Pick<ConsumerRecord, 'partition' | 'timestamp' | 'headers'> & { key: Buffer; value: null }

/** Waits for the rebuild to catch up, and then asks the instances to pause if there is anything to delete. */
export async function scheduleStaleRows(kafka: Kafka, staleRows: StaleRows, signal: AbortSignal): Promise<void> {
  for (const id of staleRows.after) {
    const entries = await unlessUnreadable(new ManifestStore(kafka, id).read())
    if (entries?.manifest != null) await untilCaughtUp(kafka, { id, offsets: [] }, () => {}, signal)
  }
  const { done } = await tombstonesOf(kafka, staleRows.ends, signal).next()
  signal.throwIfAborted()
  const store = new ManifestStore(kafka, staleRows.after.at(-1)!)
  await store.write('staleRows', done === true ? null : { ...staleRows, isDue: true })
}

/**
 * Call it while the group is empty. Several instances may do so at once, and resume when the first has finished. Their
 * common transactional id fences the others, which then reject with a KafkaError.
 */
export async function deleteStaleRows(kafka: Kafka, applicationId: string, staleRows: StaleRows): Promise<void> {
  const store = new ManifestStore(kafka, applicationId)
  await using producer = kafka.producer({ traced: 'none', transactionalId: applicationId + TRANSACTIONAL_ID_SUFFIX })
  const sendIfDue = (topic: string, records: readonly (Tombstone | typeof finish)[]): Promise<boolean> =>
    producer.transact(async (transaction) => {
      // Beginning the transaction has fenced the other instances, and waited for the markers of their last commit.
      const isDue = JSON.stringify((await store.read()).staleRows) === JSON.stringify(staleRows)
      if (isDue) await transaction.sendBatch(topic, records)
      return isDue
    })
  const finish = { key: Buffer.from('staleRows'), value: null, partition: 0 }
  for await (const [topic, tombstones] of tombstonesOf(kafka, staleRows.ends)) {
    if (!(await sendIfDue(topic, tombstones))) return
  }
  await sendIfDue(manifestTopic(applicationId), [finish])
}

/** Deletes the keys whose last record is below `ends`. Nobody may write to the topics meanwhile. */
export async function deleteRows(kafka: Kafka, ends: TopicOffsets): Promise<void> {
  await using producer = kafka.producer({ traced: 'none', allowAutoTopicCreation: false })
  for await (const [topic, tombstones] of tombstonesOf(kafka, ends)) await producer.sendBatch(topic, tombstones)
}

/** A tombstone has the timestamp of its record, so that a versioned table lets a recomputed value replace it. */
async function* tombstonesOf(
  kafka: Kafka,
  ends: TopicOffsets,
  signal?: AbortSignal,
): AsyncGenerator<[topic: string, Tombstone[]]> {
  for (const [topic, offsets] of Object.entries(ends)) {
    const ranges = await kafka.admin().offsets.ranges(topic)
    const stale = ranges.map(() => new Map<string, Pick<Tombstone, 'timestamp' | 'headers'>>())
    const collect = async (records: readonly ConsumerRecord[]): Promise<null> => {
      for (const { key, value, partition, offset, timestamp, headers } of records) {
        if (key === null) continue
        const id = key.toString('latin1')
        if (offset >= (offsets[partition] ?? 0)) {
          // After partitions were added, the new row can be in another one. Readers would apply a tombstone to it.
          for (const rows of stale) rows.delete(id)
        } else if (value === null) {
          stale[partition]!.delete(id)
        } else {
          stale[partition]!.set(id, { timestamp, headers })
        }
      }
      return null
    }
    const endOf = ({ partition, to }: (typeof ranges)[number]): number => Math.min(to, offsets[partition] ?? 0)
    const older = ranges.map((range) => ({ ...range, to: endOf(range) }))
    const newer = ranges.map((range) => ({ ...range, from: Math.max(range.from, endOf(range)) }))
    for (const part of [older, newer]) {
      await readRanges(kafka, part, collect, { isolationLevel: 'read_committed', ...(signal && { signal }) })
    }
    for (const [partition, rows] of stale.entries()) {
      for (const chunk of chunksOf([...rows], TOMBSTONES_PER_SEND)) {
        yield [topic, chunk.map(([id, rest]) => ({ key: Buffer.from(id, 'latin1'), value: null, partition, ...rest }))]
      }
    }
  }
}
