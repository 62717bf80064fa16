/** The status of a mirror, from its configs and the reports of the brokers. */

import type { TopicInfo, TopicPartition } from '@ottla/client'
import type { MirrorLink, MirrorTopicState } from '@ottla/protocol'
import { type MirrorReports, type PartitionReport, type ReportedState, reportedName } from './reports.ts'

/** What a mirror copies, and from where. */
export interface MirrorSettings {
  /** `host:port` of some brokers of the source, separated by commas. */
  readonly from: string
  /**
   * The absolute path of a file on each broker, with client properties for TLS and SASL. Its `bootstrap.servers` must
   * have the addresses of `from`, so that its password goes nowhere else.
   */
  readonly configFile?: string
  /** A regular expression (RE2) for the whole names of topics. Internal topics never match. */
  readonly topics: string
  /**
   * A regular expression for topics to exclude. Default: the state topics of Connect, MirrorMaker and the SQL server.
   */
  readonly exclude?: string
  /** A regular expression for the groups whose offsets are copied, or an empty string for none. Default: all. */
  readonly groups?: string
  /** Also mirrors the topics of the schema registry: its schemas, and the keys of encrypted fields. Default: true. */
  readonly schemas?: boolean
  /** Also copies the ACLs of the topics and groups. Default: false. */
  readonly acls?: boolean
  /** The combined rate limit of all brokers. Default: none. */
  readonly bytesPerSecond?: number
}

export interface MirrorPartitionStatus extends TopicPartition {
  /** `waiting` recovers automatically. `failed` requires an operator. */
  readonly state: 'mirroring' | 'paused' | 'waiting' | 'failed' | 'truncating' | 'stopping' | 'stopped'
  readonly reason: string | null
  /** The high watermark of the mirror, and the last one reported by the source. null if unknown. */
  readonly end: number | null
  readonly sourceEnd: number | null
  /** The offsets that are missing, as of the last contact. null if unknown. */
  readonly lag: number | null
  /** The time in ms since the mirror last had all records of its source. null if it never had them. */
  readonly lagMs: number | null
  /** The last response of the source, in ms since the epoch. */
  readonly lastContactMs: number | null
  /** Describes records that the source has deleted before they were copied. */
  readonly gap: string | null
}

export interface MirrorStatus extends MirrorSettings {
  readonly name: string
  /** In `stopped`, the topics accept writes. */
  readonly state: 'mirroring' | 'paused' | 'promoting' | 'stopping' | 'stopped'
  /** The total lag and the maximum `lagMs` across partitions. null if unknown for any partition. */
  readonly lag: number | null
  readonly lagMs: number | null
  /** The last response of the source to any broker, in ms since the epoch. */
  readonly lastContactMs: number | null
  /** Describes whatever the mirror is failing to copy. Partitions report their own `reason`. */
  readonly problems: readonly string[]
  readonly warnings: readonly string[]
  /** Describes the topics, groups, configs and ACLs that a switch would not move, as of the last contact. */
  readonly leftBehind: readonly string[]
  /**
   * Describes the mirrored groups whose copied offsets may not match the results that they have written, as of the last
   * contact. After a failover, they can process records again or miss results. Empty after a promotion.
   */
  readonly groupsAtRisk: readonly string[]
  /** What a promotion or a stop waits for. */
  readonly waitingFor: string | null
  /** The transactions that the stop has aborted, counted in each partition. */
  readonly abortedTransactions: number
  readonly partitions: readonly MirrorPartitionStatus[]
}

/** Brokers report every two seconds, so a report this old indicates a failed broker. */
const MAX_REPORT_AGE_MS = 20_000

const PUBLIC_STATES: Readonly<Record<ReportedState, MirrorPartitionStatus['state']>> = {
  truncating: 'truncating',
  truncated: 'truncating',
  stopping: 'stopping',
  stopped: 'stopping',
  aborted: 'stopping',
  mirroring: 'mirroring',
  paused: 'paused',
  waiting: 'waiting',
  failed: 'failed',
}

export interface MirrorStatusInputs {
  readonly name: string
  readonly link: MirrorLink
  readonly topicStates: ReadonlyMap<string, MirrorTopicState>
  readonly topics: readonly TopicInfo[]
  readonly reports: MirrorReports
  readonly nowMs: number
}

export function statusOf({ name, link, topicStates, topics, reports, nowMs }: MirrorStatusInputs): MirrorStatus {
  const { id, order, isPromoted, isFailback: _isFailback, acceptsGaps: _acceptsGaps, ...settings } = link
  const linkTopicStates = [...topicStates.values()].filter(({ linkId }) => linkId === id)
  const reported = reports.ofPartitions(id)
  const partitions = topics.flatMap((topic) => {
    const topicState = topicStates.get(topic.name)
    if (topicState?.linkId !== id || (topicState.writableTopicId ?? topic.id) !== topic.id) return []
    return topic.partitions
      .filter(({ index }) => index < (topicState.stoppedAt?.length ?? Infinity))
      .map(({ index }) => ({
        topic: topic.name,
        partition: index,
        ...partitionStatus(topicState, index, reported.get(reportedName(topic.id, index)), nowMs),
      }))
  })
  const report = reports.ofLink(id)
  const isStopped =
    order === 'stopping' && linkTopicStates.every(({ writableTopicId }) => writableTopicId !== undefined)
  const contacts = [report, ...partitions].flatMap((status) => status?.lastContactMs ?? [])
  return {
    name,
    ...settings,
    state: isStopped ? 'stopped' : order,
    lag: reduceIfKnown(
      partitions.map(({ lag }) => lag),
      (a, b) => a + b,
    ),
    lagMs: reduceIfKnown(
      partitions.map(({ lagMs }) => lagMs),
      Math.max,
    ),
    lastContactMs: contacts.length === 0 ? null : reduceIfKnown(contacts, Math.max),
    problems: isStopped ? [] : (report?.problems ?? []),
    warnings: isStopped ? [] : (report?.warnings ?? []),
    leftBehind: Object.values(report?.leftBehind ?? {}).flat(),
    groupsAtRisk:
      isPromoted === true || link.groups === undefined
        ? []
        : (report?.groupsAtRisk ?? ['all groups: their offsets are not copied yet']),
    waitingFor: isStopped ? null : (report?.waitingFor ?? null),
    abortedTransactions: linkTopicStates.reduce((sum, topicState) => sum + (topicState.abortedTransactions ?? 0), 0),
    partitions,
  }
}

function partitionStatus(
  topicState: MirrorTopicState,
  index: number,
  report: (PartitionReport & { readonly atMs: number }) | undefined,
  nowMs: number,
): Omit<MirrorPartitionStatus, keyof TopicPartition> {
  const isWritable = topicState.writableTopicId !== undefined
  const end = topicState.stoppedAt?.[index] ?? report?.end ?? null
  const { sourceEnd = null, lastContactMs = null, caughtUpMs = null, gap = null } = report ?? {}
  const lag = end === null || sourceEnd === null ? null : Math.max(0, sourceEnd - end)
  const known = { end, sourceEnd, lag, lastContactMs, gap }
  const sinceMs = (atMs: number): number | null => (caughtUpMs === null ? null : Math.max(0, atMs - caughtUpMs))
  if (isWritable) return { state: 'stopped', reason: null, lagMs: sinceMs(report?.atMs ?? nowMs), ...known }
  if (report === undefined || nowMs - report.atMs > MAX_REPORT_AGE_MS) {
    return { state: 'waiting', reason: 'no leader reports this partition', lagMs: sinceMs(nowMs), ...known }
  }
  const lagMs = report.state === 'mirroring' && lag === 0 ? 0 : sinceMs(report.atMs)
  return { state: PUBLIC_STATES[report.state], reason: report.reason, lagMs, ...known }
}

function reduceIfKnown(values: readonly (number | null)[], combine: (a: number, b: number) => number): number | null {
  return values.reduce<number | null>((all, value) => (all === null || value === null ? null : combine(all, value)), 0)
}
