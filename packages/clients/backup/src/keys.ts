/**
 * The topics with encryption keys. A key that was destroyed must not live on in a backup, so a backup has only their
 * newest state, in one object.
 *
 * A writer lists the objects, then reads the cluster, and then takes the next number if it is free. So a higher number
 * never has an older state, also with several writers.
 */
import type { ObjectStore } from '@ottla/base'
import type { Kafka, TopicPartition } from '@ottla/client'
import { AbortedBatches, BatchBuilder, batchNextOffset, isControlBatch } from '@ottla/protocol'
import { Archive, hasCode, sealed } from './archive.ts'
import { BackupError, padded, type TopicSettings } from './format.ts'
import { keysSchema } from './schemas.ts'
import { fetchFrom, offsetsOf, sourceTopics } from './source.ts'
import { recordsOf } from './transactions.ts'
import { nameOf } from './work.ts'

const TRIES = 10
const keyOf = (number: number): string => `keys/${padded(number)}`

export const isKeyTopic = (name: string): boolean => /^(_dek_registry_keys|_ottla_person_keys)/.test(name)

export interface KeyTopic extends TopicSettings {
  readonly partitions: readonly { readonly end: number; readonly batches: Buffer }[]
}

/**
 * Replaces the topics with encryption keys in a backup by their state in the cluster, and deletes the older state.
 * Resolves to their names. The cluster must be the source of the backup, or must have been restored from it. Rejects
 * with a BackupError, an ObjectStoreError or a KafkaError. Then the older state may still exist.
 */
export async function refreshKeyTopics(kafka: Kafka, store: ObjectStore): Promise<string[]> {
  const archive = new Archive(store, kafka.engine.world.clock)
  const number = await archive.lastNumber()
  // A first run that has crashed may have left keys.
  if (number === 0 && (await archive.numbers('keys')).length === 0) await archive.runs()
  const last = number === 0 ? null : await archive.run(number)
  const clusterId = last?.clusterId ?? (await readKeys(archive, 0)).clusterId
  if ((await kafka.admin().cluster.describe()).clusterId !== clusterId) {
    const { marks } = await kafka.admin().mirrors.stored()
    const restored = [...marks.values()].filter((mark) => mark.isRestore && mark.sourceClusterId === clusterId)
    if (restored.length === 0 || restored.some(({ writableTopicId }) => writableTopicId === undefined)) {
      throw new BackupError(`${archive.url} is a backup of the cluster ${clusterId}. Connect to that cluster`)
    }
  }
  return (await writeKeys(kafka, archive, clusterId, last?.keys ?? 0)).topics.map(({ name }) => name)
}

/** The number of the new object is above `floor`. */
export async function writeKeys(
  kafka: Kafka,
  archive: Archive,
  clusterId: string,
  floor: number,
): Promise<{ number: number; topics: KeyTopic[] }> {
  for (let tries = 0; tries < TRIES; tries++) {
    const listed = await archive.numbers('keys')
    const before = listed.length === 0 ? [] : (await readKeys(archive, 0)).topics
    const topics = await keyTopicsOf(kafka)
    for (const old of before) checkKept(archive, old, topics)
    const number = Math.max(floor, ...listed) + 1
    const described = topics.map((topic) => ({
      ...topic,
      partitions: topic.partitions.map(({ end, batches }) => ({ end, size: batches.length })),
    }))
    const rest = topics.flatMap(({ partitions }) => partitions.map(({ batches }) => batches))
    if (!(await archive.putIfAbsent(keyOf(number), sealed({ clusterId, topics: described }, rest)))) continue
    for (const old of (await archive.numbers('keys')).slice(0, -1)) await archive.delete(keyOf(old))
    return { number, topics }
  }
  throw new BackupError(`other programs keep writing to ${archive.url}/keys. Try again`)
}

/** A topic that was deleted by mistake must not take the last copy of its keys with it. */
function checkKept(archive: Archive, { name, partitions }: KeyTopic, topics: readonly KeyTopic[]): void {
  const now = topics.find((topic) => topic.name === name)
  if (partitions.every(({ end }, index) => end <= (now?.partitions[index]?.end ?? 0))) return
  throw new BackupError(
    `the backup has encryption keys in topic ${name}, which the cluster has lost or hides from this user. Restore them. If they are meant to be gone, delete ${archive.url}/keys/`,
  )
}

/** Reads the newest object. Its number must be at least `floor`. */
export async function readKeys(archive: Archive, floor: number): Promise<{ clusterId: string; topics: KeyTopic[] }> {
  for (let tries = 1; ; tries++) {
    const key = keyOf(Math.max(floor, ...(await archive.numbers('keys'))))
    try {
      const { value, rest } = await archive.read(key, keysSchema)
      let at = 0
      const take = (size: number): Buffer => archive.batches(key, rest.subarray(at, (at += size)))
      const topics = value.topics.map((topic) => ({
        ...topic,
        partitions: topic.partitions.map(({ end, size }) => ({ end, batches: take(size) })),
      }))
      if (at !== rest.length) throw archive.damaged(key, 'its size is wrong')
      return { clusterId: value.clusterId, topics }
    } catch (error) {
      // A writer may have replaced it since the list.
      if (tries === TRIES || !hasCode((error as Error).cause ?? {}, 'missing')) throw error
    }
  }
}

async function keyTopicsOf(kafka: Kafka): Promise<KeyTopic[]> {
  const topics: KeyTopic[] = []
  for (const topic of await sourceTopics(kafka, isKeyTopic)) {
    const starts = await offsetsOf(kafka, topic.partitions, 'start')
    const ends = await offsetsOf(kafka, topic.partitions, 'end')
    const partitions = []
    for (const at of topic.partitions) {
      partitions.push(await compacted(kafka, at, starts.get(nameOf(at))!, ends.get(nameOf(at))!))
    }
    topics.push({ ...topic, partitions })
  }
  return topics
}

/** The last committed record of each key, each in its own batch. Tombstones stay. */
async function compacted(kafka: Kafka, at: TopicPartition, start: number, end: number) {
  const latest = new Map<string | number, Buffer>()
  let offset = start
  while (offset < end) {
    const { batches, aborted } = await fetchFrom(kafka, at, { offset, end, mayHaveHoles: true, isCommitted: true })
    const filter = new AbortedBatches(aborted)
    offset = batches.length === 0 ? end : batchNextOffset(batches.at(-1)!, 0)
    for (const batch of batches) {
      if (filter.isAborted(batch, 0) || isControlBatch(batch, 0)) continue
      for (const record of recordsOf(batch).filter((one) => one.offset >= start)) {
        const builder = new BatchBuilder({ baseOffset: record.offset, initialCapacity: 256 })
        builder.append(record.timestampExact, record.key, record.value, record.headers)
        const key = record.key?.toString('latin1') ?? record.offset
        latest.delete(key)
        latest.set(key, builder.build())
      }
    }
  }
  return { end: offset, batches: Buffer.concat([...latest.values()]) }
}
