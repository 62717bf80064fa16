import { settledWithin, sleep, type Timer, ZERO_UUID } from '@ottla/base'
import { ErrorCode } from '@ottla/protocol'
import type { TopicPartition } from '../../engine/call-leaders.ts'
import type { Engine } from '../../engine/engine.ts'
import { DEFAULT_METADATA_MAX_AGE_MS } from '../../engine/options.ts'
import { isOutage, KafkaError, toError } from '../../errors.ts'
import { type AssignedPartition, keyOf } from '../assigned-partition.ts'
import type { Feed } from '../feed.ts'
import type { Fetcher } from '../fetcher.ts'
import { type FetchSettings, resetPolicyOf } from '../options.ts'
import type { ConsumerRecord } from '../record.ts'
import { resolveOffsets } from '../start-offsets.ts'
import { retryCommitMetadata } from '../stranded-retries.ts'
import { ClassicMember } from './classic-member.ts'
import { CloseTimeouts } from './close-timeouts.ts'
import { servesConsumerProtocol } from './consumer-heartbeats.ts'
import { ConsumerMember } from './consumer-member.ts'
import { commitOffsets, fetchCommitted, isNotMember, type OffsetAndMetadata } from './group-offsets.ts'
import { GroupStarts } from './group-starts.ts'
import { InterruptedRecords } from './interrupted-records.ts'
import { type Assignee, type ConsumerGroupMetadata, type Membership, transactionalCommitters } from './membership.ts'
import { OffsetRefresher } from './offset-refresher.ts'
import type { GroupSettings } from './options.ts'
import { PollTimer } from './poll-timer.ts'
import { RewindGuard, SKIPPED_REWIND_MESSAGE } from './rewind-guard.ts'
import { StreamsHeartbeats, servesStreamsProtocol } from './streams-heartbeats.ts'

/** Connects a consumer to its group: applies assignments and commits processed records. */
export class GroupSession implements Assignee {
  readonly #engine: Engine
  readonly #settings: GroupSettings
  readonly #fetchSettings: FetchSettings
  readonly #fetcher: Fetcher
  readonly #feed: Feed<ConsumerRecord<unknown, unknown>>
  #membership: Membership | null = null
  #joined: Promise<void> | null = null
  #topics: readonly string[] = []
  /** Counts calls of `subscribe`, each of which invalidates a resolution of topics that is in progress. */
  #subscriptionVersion = 0
  commitCount = 0
  /** Set by a caller that commits all processed records itself, in place of `autoCommit`. */
  keepsLostProgress = false
  readonly interrupted: InterruptedRecords = new InterruptedRecords()
  readonly #refresher: OffsetRefresher
  #joinTimer: Timer | null = null
  /** Revoked partitions whose records are still being processed. */
  #revokedInProgress: { readonly partition: AssignedPartition; readonly identity: ConsumerGroupMetadata }[] = []
  /** Counts assignments, and remembers which one has added each partition. */
  #assignmentVersion = 0
  readonly #assignedAtVersion = new WeakMap<AssignedPartition, number>()
  /** The offset most recently requested for each partition, by `keyOf`. */
  readonly #latestCommits = new Map<string, OffsetAndMetadata>()
  #closed = false
  #commitTimer: Timer | null = null
  #topicsTimer: Timer | null = null
  readonly #pollTimer: PollTimer
  readonly #starts: GroupStarts
  readonly #rewindGuard: RewindGuard
  readonly #closeTimeouts: CloseTimeouts
  /** True if the commit in `close` found the coordinator unreachable, so that another would only delay the close. */
  #hasAbandonedCommit = false
  /** True after `close` has waited for the current records. */
  #hasDrained = false
  /** True while this consumer stays out of the group, because a handler has exceeded `maxPollIntervalMs`. */
  hasPollTimedOut = false

  constructor(
    engine: Engine,
    settings: GroupSettings,
    fetch: FetchSettings,
    fetcher: Fetcher,
    feed: Feed<ConsumerRecord<unknown, unknown>>,
    rewindGuard?: RewindGuard,
  ) {
    this.#engine = engine
    this.#settings = settings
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
    this.#refresher = new OffsetRefresher({
      clock,
      partitions: fetcher.partitions,
      mayUseTransactions: !settings.autoCommit,
      committed: (partitions) => engine.deadline(REFRESH_TIMEOUT_MS).within(this.committed(partitions)),
      commit: (offsets) => this.#sendCommit(offsets, REFRESH_TIMEOUT_MS),
      onError: (error) =>
        this.#log('info', 'failed to refresh the offsets of quiet partitions', toError(error).message),
      onReleased: () => feed.wake(),
    })
    this.#pollTimer = new PollTimer(clock, settings.maxPollIntervalMs, fetcher.partitions, (partition) => {
      this.#onPollTimeout(partition).catch((error: unknown) => this.failed(error as Error))
    })
  }

  get identity(): ConsumerGroupMetadata {
    const { groupId, groupInstanceId } = this.#settings
    return this.#membership?.identity ?? { groupId, memberId: '', generationId: -1, groupInstanceId }
  }

  /**
   * The identity exposed to the application. While records of revoked partitions are in progress, it remains the
   * identity under which they were delivered, so that the group rejects their offsets.
   */
  exportMetadata(): ConsumerGroupMetadata {
    this.#revokedInProgress = this.#revokedInProgress.filter(({ partition }) => partition.isInUse)
    const former = this.#revokedInProgress[0]?.identity
    const metadata = { ...(former ?? this.identity) }
    const version = this.#assignmentVersion
    transactionalCommitters.set(metadata, async (requested, send) => {
      const offsets = this.#feed.committable(requested, true)
      if (offsets.length === 0) return
      const mayRetry = (): boolean => former === undefined && this.#hasOwnedSince(version, offsets)
      await this.#retryInNextGeneration(metadata, mayRetry, (identity) => send(identity, offsets))
    })
    return metadata
  }

  get isJoining(): boolean {
    return this.#joined !== null && this.#membership?.isStable !== true
  }

  get owned(): readonly TopicPartition[] {
    return Array.from(this.#fetcher.partitions.values(), ({ topic, partition }) => ({ topic, partition }))
  }

  /** Joins the group. `resolveTopics` returns the current topics, because new topics may match a pattern. */
  join(resolveTopics: () => Promise<readonly string[]>): Promise<void> {
    this.#joined ??= this.#join(resolveTopics).catch((error: unknown) => {
      this.#joined = null
      throw error
    })
    return this.#joined
  }

  async #join(resolveTopics: () => Promise<readonly string[]>): Promise<void> {
    const version = this.#subscriptionVersion
    const topics = await resolveTopics()
    await this.#starts.recordInitialTopics(topics)
    if (this.#closed) return
    const { groupId, protocol, streamsGroup } = this.#settings
    const serves = streamsGroup === null ? servesConsumerProtocol : servesStreamsProtocol
    const usesServerAssignment =
      protocol === 'consumer' || (protocol === 'auto' && (await serves(this.#engine, groupId)))
    if (this.#closed) return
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
    this.#membership?.subscribe(topics)
  }

  /** The group needs a rebalance to revoke partitions, and may meanwhile still assign some of the former topics. */
  #suspendUnsubscribed(): void {
    if (this.#subscriptionVersion === 0 || this.#joined === null) return
    const subscribed = new Set(this.#topics)
    for (const partition of this.#fetcher.partitions.values()) {
      partition.setUnsubscribed(!subscribed.has(partition.topic))
    }
    this.#fetcher.wake()
    this.#feed.wake()
  }

  #start(usesServerAssignment: boolean): void {
    const { lane, clientRack } = this.#fetchSettings
    const options = { ...this.#settings, clientRack, lane: `${lane}-group` }
    const { streamsGroup } = options
    const heartbeats = streamsGroup === null ? undefined : new StreamsHeartbeats(this.#engine, options, streamsGroup)
    this.#membership = usesServerAssignment
      ? new ConsumerMember(this.#engine, options, this.#topics, this, heartbeats)
      : new ClassicMember(this.#engine, options, this.#topics, this.#settings.assignors, this)
    this.hasPollTimedOut = false
    this.#membership.start()
    this.#pollTimer.start()
    if (usesServerAssignment) this.#refresher.start()
    this.#joinTimer ??= this.#engine.world.clock.schedule(JOIN_NOTICE_MS, () => this.#explainWait())
  }

  #explainWait(): void {
    if (this.#membership === null || this.#feed.stopped || this.#topics.length === 0) return
    const crashed =
      'A member that was killed keeps its partitions until its session expires, after 45 s by default. Close consumers on SIGINT and SIGTERM to avoid this'
    if (this.#membership.isStable) {
      this.#log('warn', `waiting for partitions: the group has assigned all of them to other members. ${crashed}`)
    } else {
      this.#log('warn', `waiting to join the group: its coordinator or another member has not responded. ${crashed}`)
    }
  }

  /** Call before a new reader starts. A transaction may have committed the last record of the previous loop. */
  async resumeInterrupted(): Promise<void> {
    const { interrupted } = this
    interrupted.skipCommitted(this.#settings.autoCommit ? [] : await this.committed(interrupted.records))
    for (const { topic, partition, offset } of interrupted.records) {
      const message =
        'redelivering the record at which the previous loop exited. To mark it as processed, call `consumer.commit(record)`'
      this.#engine.world.logger.log('warn', message, { topic, partition, offset })
    }
    interrupted.clear()
  }

  /** Leaves the group after `maxPollIntervalMs` is exceeded, and rejoins when the handler returns. */
  async #onPollTimeout({ topic, partition }: AssignedPartition): Promise<void> {
    const membership = this.#membership
    if (membership === null || this.#closed) return
    this.#pollTimer.stop()
    this.hasPollTimedOut = true
    const { identity } = membership
    this.#membership = null
    const { groupId, maxPollIntervalMs } = this.#settings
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
    while (!this.#closed && (await this.#feed.settle(removed, SETTLE_TIMEOUT_MS)));
    if (!this.#closed && !this.#feed.stopped) this.#start(membership instanceof ConsumerMember)
  }

  /** Commits all processed records, and leaves the group. */
  async close(): Promise<void> {
    this.#closed = true
    this.#closeTimeouts.start()
    this.#topicsTimer?.cancel()
    this.#commitTimer?.cancel()
    this.#joinTimer?.cancel()
    this.#refresher.stop()
    this.#pollTimer.stop()
    if (this.#membership === null) return await this.revoked(this.owned)
    // Leaving stops the heartbeats, and a handler needs the membership for its last commit.
    await this.#feed.settle([...this.#fetcher.partitions.values()], 0.8 * this.#settings.rebalanceTimeoutMs)
    this.#hasDrained = true
    if (this.#settings.autoCommit) await this.#commitBeforeLeaving()
    // The membership may have failed meanwhile.
    await (this.#membership as Membership | null)?.leave()
  }

  async #commitBeforeLeaving(): Promise<void> {
    try {
      await this.commitAllProcessed()
    } catch (error) {
      this.#hasAbandonedCommit = isOutage(error)
      // Otherwise `revoked` makes the last attempt, and logs its error.
      if (this.#hasAbandonedCommit) this.#logCommitFailure(error)
    }
  }

  commitAllProcessed(): Promise<void> {
    return this.#commitProcessed([...this.#fetcher.partitions.values()])
  }

  /** Commits offsets that the application has chosen. Returns those that `RewindGuard` has not skipped. */
  async commit(offsets: readonly OffsetAndMetadata[]): Promise<readonly OffsetAndMetadata[]> {
    const sent = await this.#rewindGuard.commit(offsets, {
      committed: (partitions) => this.committed(partitions),
      send: (safe) => this.#commit(safe),
    })
    for (const { topic, partition, offset } of sent) {
      const assigned = this.#fetcher.partitions.get(keyOf(topic, partition))
      if (assigned !== undefined) assigned.committed = offset
    }
    this.interrupted.skipCommitted(sent)
    return sent
  }

  committed(partitions: readonly TopicPartition[]): Promise<(OffsetAndMetadata | null)[]> {
    return fetchCommitted(this.#engine, this.#settings.groupId, partitions)
  }

  async assigned(partitions: readonly TopicPartition[]): Promise<void> {
    if (partitions.length > 0) this.#joinTimer?.cancel()
    await this.read(partitions, () => this.#awaitCallback(this.#settings.hooks.onPartitionsAssigned?.(partitions)))
  }

  unsubscribed(assigned: readonly string[], subscribed: readonly string[]): void {
    this.#settings.hooks.onUnsubscribedTopics?.(assigned, subscribed)
  }

  /** Begins to read partitions at the committed offsets. No record is delivered before `ready` resolves. */
  async read(partitions: readonly TopicPartition[], ready: () => unknown = () => {}): Promise<void> {
    const former = this.#starts.takeLost(partitions)
    const { sessionTimeoutMs, rebalanceTimeoutMs } = this.#settings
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
    if (former.size > 0) await this.#commitProcessed(added).catch((error: unknown) => this.#logCommitFailure(error))
    await ready()
    if (this.#settings.commitStartOffsets) this.#commitStarts(added)
    for (const assigned of added) assigned.isDeliverySuspended = this.#feed.stopped
    this.#fetcher.wake()
  }

  /** With `latest`, a process that stops before its first commit would otherwise restart at a later end. */
  #commitStarts(partitions: readonly AssignedPartition[]): void {
    const latest = partitions.filter(
      ({ topic, committed }) => committed < 0 && resetPolicyOf(this.#fetchSettings, topic) === 'latest',
    )
    if (latest.length === 0 || this.#feed.stopped) return
    const unresolved = latest.filter(({ start }) => start !== null)
    const lookup = resolveOffsets(this.#engine, unresolved, this.#fetchSettings).then(() => this.#fetcher.wake())
    const committed = this.#settings.autoCommit
      ? lookup.then(async () => {
          if (this.#feed.stopped) return
          await this.#commitProcessed(latest.filter(({ removedAtVersion }) => removedAtVersion < 0))
        })
      : this.#refresher.initialize(latest, this.#engine.deadline(COMMIT_TIMEOUT_MS).within(lookup))
    // The next automatic commit includes the start offsets.
    const level = this.#settings.autoCommit ? 'info' : 'warn'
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
        if (!isOutage(error) || this.#closed) throw error
        this.#log('warn', 'failed to fetch committed offsets; retrying', toError(error).message)
        await sleep(this.#engine.world.clock, OUTAGE_BACKOFF_MS)
      }
    }
  }

  async revoked(partitions: readonly TopicPartition[]): Promise<void> {
    if (partitions.length === 0) return
    const removed = this.#findAssigned(partitions)
    // The remaining time is for the commit and for the application.
    const timedOut = await this.#feed.settle(removed, this.#hasDrained ? 0 : 0.8 * this.#settings.rebalanceTimeoutMs)
    if (timedOut) {
      this.#log(
        'warn',
        'timed out waiting for processing to finish on revoked partitions; another member will process their records again',
      )
    }
    if (this.#settings.autoCommit && !this.#hasAbandonedCommit) {
      await this.#commitProcessed(removed).catch((error: unknown) => this.#logCommitFailure(error))
    }
    await this.#awaitCallback(this.#settings.hooks.onPartitionsRevoked?.(partitions))
    if (this.#closed && this.#membership instanceof ConsumerMember && !this.#hasAbandonedCommit) {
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
    // Without `autoCommit`, a processed record is not final: it may be part of a transaction that is now aborted.
    if (this.#settings.autoCommit || this.keepsLostProgress) {
      this.#starts.rememberLost(removed, this.#settings.maxPollIntervalMs + SETTLE_TIMEOUT_MS)
    }
    this.#remove(removed, identity)
    if (partitions.length > 0) await this.#awaitCallback(this.#settings.hooks.onPartitionsLost?.(partitions))
  }

  /** Awaits a rebalance callback. The wait is bounded after `close`, because the callback may itself await `close`. */
  async #awaitCallback(result: unknown): Promise<void> {
    if (result === undefined) return
    const work = Promise.resolve(result)
    const timedOut = this.#closeTimeouts.limit(work, this.#settings.rebalanceTimeoutMs).catch(() => {})
    await Promise.race([work, timedOut])
  }

  failed(error: Error): void {
    // A streams group keeps its first topology. If it has no members, the classic protocol replaces it, and the offsets
    // stay.
    const refusesTopology =
      this.#settings.streamsGroup !== null &&
      error instanceof KafkaError &&
      error.errorCode === ErrorCode.INVALID_REQUEST
    if (
      error instanceof KafkaError &&
      (CLASSIC_FALLBACK_ERRORS.has(error.errorCode) || refusesTopology) &&
      this.#settings.protocol === 'auto' &&
      this.#membership instanceof ConsumerMember &&
      !this.#closed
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
    this.#membership = null
    this.#joined = null
    this.#pollTimer.stop()
    this.#refresher.stop()
    this.#joinTimer?.cancel()
    this.#topicsTimer?.cancel()
    this.#fetcher.fail(error)
  }

  #remove(partitions: readonly AssignedPartition[], identity: ConsumerGroupMetadata): void {
    this.#rewindGuard.watch(partitions)
    for (const partition of partitions) {
      if (partition.isInUse) this.#revokedInProgress.push({ partition, identity })
      this.#latestCommits.delete(partition.key)
      this.#fetcher.remove(partition)
    }
  }

  #findAssigned(partitions: readonly TopicPartition[]): AssignedPartition[] {
    return partitions.flatMap(({ topic, partition }) => this.#fetcher.partitions.get(keyOf(topic, partition)) ?? [])
  }

  async #commitProcessed(partitions: readonly AssignedPartition[]): Promise<void> {
    const due = partitions.filter(({ processed, committed }) => processed >= 0 && processed !== committed)
    const offsets = due.map(({ topic, partition, processed, processedEpoch }) => ({
      topic,
      partition,
      offset: processed,
      leaderEpoch: processedEpoch,
    }))
    const ids = due.map(({ topicId }) => topicId)
    await this.#commit(offsets, COMMIT_TIMEOUT_MS)
    for (const [i, partition] of due.entries()) {
      if (partition.topicId === ids[i]) partition.committed = offsets[i]!.offset
    }
  }

  #commit(offsets: readonly OffsetAndMetadata[], totalTimeoutMs?: number): Promise<void> {
    return this.#refresher.exclude(() => this.#sendCommit(offsets, totalTimeoutMs))
  }

  async #sendCommit(offsets: readonly OffsetAndMetadata[], totalTimeoutMs?: number): Promise<void> {
    const assigned = this.#findAssigned(offsets)
    const topicIds = new Map(assigned.map(({ topic, topicId }) => [topic, topicId]))
    const idOf = (topic: string) => topicIds.get(topic) ?? ZERO_UUID
    const version = this.#assignmentVersion
    for (const offset of offsets) {
      this.#latestCommits.set(keyOf(offset.topic, offset.partition), this.#withRetryMetadata(offset))
    }
    await this.#retryInNextGeneration(
      this.identity,
      () => this.#hasOwnedSince(version, offsets),
      (identity) => {
        // A retry must not undo a commit that has overtaken it.
        const latest = offsets.map(({ topic, partition }) => this.#latestCommits.get(keyOf(topic, partition))!)
        const commit = commitOffsets(this.#engine, identity, latest, totalTimeoutMs, idOf)
        return this.#closeTimeouts.limit(commit, COMMIT_TIMEOUT_MS)
      },
    )
    if (offsets.length > 0) this.commitCount++
  }

  #withRetryMetadata(offset: OffsetAndMetadata): OffsetAndMetadata {
    const { retry } = this.#feed
    if (retry === null || !retry.owns(offset.topic)) return offset
    return { ...offset, metadata: retryCommitMetadata(this.#topics.filter((topic) => !retry.owns(topic))) }
  }

  /**
   * A member keeps processing during an incremental rebalance, so its commits can arrive between two generations or
   * member epochs. `mayRetry` must be false once a partition has moved, because the new generation would let the commit
   * overwrite those of the next owner.
   */
  async #retryInNextGeneration(
    first: ConsumerGroupMetadata,
    mayRetry: () => boolean,
    commit: (identity: ConsumerGroupMetadata) => Promise<unknown>,
  ): Promise<void> {
    const { clock } = this.#engine.world
    for (let attempt = 1; ; attempt++) {
      try {
        await commit(attempt === 1 ? first : this.identity)
        return
      } catch (error) {
        const isStale = error instanceof KafkaError && GENERATION_ERRORS.has(error.errorCode)
        if (!isStale || attempt === GENERATION_ATTEMPTS || !mayRetry()) throw error
        await sleep(clock, attempt * GENERATION_BACKOFF_MS)
        // The generation is incomplete for a whole session if the group's leader dies during the rebalance.
        const pending = this.#closed ? undefined : this.#membership?.pendingSync
        if (pending !== undefined) await settledWithin(clock, this.#settings.rebalanceTimeoutMs, pending)
        if (!mayRetry()) throw error
      }
    }
  }

  #hasOwnedSince(assignmentVersion: number, partitions: readonly TopicPartition[]): boolean {
    const assigned = this.#findAssigned(partitions)
    return (
      this.#membership !== null &&
      assigned.length === partitions.length &&
      assigned.every((partition) => (this.#assignedAtVersion.get(partition) ?? Infinity) <= assignmentVersion)
    )
  }

  startAutoCommit(): void {
    const { autoCommit, autoCommitIntervalMs } = this.#settings
    if (!autoCommit || this.#closed || this.#commitTimer !== null) return
    // A consumer that uses `assign` has no membership, so its offsets would expire even while it runs.
    if (this.#joined === null) this.#refresher.start()
    this.#commitTimer = this.#engine.world.clock.schedule(autoCommitIntervalMs, () => {
      this.commitAllProcessed()
        .catch((error: unknown) => this.#logCommitFailure(error))
        .finally(() => {
          this.#commitTimer = null
          this.startAutoCommit()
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
          if (this.#joined === null || this.#feed.stopped) return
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
    const { groupId } = this.#settings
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
const COMMIT_TIMEOUT_MS = 10_000
const REFRESH_TIMEOUT_MS = 2000
/** Longer than an ordinary rebalance, which takes up to two heartbeat intervals of 5 s. */
const JOIN_NOTICE_MS = 11_000
const GENERATION_ERRORS: ReadonlySet<number> = new Set([
  ErrorCode.ILLEGAL_GENERATION,
  ErrorCode.REBALANCE_IN_PROGRESS,
  ErrorCode.STALE_MEMBER_EPOCH,
])
const GENERATION_ATTEMPTS = 5
const GENERATION_BACKOFF_MS = 50
/** Arbitrary, because the wait is repeated. */
const SETTLE_TIMEOUT_MS = 60_000
