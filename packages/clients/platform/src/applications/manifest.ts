/**
 * What a Streams application or SQL query declares about itself, in a compacted topic of its own. The application
 * compares each new version with it, and tools read it to learn what a change would affect.
 */
import { topicPolicy } from '@ottla/base/system-topics'
import { type AdminCallOptions, type Kafka, KafkaError, partial } from '@ottla/client'
import * as v from 'valibot'
import { readOnlyReason } from '../store/read-only.ts'
import { TopicStore } from '../store/topic-store.ts'
import type { SwitchRecord } from '../switch-records.ts'
import type { BacklogCheckpoint } from '../table-backlog.ts'

export interface ManifestInput {
  readonly topic: string
  readonly topicId: string
  /** A `stream` counts each record. For a `table`, or a `global` one, only the last record of a key matters. */
  readonly roles: readonly ('stream' | 'table' | 'global')[]
  /** The partition count when the application first read it. If there are more now, keys have moved. */
  readonly partitions: number
  /** Where its partitions began when the state was empty. A rebuild needs all records from there on. */
  readonly startOffsets: readonly number[]
  /** The stores that its records reach. */
  readonly stores: readonly string[]
  /** The stores that go wrong if its keys move to other partitions. */
  readonly keyedStores: readonly string[]
  /** The other stores that may rely on the order of a key's records, which is lost when the key moves. */
  readonly orderedStores: readonly string[]
}

/** A store or a repartition topic. */
export interface ManifestPart {
  readonly type: 'store' | 'repartition'
  /** Its name in the topology that was recorded last. */
  readonly name: string
  /** A generated name changes when steps are added, so it does not identify the part. */
  readonly isGenerated: boolean
  /** The name from which its topic is derived. It never changes. */
  readonly storedName: string
  /** For example `key-value`, or `tumbling windows of 60000 ms`. */
  readonly kind: string
  readonly keyFormat: string
  readonly valueFormat: string
  /** The number of partitions over which its keys are spread. */
  readonly partitions: number
  /** The topics from which it receives records directly: inputs, patterns, or the names of repartition topics. */
  readonly sources: readonly string[]
  /** The inputs or patterns upstream of it. */
  readonly inputs: readonly string[]
  /** The outputs downstream of it. */
  readonly outputs: readonly string[]
  /** The names that the application has given to upstream steps. */
  readonly labels: readonly string[]
  /** The number of repartition topics upstream of it. */
  readonly depth: number
  /** A checksum of the steps before and after it. */
  readonly path: string
  /** For a repartition topic: how many steps of each kind or name lie on either side of it. */
  readonly steps: Readonly<Record<'before' | 'after', Readonly<Record<string, number>>>> | null
  readonly configs: Readonly<Record<string, string>>
}

export interface Manifest {
  readonly version: 1
  /** A checksum of the tasks and internal topics. Instances can share a group only if theirs are equal. */
  readonly layout: string
  readonly inputs: readonly ManifestInput[]
  readonly outputs: readonly string[]
  /** True if a function chooses topics, which `outputs` therefore lacks. */
  readonly hasDynamicOutputs: boolean
  /** The dead letter topics of this and all earlier versions. */
  readonly deadLetterTopics?: readonly string[]
  readonly parts: readonly ManifestPart[]
  /** The parts that later versions have dropped. Their topics stay until a rebuild. */
  readonly retired: readonly PartName[]
  /** True from a rebuild until the next start. The parts then have no topics. */
  readonly isReset: boolean
}

export type PartName = Pick<ManifestPart, 'type' | 'storedName'>

/** The request that has begun a rebuild. Only the same request can finish it. */
export interface PendingRebuild {
  /** The application that the user has named, which may be upstream of this one. */
  readonly root: string
  readonly clearsOutputs: boolean
}

export function rebuildCommand({ root, clearsOutputs }: PendingRebuild): string {
  return `\`ottla streams rebuild ${root}${clearsOutputs ? ' --clear-outputs' : ''}\``
}

export function describePendingRebuild(id: string, rebuild: PendingRebuild): string {
  return `${id} is paused for a rebuild. If that was interrupted, run ${rebuildCommand(rebuild)}`
}

/** What a restore or a failover appends to the topic, before the application can start. See `inexact`. */
export function inexactRecord(reason: string): SwitchRecord {
  return { key: 'inexact' satisfies keyof ManifestEntries, value: JSON.stringify(reason) }
}

export function describeInexact(applicationId: string, reason: string): string {
  const command = rebuildCommand({ root: applicationId, clearsOutputs: true })
  return `${applicationId} is stopped, because its state and results may not match its input: ${reason}. Run ${command}`
}

/** By topic, an offset for each partition. */
export type TopicOffsets = Readonly<Record<string, readonly number[]>>

/** The rows that a rebuild deletes from its tables once it has caught up, unless it has written them again. */
export interface StaleRows {
  /** Where the tables ended when the rebuild began. */
  readonly ends: TopicOffsets
  /** The applications that must catch up first, in this order. The last one writes the tables. */
  readonly after: readonly string[]
  /** While it is set, all instances stay out of the group. */
  readonly isDue: boolean
}

/** The entries of the topic. They are separate, because applications and tools write them independently. */
export interface ManifestEntries {
  readonly manifest: Manifest | null
  /** While it is set, all instances stay out of the group. */
  readonly rebuild: PendingRebuild | null
  /** Set once the group has had offsets, so that their loss cannot pass for a first start. */
  readonly hasCommitted: boolean
  /** The id of this topic when the manifest was recorded. If it has changed, so have the ids of all inputs. */
  readonly ownTopicId: string | null
  /** Why the state and the results may be wrong, as after a restore. No instance runs until a rebuild. */
  readonly inexact: string | null
  readonly staleRows: StaleRows | null
  /** Where the last rebuild that emptied them has left the start of its outputs. */
  readonly truncatedOutputs: TopicOffsets
  /** By topic, how far the application has provably read its tables. */
  readonly checkpoints: Readonly<Record<string, BacklogCheckpoint>>
  /** The current version of a SQL server's query. */
  readonly query?: unknown
}

const texts = v.array(v.string())
const count = v.pipe(v.number(), v.safeInteger(), v.minValue(0))
const topicName = v.pipe(v.string(), v.regex(/^[\w.-]+$/))
const topicOffsets = v.record(topicName, v.array(count))
const partName = { type: v.picklist(['store', 'repartition']), storedName: topicName }

const ManifestSchema: v.GenericSchema<Manifest> = v.object({
  version: v.literal(1),
  layout: v.string(),
  inputs: v.array(
    v.object({
      topic: topicName,
      topicId: v.string(),
      roles: v.array(v.picklist(['stream', 'table', 'global'])),
      partitions: count,
      startOffsets: v.array(count),
      stores: texts,
      keyedStores: texts,
      orderedStores: texts,
    }),
  ),
  outputs: v.array(topicName),
  hasDynamicOutputs: v.boolean(),
  deadLetterTopics: v.exactOptional(texts),
  parts: v.array(
    v.object({
      ...partName,
      name: v.string(),
      isGenerated: v.boolean(),
      kind: v.string(),
      keyFormat: v.string(),
      valueFormat: v.string(),
      partitions: count,
      sources: texts,
      inputs: texts,
      outputs: texts,
      labels: texts,
      depth: count,
      path: v.string(),
      steps: v.nullable(v.object({ before: v.record(v.string(), count), after: v.record(v.string(), count) })),
      configs: v.record(v.string(), v.string()),
    }),
  ),
  retired: v.array(v.object(partName)),
  isReset: v.boolean(),
})

const EntriesSchema = v.object({
  manifest: v.nullish(ManifestSchema, null),
  rebuild: v.nullish(v.object({ root: topicName, clearsOutputs: v.boolean() }), null),
  ownTopicId: v.nullish(v.string(), null),
  inexact: v.nullish(v.string(), null),
  staleRows: v.nullish(v.object({ ends: topicOffsets, after: v.array(topicName), isDue: v.boolean() }), null),
  truncatedOutputs: v.nullish(topicOffsets, {}),
  checkpoints: v.nullish(
    v.record(
      topicName,
      v.object({
        topicId: v.string(),
        atMs: v.number(),
        endOffsets: v.array(count),
        replayEndOffsets: v.exactOptional(v.array(count)),
        retentionMs: v.exactOptional(v.number()),
      }),
    ),
    {},
  ),
  query: v.exactOptional(v.unknown()),
})

/** The topic of one application's manifest. The first write creates it. */
export class ManifestStore {
  readonly #kafka: Kafka
  readonly #topic: string
  readonly #store: TopicStore<unknown>

  constructor(kafka: Kafka, applicationId: string) {
    this.#kafka = kafka
    this.#topic = manifestTopic(applicationId)
    // The store would skip an entry that `parse` rejects, and an older manifest would then pass for the current one.
    this.#store = new TopicStore(kafka, {
      topic: this.#topic,
      partition: 0,
      replicationFactor: -1,
      parse: (json) => json,
    })
  }

  /** Rejects with a KafkaError, also if the manifest is invalid. */
  async read(options: AdminCallOptions = {}): Promise<ManifestEntries> {
    const entries = await this.#store.read(options)
    const { success, output } = v.safeParse(EntriesSchema, Object.fromEntries(entries))
    if (!success) {
      const message = `the manifest in topic ${this.#topic} is invalid, or a later version of Ottla has written it`
      throw new KafkaError('INVALID_RECORD', message, { topic: this.#topic })
    }
    return { ...output, hasCommitted: entries.has('hasCommitted') }
  }

  async write<K extends keyof ManifestEntries>(name: K, value: ManifestEntries[K]): Promise<void> {
    await this.#store.write(name, value === false ? null : value)
  }

  /** Not null while a restore or a mirror is still writing the application's offsets and state. */
  readOnlyReason(): Promise<string | null> {
    return readOnlyReason(this.#kafka, this.#topic)
  }
}

export function manifestTopic(applicationId: string): string {
  return `${applicationId}-topology-manifest`
}

/** The inverse of `manifestTopic`. null for any other topic. */
export function applicationOfManifest(topic: string): string | null {
  const suffix = manifestTopic('')
  return topic.endsWith(suffix) ? topic.slice(0, -suffix.length) : null
}

/** The topics that the application writes in the same transactions as its offsets. */
export function writtenTopics(applicationId: string, { parts, outputs }: Manifest): string[] {
  return [...parts.map((part) => partTopic(applicationId, part)), ...outputs]
}

export function reportTopic(applicationId: string): string {
  return `${applicationId}-topology-reports`
}

/** Always begins with the application id, so a manifest cannot claim an unrelated topic as its own. */
export function partTopic(applicationId: string, { type, storedName }: PartName): string {
  return `${applicationId}-${storedName}${type === 'store' ? '-changelog' : ''}`
}

/** True if the name fits a changelog, repartition or subscription topic of this application. */
export function couldBeInternal(topic: string, applicationId: string): boolean {
  const prefix = `${applicationId}-`
  return (
    topic.startsWith(prefix) &&
    !topic.endsWith(reportTopic('')) &&
    !topic.endsWith(manifestTopic('')) &&
    topicPolicy(topic.slice(prefix.length)).owner === 'Streams'
  )
}

/** The hosts of the group's members, one for each. Empty if the group does not exist. */
export async function memberHosts(kafka: Kafka, groupId: string): Promise<string[]> {
  const { succeeded, failed } = await partial(kafka.admin().groups.describe(groupId))
  for (const error of failed.values()) {
    if (error.code !== 'GROUP_ID_NOT_FOUND') throw error
  }
  return succeeded[0]?.members.map(({ host }) => host) ?? []
}

/** Resolves to null if the user may not read it, or if it is a manifest that this version cannot parse. */
export async function unlessUnreadable<T>(reading: Promise<T>): Promise<T | null> {
  try {
    return await reading
  } catch (error) {
    const code = error instanceof KafkaError ? error.code : ''
    if (code.endsWith('_AUTHORIZATION_FAILED') || code === 'INVALID_RECORD') return null
    throw error
  }
}
