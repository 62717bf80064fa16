/** API types for charts, alerts and the audit log. This file may import only other API types. */
import type { ProblemKind, TimeSeries } from './api-types.ts'

/** Metrics over time. Each series divides `spanMs` into equal buckets, newest last. */
export interface Charts {
  readonly time: number
  readonly spanMs: number
  /**
   * The metrics of the chosen broker, or of all together. null if the console is not inside a broker, or if the user
   * may not see them.
   */
  readonly series: BrokerSeries | null
  /** Ids of all brokers. */
  readonly brokers: readonly number[]
  /** Ids of brokers that did not report their metrics. */
  readonly silent: readonly number[]
}

/** For several brokers, `writeMs`, `slowWriteMs` and `busy` are the highest values. All others are sums. */
export interface BrokerSeries {
  /** Per second. */
  readonly recordsIn: TimeSeries
  readonly bytesIn: TimeSeries
  readonly bytesOut: TimeSeries
  /** Failures within produce and fetch requests, per second. */
  readonly failedWrites: TimeSeries
  readonly failedReads: TimeSeries
  /** The median and the 99th percentile of the time for the last 1,024 Produce requests. */
  readonly writeMs: TimeSeries
  readonly slowWriteMs: TimeSeries
  /** Partitions that miss a replica, and those with fewer replicas than `min.insync.replicas`. */
  readonly underReplicated: TimeSeries
  readonly underMinIsr: TimeSeries
  /** Replicas that are damaged, or are being copied again. */
  readonly damagedReplicas: TimeSeries
  /** Replicas that were copied again since the broker started. */
  readonly repairedReplicas: TimeSeries
  readonly connections: TimeSeries
  /** Event loop utilization, from 0 to 1. */
  readonly busy: TimeSeries
  /** Resident bytes of the process. */
  readonly memory: TimeSeries
}

export interface OwnCharts {
  readonly broker: number
  readonly clusterId: string
  readonly series: BrokerSeries
}

/** The problems that the console has seen. `ottla watch` has the same rules. */
export interface AlertList {
  readonly time: number
  /** When the console began to watch. */
  readonly since: number
  /** Only problems that lasted at least this long are included. */
  readonly afterMs: number
  readonly rules: readonly AlertRule[]
  /** Active alerts first, then newest first. */
  readonly alerts: readonly AlertRow[]
}

export type AlertKind = 'outage' | ProblemKind

export interface AlertRule {
  readonly kind: AlertKind
  readonly condition: string
  /** The number of unresolved alerts. */
  readonly active: number
  /** All alerts since the console began to watch. */
  readonly fired: number
  /** True if the latest poll could not check the rule everywhere. */
  readonly isUnknown: boolean
}

export interface AlertRow {
  readonly kind: AlertKind
  /** A topic, a group, a connector, a mirror or the id of a broker. Empty for a disk and for an outage. */
  readonly subject: string
  readonly text: string
  readonly since: number
  /** null while the alert is active. */
  readonly until: number | null
  /** True if the latest poll could not check the problem. `text` is then the last one seen. */
  readonly isUnknown: boolean
}

/** Who has changed the cluster, who was refused, and which logins have failed. */
export interface AuditList {
  readonly time: number
  /** Newest first. null if the console is not embedded in a broker. */
  readonly entries: readonly AuditEntry[] | null
  /** The topic that has all events, also older ones. null if `ottla.audit.topic` is not set. */
  readonly topic: string | null
  /** Ids of brokers that did not report their events. */
  readonly silent: readonly number[]
}

export interface OwnAudit {
  readonly broker: number
  readonly clusterId: string
  readonly entries: readonly AuditEntry[]
}

/** `checked` is a validate-only request. */
export type AuditResult =
  'done' | 'checked' | 'failed' | 'refused' | 'login' | 'login failed' | 'access' | 'export' | 'dropped'

export interface AuditEntry {
  /** The broker that got the request. */
  readonly broker: number
  /** Unique per broker until it restarts. */
  readonly id: number
  /** Identical requests that changed nothing are merged. These are the times of the last and the first. */
  readonly time: number
  readonly firstTime: number
  readonly count: number
  /** For example `User:alice`. Empty before the login. */
  readonly principal: string
  readonly host: string
  /** The name of Kafka's request, for example `CreateTopics`, or the route of a service. */
  readonly api: string
  /** The resource of the event first. Then the topic of an offset, or the principal of an ACL. */
  readonly names: readonly string[]
  readonly result: AuditResult
  readonly errors: readonly string[]
  /** The request or the missing permissions as JSON, or the reason of a failed login. A long text ends with `…`. */
  readonly details: string
}

export interface TopicUsage {
  /** The newest first. null if the brokers have no audit topic. */
  readonly uses: readonly UsageRow[] | null
  /** Reasons why uses may be missing. */
  readonly warnings: readonly string[]
}

/** What one client has done with a topic. */
export interface UsageRow {
  readonly topic: string
  readonly action: 'produced' | 'consumed'
  readonly principal: string
  readonly clientId: string
  readonly hosts: readonly string[]
  readonly bytes: number
  readonly partitions: readonly UsedOffsets[]
  readonly firstTime: number
  readonly lastTime: number
}

export interface UsedOffsets {
  readonly partition: number
  /** The lowest offset, and the one after the highest. */
  readonly from: number
  readonly to: number
}

export interface QuotaRow {
  /** `type` is user, client-id or ip. A null `name` is the default for that type. */
  readonly entity: readonly { readonly type: string; readonly name: string | null }[]
  /** Kafka's name for the quota, such as producer_byte_rate. */
  readonly key: string
  readonly value: number
}

export interface QuotaList {
  readonly quotas: readonly QuotaRow[]
}
