/** Polls the cluster to build the history that the pages show. Without readers, it polls only for the alerts. */
import { type Clock, settledWithin, type Timer } from '@ottla/base'
import type { Kafka } from '@ottla/client'
import type { ClusterEvent, Outage } from '../api-types.ts'
import { LivenessProbe } from '../brokers/liveness-probe.ts'
import { BackupWatch } from './backup-watch.ts'
import { type ActiveProblem, activeProblems, type CheckUnknown } from './checks.ts'
import { ConnectorWatch } from './connector-watch.ts'
import { DeadLetterWatch } from './dead-letter-watch.ts'
import { eventsBetween } from './events.ts'
import { timeLagOf, totalLag } from './group-status.ts'
import { progressSince, writtenSince } from './growth.ts'
import { History } from './history.ts'
import { IdleTopicTimestamps } from './idle-topic-timestamps.ts'
import { MirrorWatch } from './mirror-watch.ts'
import { PartitionWrites } from './partition-writes.ts'
import { runChecks } from './problems.ts'
import { QuorumWatch } from './quorum-watch.ts'
import { RebalanceLog } from './rebalances.ts'
import { type ClusterSnapshot, lacksLagResponses, lacksResponse, maxDiskUsage, takeSnapshot } from './snapshot.ts'
import { TierWatch } from './tier-watch.ts'
import { TransactionWatch } from './transaction-watch.ts'
import { VisibilityWatch } from './visibility-watch.ts'

const INTERVAL_MS = 2000
/** Poll less often while no page is open. */
const IDLE_INTERVAL_MS = 10_000
const IDLE_AFTER_MS = 30_000
/** The maximum fraction of time spent polling, so large clusters are polled less often. */
const MAX_DUTY_CYCLE = 0.1
const IDLE_MAX_DUTY_CYCLE = 0.02
const MAX_INTERVAL_MS = 30_000
const ALERTS_ONLY_AFTER_MS = 600_000
const BACKGROUND_WAIT_MS = 250
const MAX_EVENTS = 100

export class Watcher {
  readonly history: History = new History()
  /** Newest first. */
  readonly events: ClusterEvent[] = []
  /** Groups whose offsets are being reset. Skipped records must not count as consumed. */
  readonly moving: Set<string> = new Set<string>()
  /** Groups that have had members since the first poll. */
  readonly active: Set<string> = new Set()
  /** The time of the last write, for topics that have grown since the first poll. */
  readonly lastWrites: Map<string, number> = new Map()
  readonly idleTopicTimestamps: IdleTopicTimestamps = new IdleTopicTimestamps()
  readonly partitionWrites: PartitionWrites = new PartitionWrites()
  readonly rebalances: RebalanceLog = new RebalanceLog()
  readonly quorum: QuorumWatch = new QuorumWatch()
  readonly deadLetters: DeadLetterWatch = new DeadLetterWatch()
  readonly transactions: TransactionWatch = new TransactionWatch()
  readonly visibility: VisibilityWatch = new VisibilityWatch()
  readonly connectors: ConnectorWatch = new ConnectorWatch()
  readonly mirrors: MirrorWatch
  readonly tiers: TierWatch
  readonly backups: BackupWatch
  readonly probe: LivenessProbe
  outage: Outage | null = null
  /** The results of the latest poll's checks. The overview and the alerts both come from them. */
  problems: readonly ActiveProblem[] = []
  unchecked: readonly CheckUnknown[] = []
  /** Records produced and consumed since the first poll. */
  readonly #totals = new Map<string, number>()
  readonly #kafka: Kafka
  readonly #clock: Clock
  readonly #onPoll: () => void
  #latest: ClusterSnapshot | null = null
  #currentPoll: Promise<void> | null = null
  /** The poll that replaces a missing or old snapshot. A page sends several requests at once, and all wait for it. */
  #catchUp: Promise<void> | null = null
  #timer: Timer | null = null
  #lastReadAtMs = 0
  #lastWorkMs = Infinity
  /** The number of upcoming polls that must refresh configs, even if they are fresh. */
  #forcedRefreshes = 0
  /** The number of `invalidate` calls, and how many of them preceded the last poll. */
  readonly #invalidations = { calls: 0, seen: 0 }
  #isClosed = false

  /** `onPoll` is called after each poll, even if no broker responded. */
  constructor(kafka: Kafka, clock: Clock, onPoll: () => void = () => {}) {
    this.#onPoll = onPoll
    this.#kafka = kafka
    this.mirrors = new MirrorWatch(kafka)
    this.tiers = new TierWatch(kafka)
    this.backups = new BackupWatch(kafka)
    this.probe = new LivenessProbe(kafka.engine, clock)
    this.#clock = clock
  }

  /** The latest snapshot, without polling. null if no broker has ever responded. */
  get snapshot(): ClusterSnapshot | null {
    return this.#latest
  }

  /** Resolves to the latest snapshot. The first call starts polling. Rejects if no broker has ever responded. */
  async latest(): Promise<ClusterSnapshot> {
    const wasIdle = this.#clock.now() - this.#lastReadAtMs > IDLE_AFTER_MS
    this.#lastReadAtMs = this.#clock.now()
    if (this.#latest === null || wasIdle) {
      this.#catchUp ??= this.refresh().finally(() => {
        this.#catchUp = null
      })
    }
    await this.#catchUp
    if (this.#invalidations.seen < this.#invalidations.calls) await this.refresh()
    if (this.#latest === null) throw new Error(this.outage?.message ?? 'no broker has responded yet')
    return this.#latest
  }

  /** Polls immediately, for example after a change. */
  async refresh(): Promise<void> {
    // A poll in progress may have missed the change.
    await this.#currentPoll
    this.#currentPoll ??= this.#poll().finally(() => {
      this.#currentPoll = null
    })
    await this.#currentPoll
  }

  /** Call this after altering configs. Two polls refresh them, because the first may reach a stale broker. */
  invalidateConfigs(): void {
    this.#forcedRefreshes = 2
  }

  /** Call this after producing. The next reader triggers a fresh snapshot, so the producer need not wait for one. */
  invalidate(): void {
    this.#invalidations.calls++
    this.#forcedRefreshes = Math.max(1, this.#forcedRefreshes)
  }

  close(): void {
    this.#isClosed = true
    this.connectors.close()
    this.#timer?.cancel()
  }

  async #poll(): Promise<void> {
    this.#timer?.cancel()
    let workMs = 0
    const { calls } = this.#invalidations
    const forceRefresh = this.#forcedRefreshes > 0
    if (forceRefresh) this.#forcedRefreshes--
    const isAlertsOnly = this.#clock.now() - this.#lastReadAtMs > ALERTS_ONLY_AFTER_MS
    try {
      const snapshot = await takeSnapshot(this.#kafka, this.probe, this.#clock, this.#latest, forceRefresh)
      const begin = this.#clock.monotonic()
      this.#record(snapshot)
      workMs = snapshot.workMs + this.#clock.monotonic() - begin
      this.#latest = snapshot
      this.outage = null
      // The first page should include these results, but a slow topic must not delay it.
      const extras = Promise.all([
        this.transactions.refresh(this.#kafka, snapshot),
        this.visibility.refresh(this.#kafka, snapshot, isAlertsOnly),
        this.quorum.refresh(this.#kafka, snapshot, this.probe),
        this.deadLetters.refresh(this.#kafka, snapshot),
        isAlertsOnly ? null : this.idleTopicTimestamps.refresh(this.#kafka, snapshot),
        this.mirrors.refresh(snapshot),
        this.connectors.refresh(snapshot),
        this.tiers.refresh(snapshot),
        this.backups.refresh(snapshot),
      ])
      await settledWithin(this.#clock, BACKGROUND_WAIT_MS, extras)
    } catch (error) {
      const message = error instanceof Error ? error.message : String(error)
      this.outage = { since: this.outage?.since ?? this.#clock.now(), message }
    }
    this.#invalidations.seen = calls
    if (this.#isClosed) return
    const results = runChecks(this.#latest, this)
    this.problems = activeProblems(this.problems, results, this.#clock.now())
    this.unchecked = results.filter((result) => result.status === 'unknown')
    this.#onPoll()
    const isRead = this.#clock.now() - this.#lastReadAtMs < IDLE_AFTER_MS
    // One slow poll does not imply a large cluster: it may have waited for a broker.
    const rest = Math.min(workMs, this.#lastWorkMs) * (1 / (isRead ? MAX_DUTY_CYCLE : IDLE_MAX_DUTY_CYCLE) - 1)
    this.#lastWorkMs = workMs
    const pause = Math.max(isRead ? INTERVAL_MS : IDLE_INTERVAL_MS, Math.min(MAX_INTERVAL_MS, rest))
    this.#timer = this.#clock.schedule(pause, () => void this.refresh())
  }

  #record(snapshot: ClusterSnapshot): void {
    const { history } = this
    const before = this.#latest
    history.begin(snapshot.time)
    history.set('nothing', 0)
    this.partitionWrites.update(snapshot)
    this.rebalances.update(snapshot)
    for (const [name, topic] of snapshot.topics) {
      const growth = writtenSince(before, topic)
      this.#incrementCounter(`written ${name}`, growth)
      if (!topic.info.isInternal) this.#incrementCounter('written', growth)
      if (before?.topics.get(name)?.info.id !== topic.info.id) this.lastWrites.delete(name)
      if (growth > 0) this.lastWrites.set(name, snapshot.time)
    }
    let readByAll = 0
    for (const group of snapshot.groups.values()) {
      const { groupId: id } = group
      if (group.members.length > 0) this.active.add(id)
      const behind = timeLagOf(group)
      history.set(`behind ${id}`, behind === null ? null : behind / 1000)
      history.set(`unread ${id}`, lacksResponse(group) ? null : totalLag(group))
      const { read, written, readByTopic } = progressSince(before, group)
      const share = this.moving.has(id) ? 0 : 1
      for (const [topic, records] of readByTopic) this.#incrementCounter(`consumed ${topic}`, share * records)
      this.#incrementCounter(`read ${id}`, share * read)
      this.#incrementCounter(`written for ${id}`, written)
      readByAll += share * read
    }
    // If a group's lag is missing, the totals would be too low, so they stay unknown.
    if (!lacksLagResponses(snapshot)) {
      this.#incrementCounter('read', readByAll)
      history.set('unread', sum(Array.from(snapshot.groups.values(), (group) => totalLag(group) ?? 0)))
    }
    const sizes = snapshot.storage.directories.flatMap(({ replicas }) => replicas.map(({ bytes }) => bytes))
    history.set('stored', snapshot.unresponsiveBrokers.size > 0 ? null : sum(sizes))
    history.set('disk', maxDiskUsage(snapshot))
    history.set('latency', snapshot.latencyMs)
    const events = before === null ? [] : eventsBetween(before, snapshot)
    for (const event of events.slice(0, MAX_EVENTS).reverse()) this.events.unshift(event)
    this.events.length = Math.min(this.events.length, MAX_EVENTS)
  }

  #incrementCounter(name: string, growth: number): void {
    const total = (this.#totals.get(name) ?? 0) + growth
    this.#totals.set(name, total)
    this.history.set(name, total)
  }
}

export function sum(values: Iterable<number>): number {
  let total = 0
  for (const value of values) total += value
  return total
}
