/**
 * The records of the topic `_ottla_mirrors`. Each broker reports the mirrored partitions that it leads, and one broker
 * reports about the mirror as a whole. Times are in ms since the epoch, by the clock of the broker.
 */

import { MIRROR_STATUS_TOPIC } from '@ottla/base/system-topics'
import type { AdminCallOptions, Kafka } from '@ottla/client'
import { TopicStore } from '../store/topic-store.ts'

/**
 * A switchover waits for the first four states:
 * - `truncating`: the partition is removing records that its source lacks. `truncated`: all replicas have finished.
 * - `stopped`: replication has ended, and `end` is committed.
 * - `aborted`: all open transactions are aborted.
 */
export type ReportedState =
  'truncating' | 'truncated' | 'stopped' | 'aborted' | 'stopping' | 'mirroring' | 'paused' | 'waiting' | 'failed'

export interface PartitionReport {
  readonly topic: string
  /** The id of the mirror topic, and the epoch of its leader. */
  readonly topicId: string
  readonly partition: number
  readonly leaderEpoch: number
  readonly state: ReportedState
  readonly reason: string | null
  /** The high watermarks of the mirror and of its source. */
  readonly end: number
  readonly sourceEnd: number | null
  readonly lastContactMs: number | null
  /** The last time at which the mirror was fully caught up with the source. */
  readonly caughtUpMs: number | null
  /** Describes records that the source has deleted before they were copied. */
  readonly gap: string | null
  readonly openTransactions: number
}

export interface BrokerReport {
  readonly atMs: number
  readonly partitions: readonly PartitionReport[]
}

export interface LinkReport {
  readonly atMs: number
  readonly lastContactMs: number | null
  /** Describes whatever the mirror is failing to copy. */
  readonly problems: readonly string[]
  readonly warnings: readonly string[]
  /** What only the source has, by sync step. It outlives the source, for the dry run of a failover. */
  readonly leftBehind?: Readonly<Record<string, readonly string[]>>
  /** See `MirrorStatus`. Like `leftBehind`, it outlives the source. null before the first sync of the groups. */
  readonly groupsAtRisk?: readonly string[] | null
  /** What a promotion or a stop waits for. */
  readonly waitingFor: string | null
  /** The ACLs that were copied, as JSON. They are deleted when the source no longer has them. */
  readonly acls: readonly string[]
}

/** The offsets that a group had in the source when they were last copied, by `topic-partition`. */
export type GroupReport = Readonly<Record<string, number>>

/** A moment at which an application's offsets matched what it had written, in the source. */
export interface Checkpoint {
  /** The offsets with their metadata, as text. */
  readonly offsets: string
  /** The end offsets of the topics that it writes, by `topic-partition`. */
  readonly ends: Readonly<Record<string, number>>
}

export const checkpointKey = (linkId: string, applicationId: string): string => `${linkId}/checkpoint/${applicationId}`
export const linkReportKey = (linkId: string): string => `${linkId}/link`
export const sharedGrantsKey = (linkId: string): string => `${linkId}/shared-grants`
export const groupReportKey = (linkId: string, groupId: string): string => `${linkId}/group/${groupId}`
export const brokerReportKey = (linkId: string, brokerId: number): string => `${linkId}/broker/${brokerId}`

/** The newest report of each key. */
export class MirrorReports {
  readonly #store: TopicStore<unknown>

  constructor(kafka: Kafka) {
    this.#store = new TopicStore(kafka, { topic: MIRROR_STATUS_TOPIC, parse: (json) => json })
  }

  /** Reads the topic to its end. A missing topic has no reports. Throws a KafkaError. */
  async catchUp(options: AdminCallOptions = {}): Promise<void> {
    await this.#store.read(options)
  }

  keys(): string[] {
    return [...this.#store.entries.keys()]
  }

  ofLink(linkId: string): LinkReport | null {
    const report = this.#store.entries.get(linkReportKey(linkId)) as Partial<LinkReport> | null
    return [report?.problems, report?.warnings, report?.acls].every(Array.isArray) ? (report as LinkReport) : null
  }

  /** The grants that a failback mirror has seen in both clusters, in the format of `LinkReport.acls`. */
  sharedGrants(linkId: string): readonly string[] {
    const report = this.#store.entries.get(sharedGrantsKey(linkId))
    return Array.isArray(report) ? (report as string[]) : []
  }

  ofGroup(linkId: string, groupId: string): GroupReport {
    return (this.#store.entries.get(groupReportKey(linkId, groupId)) as GroupReport | null) ?? {}
  }

  checkpointOf(linkId: string, applicationId: string): Checkpoint | null {
    return (this.#store.entries.get(checkpointKey(linkId, applicationId)) as Checkpoint | undefined) ?? null
  }

  /** The report of the latest leader of each partition, by `reportedName`. */
  ofPartitions(linkId: string): Map<string, PartitionReport & { readonly atMs: number }> {
    const newest = new Map<string, PartitionReport & { readonly atMs: number }>()
    for (const [key, value] of this.#store.entries) {
      const report = key.startsWith(`${linkId}/broker/`) ? (value as Partial<BrokerReport> | null) : null
      if (!Array.isArray(report?.partitions)) continue
      for (const entry of (report as BrokerReport).partitions) {
        const name = reportedName(entry.topicId, entry.partition)
        if ((newest.get(name)?.leaderEpoch ?? -1) <= entry.leaderEpoch) {
          newest.set(name, { ...entry, atMs: report.atMs! })
        }
      }
    }
    return newest
  }
}

export function reportedName(topicId: string, partition: number): string {
  return `${topicId}/${partition}`
}
