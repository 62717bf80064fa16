/**
 * The objects of a backup. Only `backup.json` is ever replaced.
 *
 * | key | content |
 * | --- | --- |
 * | `runs/N.json` | what run N has added, and the state of the cluster. The run counts from the moment this exists |
 * | `records/N-ATTEMPT/TOPIC/PARTITION/OFFSET-CRC` | a chunk: batches as Fetch returns them. See `topicFolder` |
 * | `checkpoints/N.json` | run N with the chunks that it inherits. The runs before the highest N have been pruned |
 * | `keys/N` | generation N of the keyring: a header, then one line of JSON per encryption key. Only the highest N counts |
 * | `backup.json` | a run that must exist, so that the loss of the last one is noticed |
 */
import type { Acl, CommittedOffset, Quota } from '@ottla/client'

export class BackupError extends Error {
  override readonly name = 'BackupError'
}

/** migration.ts converts the objects of earlier versions. */
export const FORMAT_VERSION = 3

export interface OpenTransaction {
  /** An int64 in decimal. */
  readonly producerId: string
  readonly epoch: number
  /** The offset of its first batch. */
  readonly first: number
}

export interface Marker {
  readonly producerId: string
  readonly epoch: number
  readonly isCommit: boolean
  readonly atMs: number
}

export interface Chunk {
  readonly key: string
  readonly size: number
  readonly crc32c: number
  /** The chunk contains every batch that the source had between these offsets. */
  readonly from: number
  readonly to: number
  /** The largest timestamps of its first batch, and of all batches. */
  readonly firstMs: number
  readonly maxMs: number
  /** Compaction has removed records before they were copied. */
  readonly hasHoles: boolean
  readonly hasTransactions: boolean
  /** The transactions that are open at its end, and the last marker of each producer in it. */
  readonly open: readonly OpenTransaction[]
  readonly markers: readonly Marker[]
}

export interface SavedPartition {
  /**
   * `continued`: the chunks follow the previous run's. `recopied`: the same log, copied again from its start. `new`: a
   * different log.
   */
  readonly base: 'continued' | 'recopied' | 'new'
  readonly start: number
  /** The log end offset at the time of the run. The chunks may extend beyond it, up to `end`. */
  readonly cut: number
  readonly end: number
  /** For the next run: the header of the last batch in base64, and the open transactions. */
  readonly lastBatch: string | null
  readonly open: readonly OpenTransaction[]
  readonly chunks: readonly Chunk[]
  /** Why the run could not read the partition. It then has the state of the previous run, or is empty. */
  readonly unavailable?: string | undefined
  /** If the partition is compacted, the next run copies it again. */
  readonly mayLackTombstones?: boolean | undefined
}

export interface TopicSettings {
  readonly name: string
  readonly id: string
  readonly replicas: number
  readonly configs: Readonly<Record<string, string>>
}

export interface SavedTopic extends TopicSettings {
  readonly partitions: readonly SavedPartition[]
}

export interface SavedGroup {
  readonly groupId: string
  readonly isShared: boolean
  readonly offsets: readonly CommittedOffset[]
}

export interface ClusterSettings {
  readonly quotas: readonly Quota[]
  readonly groupConfigs: readonly { readonly groupId: string; readonly configs: Readonly<Record<string, string>> }[]
  /** The names of the SCRAM users. */
  readonly users: readonly string[]
  /** Names the mirrors and cluster-wide broker configs, so that a restore can report them. */
  readonly uncopied: readonly string[]
}

export interface Run {
  readonly number: number
  /** A random id. `previous` is the id of the preceding run. */
  readonly attempt: string
  readonly previous: string | null
  readonly clusterId: string
  readonly atMs: number
  /** The generation of the keyring that this run wrote. */
  readonly keys: number
  readonly topics: readonly SavedTopic[]
  /** The groups whose offsets are not in the copy of `__consumer_offsets`. */
  readonly groups: readonly SavedGroup[]
  readonly acls: readonly Record<keyof Acl, string>[]
  /** Absent with `--no-settings`. */
  readonly settings?: ClusterSettings | undefined
  readonly warnings: readonly string[]
  /** What the run could not copy, apart from unavailable partitions. */
  readonly problems: readonly string[]
}

/** A record of a key topic. `key` and `value` are its bytes, decoded as Latin-1. */
export interface KeyTopicRecord {
  readonly topic: string
  readonly partition: number
  readonly key: string
  readonly value: string
}

export interface SavedKey extends KeyTopicRecord {
  /** Where a run last saw the key. */
  readonly topicId: string
  readonly offset: number
  /**
   * `current`: the cluster had the key at the last run. `deleted`: a tombstone or another value superseded it. `lost`:
   * its topic was recreated or truncated.
   */
  readonly state: 'current' | 'deleted' | 'lost'
  /** The inclusive ranges of generations in which the cluster had the key, oldest first. Never empty. */
  readonly spans: readonly { readonly first: number; readonly last: number }[]
}

export interface KeyringHeader {
  readonly clusterId: string
  readonly topics: readonly TopicSettings[]
  /** The key topics that the last run was not authorized to describe. */
  readonly hiddenTopics: readonly string[]
  /** The fingerprints of erased keys. */
  readonly erased: readonly string[]
}

export interface Keyring extends KeyringHeader {
  /** Increases with every run and every erasure. */
  readonly generation: number
  readonly keys: readonly SavedKey[]
}

export const zeroPad = (number: number, digits = 10): string => String(number).padStart(digits, '0')

/**
 * The folder of a topic's chunks. It contains no capitals, because a backup may be written or copied to a
 * case-insensitive file system. A bit mask of the capitals keeps topics apart: `Orders` becomes `orders/case-20`.
 * Readers take each chunk's key from its run, so they do not depend on this layout.
 */
export function topicFolder(topic: string): string {
  const lowerCase = topic.toLowerCase()
  if (topic === lowerCase) return topic
  const bits = Array.from(topic, (character) => (/[A-Z]/.test(character) ? '1' : '0')).join('')
  return `${lowerCase}/case-${BigInt(`0b${bits}`).toString(16)}`
}
