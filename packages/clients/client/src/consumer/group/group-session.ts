import { settledWithin, sleep, type Timer } from '@ottla/base'
import { ErrorCode } from '@ottla/protocol'
import type { TopicPartition } from '../../engine/call-leaders.ts'
import type { Engine } from '../../engine/engine.ts'
import { DEFAULT_METADATA_MAX_AGE_MS } from '../../engine/options.ts'
import { isOutage, KafkaError, toError } from '../../errors.ts'
import { type AssignedPartition, keyOf } from '../assigned-partition.ts'
import { exactlyOnceError } from '../exactly-once/options.ts'
import { COMMIT_BACKOFF_MS } from '../exactly-once/output-committer.ts'
import type { Feed } from '../feed.ts'
import type { Fetcher } from '../fetcher.ts'
import { type FetchSettings, resetPolicyOf } from '../options.ts'
import type { ConsumerRecord } from '../record.ts'
import { resolveOffsets } from '../start-offsets.ts'
import { retryCommitMetadata } from '../stranded-retries.ts'
import { ClassicMember } from './classic-member.ts'
import { CloseTimeouts } from './close-timeouts.ts'
import { type Claim, COMMIT_TIMEOUT_MS, CommitQueue } from './commit-queue.ts'
import { servesConsumerProtocol } from './consumer-heartbeats.ts'
import { ConsumerMember } from './consumer-member.ts'
import { fetchCommitted, isNotMember, type OffsetAndMetadata } from './group-offsets.ts'
import { GroupStarts } from './group-starts.ts'
import { InterruptedRecords } from './interrupted-records.ts'
import { IDLE, isClosing, type MemberState, transition } from './member-state.ts'
import { type Assignee, type ConsumerGroupMetadata, transactionalCommitters } from './membership.ts'
import { OffsetRefresher } from './offset-refresher.ts'
import type { GroupSettings } from './options.ts'
import { PollTimer } from './poll-timer.ts'
import { RewindGuard, SKIPPED_REWIND_MESSAGE } from './rewind-guard.ts'
import { StreamsHeartbeats, servesStreamsProtocol } from './streams-heartbeats.ts'

/** Connects a consumer to its group: applies assignments, and decides when processed records are committed. */
export class GroupSession implements Assignee {
  readonly settings: GroupSettings
  readonly commits: CommitQueue
  readonly #engine: Engine
  readonly #fetchSettings: FetchSettings
  readonly #fetcher: Fetcher
  readonly #feed: Feed<ConsumerRecord<unknown, unknown>>
  #state: MemberState = IDLE
  #topics: readonly string[] = []
  /** Counts calls of `subscribe`, each of which invalidates a resolution of topics that is in progress. */
  #subscriptionVersion = 0
  /** Set by a caller that commits all processed records itself, in place of `autoCommit`. */
  keepsLostProgress = false
  readonly interrupted: InterruptedRecords = new InterruptedRecords()
  readonly #refresher: OffsetRefresher
  #joinTimer: Timer | null = null
  /** Revoked partitions whose records are still being processed. */
  #revokedInProgress: { readonly partition: AssignedPartition; readonly identity: ConsumerGroupMetadata }[] = []
  /** Counts assignments, and remembers which one has added each partition that starts at a committed offset. */
  #assignmentVersion = 0
  readonly #assignedAtVersion = new WeakMap<AssignedPartition, number>()
  #commitTimer: Timer | null = null
  #topicsTimer: Timer | null = null
  readonly #pollTimer: PollTimer
  readonly #starts: GroupStarts
  readonly #rewindGuard: RewindGuard
  readonly #closeTimeouts: CloseTimeouts

  constructor(
    engine: Engine,
    settings: GroupSettings,
    fetch: FetchSettings,
    fetcher: Fetcher,
    feed: Feed<ConsumerRecord<unknown, unknown>>,
    rewindGuard?: RewindGuard,
  ) {
    this.#engine = engine
    this.settings = settings
    this.#fetchSettings = fetch
    this.#fetcher = fetcher
    this.#feed = feed
    this.#closeTimeouts = new CloseTimeouts(engine)
    this.#starts = new GroupStarts(engine, fetch)
    const { clock, logger } = engine.world
    this.#rewindGuard =
      rewindGuard ??
      new RewindGuard(({ topic, partition, offset }) =>
        logger.log('warn', SKIPPED_REWIND_MESSAGE, { groupId: settings.groupId, topic, partition, offset }),
      )
    this.commits = new CommitQueue({
      engine,
      partitions: fetcher.partitions,
      closeTimeouts: this.#closeTimeouts,
      rewindGuard: this.#rewindGuard,
      outputs: feed.outputs,
      claim: () => this.#claim(),
      awaitGeneration: () => this.#awaitGeneration(),
      annotate: (offset) => this.#withRetryMetadata(offset),
    })
    this.#refresher = new OffsetRefresher({
      clock,
      commits: this.commits,
      partitions: fetcher.partitions,
      mayUseTransactions: this.#mayUseTransactions,
      committed: (partitions, timeoutMs) => engine.deadline(timeoutMs).within(this.committed(partitions)),
      onError: (error) =>
        this.#log('info', 'failed to refresh the offsets of quiet partitions', toError(error).message),
      onReleased: () => feed.wake(),
    })
    this.#pollTimer = new PollTimer(clock, settings.maxPollIntervalMs, fetcher.partitions, (partition) => {
      this.#onPollTimeout(partition).catch((error: unknown) => this.failed(error as Error))
    })
  }

  /** If so, a processed record is not final: its transaction may still abort. */
  get #mayUseTransactions(): boolean {
    return !this.settings.autoCommit || this.#feed.outputs !== null
  }

  get identity(): ConsumerGroupMetadata {
    const { groupId, groupInstanceId } = this.settings
    return this.#state.membership?.identity ?? { groupId, memberId: '', generationId: -1, groupInstanceId }
  }

  /**
   * The identity exposed to the application. While records of revoked partitions are in progress, it remains the
   * identity under which they were delivered, so that the group rejects their offsets.
   */
  exportMetadata(): ConsumerGroupMetadata {
    this.#revokedInProgress = this.#revokedInProgress.filter(({ partition }) => partition.progress.isInUse)
    const former = this.#revokedInProgress[0]?.identity
    const claim = former === undefined ? this.#claim() : { identity: former, holds: () => false }
    const metadata = { ...claim.identity }
    transactionalCommitters.set(metadata, async (requested, send) => {
      if (this.#feed.outputs !== null) throw exactlyOnceError('commits offsets itself. Send records to `output`')
      const offsets = this.#feed.committable(requested, true)
      if (offsets.length > 0) await this.commits.addToTransaction(claim, offsets, (identity) => send(identity, offsets))
    })
    return metadata
  }

  get isJoining(): boolean {
    return this.#state.kind !== 'idle' && this.#state.membership?.isStable !== true
  }

  get hasPollTimedOut(): boolean {
    return this.#state.kind === 'stalled'
  }

  get owned(): readonly TopicPartition[] {
    return Array.from(this.#fetcher.partitions.values(), ({ topic, partition }) => ({ topic, partition }))
  }

  /** Joins the group. `resolveTopics` returns the current topics, because new topics may match a pattern. */
  join(resolveTopics: () => Promise<readonly string[]>): Promise<void> {
    if (this.#state.kind === 'idle') {
      const prepared = this.#join(resolveTopics).catch((error: unknown) => {
        if (this.#state.kind === 'preparing') this.#enter(IDLE)
        throw error
      })
      this.#enter({ kind: 'preparing', membership: null, prepared })
    }
    return this.#state.kind === 'preparing' ? this.#state.prepared : RESOLVED
  }

  #enter(state: MemberState): void {
    this.#state = transition(this.#state, state)
  }

  get #isClosing(): boolean {
    return isClosing(this.#state)
  }

  async #join(resolveTopics: () => Promise<readonly string[]>): Promise<void> {
    const version = this.#subscriptionVersion
    const topics = await resolveTopics()
    await this.#starts.recordInitialTopics(topics)
    if (this.#isClosing) return
    const { groupId, protocol, streamsGroup } = this.settings
    const serves = streamsGroup === null ? servesConsumerProtocol : servesStreamsProtocol
    const usesServerAssignment =
      protocol === 'consumer' || (protocol === 'auto' && (await serves(this.#engine, groupId)))
    if (this.#isClosing) return
    if (version === this.#subscriptionVersion) this.#topics = topics
    this.#start(usesServerAssignment)
    this.#watchTopics(resolveTopics)
    this.startAutoCommit()
  }

  /** Changes the topics. `added` are those that the previous subscription did not cover. */
  subscribe(topics: readonly string[], added: readonly string[]): void {
    this.#subscriptionVersion++
    this.#starts.recordTopics(added)
    this.#setTopics(topics)
  }

  #setTopics(topics: readonly string[]): void {
    if (topics.join() === this.#topics.join()) return
    this.#topics = topics
    this.#suspendUnsubscribed()
    this.#state.membership?.subscribe(topics)
  }

  /** The group needs a rebalance to revoke partitions, and may meanwhile still assign some of the former topics. */
  #suspendUnsubscribed(): void {
    if (this.#subscriptionVersion === 0 || this.#state.kind === 'idle') return
    const subscribed = new Set(this.#topics)
    for (const partition of this.#fetcher.partitions.values()) {
      partition.setUnsubscribed(!subscribed.has(partition.topic))
    }
    this.#fetcher.wake()
    this.#feed.wake()
  }

  #start(usesServerAssignment: boolean): void {
    const { lane, clientRack } = this.#fetchSettings
    const options = { ...this.settings, clientRack, lane: `${lane}-group` }
    const { streamsGroup } = options
    const heartbeats = streamsGroup === null ? undefined : new StreamsHeartbeats(this.#engine, options, streamsGroup)
    const membership = usesServerAssignment
      ? new ConsumerMember(this.#engine, options, this.#topics, this, heartbeats)
      : new ClassicMember(this.#engine, options, this.#topics, this.settings.assignors, this)
    this.#enter({ kind: 'active', membership })
    membership.start()
    this.#pollTimer.start()
    if (usesServerAssignment) this.#refresher.start()
    this.#joinTimer ??= this.#engine.world.clock.schedule(JOIN_NOTICE_MS, () => this.#explainWait())
  }

  #explainWait(): void {
    if (this.#state.kind !== 'active' || this.#feed.stopped || this.#topics.length === 0) return
    const crashed =
      'A member that was killed keeps its partitions until its session expires, after 45 s by default. Close consumers on SIGINT and SIGTERM to avoid this'
    if (this.#state.membership.isStable) {
      this.#log('warn', `waiting for partitions: the group has assigned all of them to other members. ${crashed}`)
    } else {
      this.#log('warn', `waiting to join the group: its coordinator or another member has not responded. ${crashed}`)
    }
  }

  /** Call before a new reader starts. A transaction may have committed the last record of the previous loop. */
  async resumeInterrupted(): Promise<void> {
    const { interrupted } = this
    interrupted.skipCommitted(this.settings.autoCommit ? [] : await this.committed(interrupted.records))
    for (const { topic, partition, offset } of interrupted.records) {
      const message =
        'redelivering the record at which the previous loop exited. To mark it as processed, call `consumer.commit(record)`'
      this.#engine.world.logger.log('warn', message, { topic, partition, offset })
    }
    interrupted.clear()
  }

  /** Leaves the group after `maxPollIntervalMs` is exceeded, and rejoins when the handler returns. */
  async #onPollTimeout({ topic, partition }: AssignedPartition): Promise<void> {
    if (this.#state.kind !== 'active') return
    const { membership } = this.#state
    const { identity } = membership
    const stalled = { kind: 'stalled', membership: null } as const
    this.#enter(stalled)
    this.#pollTimer.stop()
    const { groupId, maxPollIntervalMs } = this.settings
    const message =
      `this consumer is leaving its group, because processing took longer than ${maxPollIntervalMs} ms. Its partitions will be reassigned. ` +
      'Speed up the handler, or raise `maxPollIntervalMs`'
    this.#engine.world.logger.log('error', message, { groupId, topic, partition })
    const removed = [...this.#fetcher.partitions.values()]
    try {
      await this.#drop(this.owned, identity)
    } finally {
      await membership.leave(`processing ${topic}-${partition} exceeded maxPollIntervalMs`)
    }
    while (!this.#isClosing && (await this.#feed.settle(removed, SETTLE_TIMEOUT_MS)));
    const isStillStalled = (this.#state as MemberState) === stalled
    if (isStillStalled && !this.#feed.stopped) this.#start(membership instanceof ConsumerMember)
  }

  /** Commits all processed records, and leaves the group. */
  async close(): Promise<void> {
    this.#enter({ kind: 'draining', membership: this.#state.membership })
    this.#closeTimeouts.start()
    this.#topicsTimer?.cancel()
    this.#commitTimer?.cancel()
    this.#joinTimer?.cancel()
    this.#refresher.stop()
    this.#pollTimer.stop()
    await this.#feed.settle([...this.#fetcher.partitions.values()], 0.8 * this.settings.rebalanceTimeoutMs)
    const mayCommit = await this.#commitBeforeLeaving()
    const { membership } = this.#state
    this.#enter({ kind: 'leaving', membership, mayCommit })
    await (membership === null ? this.revoked(this.owned) : membership.leave())
  }

  /** Returns false if the coordinator is unreachable. */
  async #commitBeforeLeaving(): Promise<boolean> {
    try {
      await this.commits.commitProcessed(this.settings.autoCommit ? [...this.#fetcher.partitions.values()] : [])
      return true
    } catch (error) {
      // After any other error, `revoked` makes the last attempt, and logs its failure.
      if (isOutage(error)) this.#logCommitFailure(error)
      return !isOutage(error)
    }
  }

  commitAllProcessed(): Promise<void> {
    return this.commits.commitProcessed([...this.#fetcher.partitions.values()])
  }

  /** Commits offsets that the application has chosen. Returns those that `RewindGuard` has not skipped. */
  async commit(offsets: readonly OffsetAndMetadata[]): Promise<readonly OffsetAndMetadata[]> {
    const sent = await this.commits.commit(offsets)
    this.interrupted.skipCommitted(sent)
    return sent
  }

  committed(partitions: readonly TopicPartition[]): Promise<(OffsetAndMetadata | null)[]> {
    return fetchCommitted(this.#engine, this.settings.groupId, partitions)
  }

  async assigned(partitions: readonly TopicPartition[]): Promise<void> {
    if (partitions.length > 0) this.#joinTimer?.cancel()
    await this.read(partitions, () => this.#awaitCallback(this.settings.hooks.onPartitionsAssigned?.(partitions)))
  }

  unsubscribed(assigned: readonly string[], subscribed: readonly string[]): void {
    this.settings.hooks.onUnsubscribedTopics?.(assigned, subscribed)
  }

  /** Begins to read partitions at the committed offsets. No record is delivered before `ready` resolves. */
  async read(partitions: readonly TopicPartition[], ready: () => unknown = () => {}): Promise<void> {
    const former = this.#starts.takeLost(partitions)
    const { sessionTimeoutMs, rebalanceTimeoutMs } = this.settings
    if (former.size > 0) {
      await this.#feed.settle([...former.values()], Math.min(sessionTimeoutMs, rebalanceTimeoutMs / 2))
    }
    const committed = await this.#fetchStartOffsets(partitions)
    this.#assignmentVersion++
    const added = partitions.map((topicPartition, i) => {
      const assigned = this.#starts.open(
        topicPartition,
        committed[i]!,
        former.get(keyOf(topicPartition.topic, topicPartition.partition)),
      )
      assigned.isDeliverySuspended = true
      this.#assignedAtVersion.set(assigned, this.#assignmentVersion)
      this.#fetcher.add(assigned)
      return assigned
    })
    this.#suspendUnsubscribed()
    // Commit now, because the next record may outlast the session, too.
    if (former.size > 0) await this.#tryCommit(added)
    await ready()
    if (this.settings.commitStartOffsets) this.#commitStarts(added)
    for (const assigned of added) assigned.isDeliverySuspended = this.#feed.stopped
    this.#fetcher.wake()
  }

  /** With `latest`, a process that stops before its first commit would otherwise restart at a later end. */
  #commitStarts(partitions: readonly AssignedPartition[]): void {
    const latest = partitions.filter(
      ({ topic, progress }) => progress.committed < 0 && resetPolicyOf(this.#fetchSettings, topic) === 'latest',
    )
    if (latest.length === 0 || this.#feed.stopped) return
    const unresolved = latest.filter(({ start }) => start !== null)
    const lookup = resolveOffsets(this.#engine, unresolved, this.#fetchSettings).then(() => this.#fetcher.wake())
    const committed = this.#refresher.initialize(latest, this.#engine.deadline(COMMIT_TIMEOUT_MS).within(lookup))
    // The next automatic commit includes the start offsets.
    const level = this.settings.autoCommit ? 'info' : 'warn'
    committed.catch((error: unknown) => this.#log(level, 'failed to commit the start offsets', toError(error).message))
  }

  /** Fetches committed offsets and fresh metadata. Like fetches and heartbeats, it outlasts an outage of any length. */
  async #fetchStartOffsets(partitions: readonly TopicPartition[]): Promise<(OffsetAndMetadata | null)[]> {
    const topics = partitions.map(({ topic }) => topic)
    for (;;) {
      try {
        const metadataRefresh = topics.length === 0 ? null : this.#engine.refresh(topics)
        const lookups = Promise.all([this.committed(partitions), metadataRefresh])
        const [committed] = await this.#closeTimeouts.limit(lookups, COMMIT_TIMEOUT_MS)
        return committed
      } catch (error) {
        if (!isOutage(error) || this.#isClosing) throw error
        this.#log('warn', 'failed to fetch committed offsets; retrying', toError(error).message)
        await sleep(this.#engine.world.clock, OUTAGE_BACKOFF_MS)
      }
    }
  }

  async revoked(partitions: readonly TopicPartition[]): Promise<void> {
    if (partitions.length === 0) return
    const removed = this.#findAssigned(partitions)
    const { autoCommit, rebalanceTimeoutMs } = this.settings
    // The remaining time is for the commit and for the application.
    const timedOut = await this.#feed.settle(removed, this.#state.kind === 'leaving' ? 0 : 0.8 * rebalanceTimeoutMs)
    if (timedOut) {
      this.#log(
        'warn',
        'timed out waiting for processing to finish on revoked partitions; another member will process their records again',
      )
    }
    const mayCommit = this.#state.kind !== 'leaving' || this.#state.mayCommit
    // Without `autoCommit`, the application's last commits may still be in the queue.
    if (mayCommit) await (autoCommit ? this.#tryCommit(removed) : this.commits.drain(0.1 * rebalanceTimeoutMs))
    await this.#awaitCallback(this.settings.hooks.onPartitionsRevoked?.(partitions))
    if (mayCommit && this.#isClosing && this.#state.membership instanceof ConsumerMember) {
      await this.#refresher.refresh(removed)
    }
    this.#remove(removed, this.identity)
  }

  async lost(partitions: readonly TopicPartition[], failure?: Error): Promise<void> {
    if (partitions.length === 0) return
    if (failure !== undefined) {
      // The application receives `failure`, which a second error must not replace.
      return await this.#drop(partitions, this.identity).catch((error: unknown) =>
        this.#log('warn', '`onPartitionsLost` failed', toError(error).message),
      )
    }
    const reason =
      'the coordinator may not have received a heartbeat within the session timeout. Look for network faults, and for code that ' +
      'blocks the event loop: no heartbeat is sent while it runs. Move such code to a worker thread, or raise the session timeout'
    this.#log(
      'warn',
      'the group has removed this consumer, so other members may process its last records again',
      reason,
    )
    await this.#drop(partitions, this.identity)
  }

  async #drop(partitions: readonly TopicPartition[], identity: ConsumerGroupMetadata): Promise<void> {
    const removed = this.#findAssigned(partitions)
    if (!this.#mayUseTransactions || this.keepsLostProgress) {
      this.#starts.rememberLost(removed, this.settings.maxPollIntervalMs + SETTLE_TIMEOUT_MS)
    }
    this.#remove(removed, identity)
    if (partitions.length > 0) await this.#awaitCallback(this.settings.hooks.onPartitionsLost?.(partitions))
  }

  /** Awaits a rebalance callback. The wait is bounded after `close`, because the callback may itself await `close`. */
  async #awaitCallback(result: unknown): Promise<void> {
    if (result === undefined) return
    const work = Promise.resolve(result)
    const timedOut = this.#closeTimeouts.limit(work, this.settings.rebalanceTimeoutMs).catch(() => {})
    await Promise.race([work, timedOut])
  }

  failed(error: Error): void {
    // A streams group keeps its first topology. If it has no members, the classic protocol replaces it, and the offsets
    // stay.
    const refusesTopology =
      this.settings.streamsGroup !== null &&
      error instanceof KafkaError &&
      error.errorCode === ErrorCode.INVALID_REQUEST
    if (
      error instanceof KafkaError &&
      (CLASSIC_FALLBACK_ERRORS.has(error.errorCode) || refusesTopology) &&
      this.settings.protocol === 'auto' &&
      this.#state.kind === 'active' &&
      this.#state.membership instanceof ConsumerMember
    ) {
      if (refusesTopology) {
        this.#log(
          'warn',
          'the streams group protocol rejected this topology; falling back to a classic group',
          error.message,
        )
      }
      this.#start(false)
      return
    }
    const state = this.#state
    if (isClosing(state)) this.#enter({ ...state, membership: null })
    else if (state.kind === 'active' || state.kind === 'stalled') this.#enter(IDLE)
    this.#pollTimer.stop()
    this.#refresher.stop()
    this.#joinTimer?.cancel()
    this.#topicsTimer?.cancel()
    this.#fetcher.fail(error)
  }

  #remove(partitions: readonly AssignedPartition[], identity: ConsumerGroupMetadata): void {
    this.#rewindGuard.watch(partitions)
    for (const partition of partitions) {
      if (partition.progress.isInUse) this.#revokedInProgress.push({ partition, identity })
      this.#fetcher.remove(partition)
    }
  }

  #findAssigned(partitions: readonly TopicPartition[]): AssignedPartition[] {
    return partitions.flatMap(({ topic, partition }) => this.#fetcher.partitions.get(keyOf(topic, partition)) ?? [])
  }

  #tryCommit(partitions: readonly AssignedPartition[]): Promise<void> {
    return this.commits.commitProcessed(partitions).catch((error: unknown) => this.#logCommitFailure(error))
  }

  #withRetryMetadata(offset: OffsetAndMetadata): OffsetAndMetadata {
    const { retry } = this.#feed
    if (retry === null || !retry.owns(offset.topic)) return offset
    return { ...offset, metadata: retryCommitMetadata(this.#topics.filter((topic) => !retry.owns(topic))) }
  }

  #claim(): Claim {
    const { membership } = this.#state
    const version = this.#assignmentVersion
    const isHeld = ({ topic, partition }: TopicPartition): boolean => {
      const assigned = this.#fetcher.partitions.get(keyOf(topic, partition))
      return assigned !== undefined && (this.#assignedAtVersion.get(assigned) ?? 0) <= version
    }
    return {
      identity: this.identity,
      holds: (partitions) => this.#state.membership === membership && partitions.every(isHeld),
    }
  }

  /** A classic generation is incomplete for a whole session if the group's leader dies during the rebalance. */
  async #awaitGeneration(): Promise<void> {
    const pending = this.#state.kind === 'active' ? this.#state.membership.pendingSync : undefined
    if (pending !== undefined) await settledWithin(this.#engine.world.clock, this.settings.rebalanceTimeoutMs, pending)
  }

  startAutoCommit(minDelayMs = 0): void {
    const { autoCommit, autoCommitIntervalMs } = this.settings
    if (!autoCommit || this.#isClosing || this.#commitTimer !== null) return
    // A consumer that uses `assign` has no membership, so its offsets would expire even while it runs.
    if (this.#state.kind === 'idle') this.#refresher.start()
    this.#commitTimer = this.#engine.world.clock.schedule(Math.max(autoCommitIntervalMs, minDelayMs), () => {
      void this.#tryCommit([...this.#fetcher.partitions.values()]).then(() => {
        this.#commitTimer = null
        this.startAutoCommit(this.#feed.outputs?.failure ? COMMIT_BACKOFF_MS : 0)
      })
    })
  }

  #watchTopics(resolveTopics: () => Promise<readonly string[]>): void {
    const { metadataMaxAgeMs = DEFAULT_METADATA_MAX_AGE_MS } = this.#engine.options
    this.#topicsTimer = this.#engine.world.clock.schedule(metadataMaxAgeMs, () => {
      const version = this.#subscriptionVersion
      resolveTopics()
        .catch(() => this.#topics)
        .then((topics) => {
          if (this.#state.kind === 'idle' || this.#feed.stopped) return
          if (version === this.#subscriptionVersion) this.#setTopics(topics)
          this.#watchTopics(resolveTopics)
        })
        .catch((error: unknown) => this.failed(error as Error))
    })
  }

  #logCommitFailure(error: unknown): void {
    const reason = error instanceof Error ? error.message : String(error)
    // This is only temporary if the group is rebalancing. The next commit includes the same records.
    const level = isNotMember(error) ? 'info' : 'warn'
    this.#log(
      level,
      'failed to commit offsets; if this consumer stops now, some records will be processed again',
      reason,
    )
  }

  #log(level: 'info' | 'warn', message: string, reason?: string): void {
    const { groupId } = this.settings
    this.#engine.world.logger.log(level, message, reason === undefined ? { groupId } : { groupId, reason })
  }
}

/**
 * After these errors, the consumer tries the classic protocol instead of the new one. GROUP_ID_NOT_FOUND: the group has
 * members with the classic protocol, and the broker cannot convert it. UNSUPPORTED_VERSION: the cluster's feature
 * `group.version` is 0.
 */
const CLASSIC_FALLBACK_ERRORS: ReadonlySet<number> = new Set([
  ErrorCode.GROUP_ID_NOT_FOUND,
  ErrorCode.UNSUPPORTED_VERSION,
])
const OUTAGE_BACKOFF_MS = 100
const RESOLVED = Promise.resolve()
/** Longer than an ordinary rebalance, which takes up to two heartbeat intervals of 5 s. */
const JOIN_NOTICE_MS = 11_000
/** Arbitrary, because the wait is repeated. */
const SETTLE_TIMEOUT_MS = 60_000
