import type { Address, Timer } from '@ottla/base'
import { sleep } from '@ottla/base'
import type { Exchange } from '@ottla/net'
import { ApiKey, LeaveGroupRequestType } from '@ottla/protocol'
import { keyOf } from '../../consumer/assigned-partition.ts'
import { Consumer as EngineConsumer } from '../../consumer/consumer.ts'
import type { OffsetAndMetadata } from '../../consumer/group/group-offsets.ts'
import { RewindGuard, SKIPPED_REWIND_MESSAGE } from '../../consumer/group/rewind-guard.ts'
import type { TopicPartition } from '../../engine/call-leaders.ts'
import { groupCoordinator } from '../../engine/destination.ts'
import type { OffsetToCommit } from '../../producer/transactions.ts'
import { Spans } from '../../tracing/spans.ts'
import type { Client } from '../client.ts'
import type { CommitListeners } from '../commit-listeners.ts'
import { reasonOf, reconnectError, throwBrokerError } from '../convert-error.ts'
import {
  type KafkaJSError,
  KafkaJSNonRetriableError,
  KafkaJSNumberOfRetriesExceeded,
  KafkaJSProtocolError,
} from '../errors.ts'
import { coerceFlag, coerceInteger } from '../loose-values.ts'
import { loadTopics } from '../metadata.ts'
import { type Retry, retryTimeOf } from '../retry.ts'
import type { ConsumerConfig, ConsumerEvents, ConsumerRunConfig } from '../types/consumer.ts'
import type { TopicPartitionOffset, TopicPartitions } from '../types/offsets.ts'
import { Committer } from './committer.ts'
import { finalError, isRestartable, requiresRejoin } from './crash.ts'
import { DeadLetters } from './dead-letters.ts'
import { FetchEvents } from './fetch-events.ts'
import { Handler } from './handler.ts'
import { engineOptions } from './options.ts'
import { OutageMonitor } from './outage-monitor.ts'
import { Pauses } from './pauses.ts'
import { offsetsOf, Progress } from './progress.ts'
import { RetryCounts } from './retry-counts.ts'
import { Subscriptions } from './subscriptions.ts'

export type Selection = { topic: string; partitions?: number[] }[]

/** What is recreated by each `run` and each restart. */
interface Run {
  readonly consumer: EngineConsumer
  readonly committer: Committer
  readonly handler: Handler
  readonly deadLetters: DeadLetters | null
  /** Replaced by each join. */
  retryCounts: RetryCounts
  hasJoined: boolean
}

/** A consumer's state between `run` and `stop`. Wraps a native consumer, which is recreated after each crash. */
export class Session {
  readonly #client: Client<ConsumerEvents>
  readonly #options: ConsumerConfig
  readonly #handlerRetry: Retry
  readonly #subscriptions = new Subscriptions()
  #pauses = new Pauses()
  /** The offsets of `seek` calls for partitions that the consumer does not have yet. */
  readonly #pendingSeeks = new Map<string, TopicPartitionOffset>()
  /**
   * Where the previous assignment ended, for partitions without a committed offset. Without `autoCommit`, nothing else
   * prevents a rebalance or a crash from moving them to a later end.
   */
  readonly #uncommittedPositions = new Map<string, { readonly topicId: string; readonly offset: number }>()
  readonly #progress: Progress
  readonly #rewindGuard: RewindGuard
  readonly #commitListeners: CommitListeners
  #consumer: EngineConsumer | null = null
  /** Outlasts `#consumer` while `stop` waits for handlers, which can still commit, seek and pause. */
  #run: Run | null = null
  #outageMonitor: OutageMonitor | null = null
  #restartTimer: Timer | null = null
  /** Resolves when the previous consumer has closed. */
  #closing: Promise<void> = Promise.resolve()
  /** The number of `stop` calls. */
  #stopCount = 0
  /** null unless the consumer has joined its group. */
  #fetchEvents: FetchEvents | null = null
  /** False if the application has no message handler. */
  #hasHandler = true
  /** CONNECT waits for a broker's response, or health checks would recover with each restart during an outage. */
  #isConnectPending = false
  /** The members that crashed in an outage, and so may not have left the group. Cleared by the next join. */
  readonly #abandonedMemberIds = new Set<string>()
  #rebalanceStartedAt = 0
  #onJoined: () => void = () => {}

  constructor(
    client: Client<ConsumerEvents>,
    options: ConsumerConfig,
    handlerRetry: Retry,
    commitListeners: CommitListeners,
  ) {
    this.#commitListeners = commitListeners
    this.#handlerRetry = handlerRetry
    this.#client = client
    this.#options = options
    this.#progress = new Progress(client.world.clock)
    this.#rewindGuard = new RewindGuard(({ topic, partition, offset }) =>
      client.logger.warn(SKIPPED_REWIND_MESSAGE, { topic, partition, offset: String(offset) }),
    )
  }

  get paused(): TopicPartitions[] {
    return this.#consumer === null ? [] : this.#pauses.among(this.#consumer.assignment)
  }

  async subscribe(subscription: Parameters<Subscriptions['add']>[0]): Promise<void> {
    if (this.#consumer !== null) {
      throw new KafkaJSNonRetriableError('Cannot subscribe to topic while consumer is running')
    }
    const create = coerceFlag(this.#options.allowAutoTopicCreation, true)
    await this.#subscriptions.add(subscription, (names) =>
      this.#client
        .run((engine) => (names.length === 0 ? engine.allTopics() : loadTopics(engine, names, create)))
        .catch(throwBrokerError),
    )
  }

  /**
   * Resolves when the group has given this consumer its partitions for the first time, or when the consumer has
   * crashed.
   */
  async run(config: ConsumerRunConfig): Promise<void> {
    const { groupId } = this.#options
    if (this.#consumer !== null) {
      this.#client.logger.warn('consumer#run was called, but the consumer is already running', { groupId })
      return
    }
    if (this.#options.deadLetterTopic !== undefined && !config.eachMessage) {
      throw new KafkaJSNonRetriableError('`deadLetterTopic` requires `eachMessage`')
    }
    this.#hasHandler = Boolean(config.eachMessage ?? config.eachBatch)
    if (!this.#hasHandler) {
      const message =
        'consumer#run was called without `eachMessage` and `eachBatch`, so this consumer reads no messages'
      this.#client.logger.warn(message, { groupId })
    }
    this.#uncommittedPositions.clear()
    await this.#start(config)
  }

  async stop(): Promise<void> {
    this.#restartTimer?.cancel()
    this.#stopCount++
    // A second call waits, too. Otherwise `disconnect` would close the connections before the last commit.
    await (this.#consumer === null ? this.#closing : this.#close(this.#consumer))
  }

  #close(consumer: EngineConsumer): Promise<void> {
    this.#consumer = null
    this.#outageMonitor?.close()
    this.#outageMonitor = null
    this.#fetchEvents?.close()
    this.#fetchEvents = null
    const closed = consumer
      .close()
      .finally(() => {
        if (this.#run?.consumer !== consumer) return
        this.#run.deadLetters?.close().catch(() => {})
        this.#run = null
        this.#commitListeners.delete(this.#onTransactionCommitted)
      })
      .then(() => {
        this.#emit('STOP')
        this.#client.logger.info('Stopped')
      })
    this.#closing = closed.catch(() => {})
    return closed
  }

  seek(position: TopicPartitionOffset): void {
    const { consumer, handler } = this.#requireRun()
    if (consumer.isAssigned(position)) handler.seek(consumer.assigned(position), startOf(position))
    else this.#pendingSeeks.set(`${position.topic}/${position.partition}`, position)
  }

  pause(selection: Selection, paused: boolean): void {
    const { consumer } = this.#requireRun()
    this.#pauses.change(selection, paused)
    const selected = selection.flatMap(
      ({ topic, partitions }) =>
        partitions?.map((partition) => ({ topic, partition })) ??
        consumer.assignment.filter((position) => position.topic === topic),
    )
    this.#applyPauses(
      consumer,
      selected.filter((position) => consumer.isAssigned(position)),
    )
  }

  async commit(offsets: readonly OffsetAndMetadata[]): Promise<void> {
    await this.#requireRun().committer.commitExplicitly(offsets)
  }

  /** A handler that has outlived its consumer must not overwrite the offsets of a restarted one. */
  #assertNotReplaced(consumer: EngineConsumer): void {
    if (consumer !== this.#run?.consumer) {
      throw new KafkaJSNonRetriableError('Cannot commit offsets, because the consumer has stopped')
    }
  }

  readonly #onTransactionCommitted = (groupId: string, offsets: readonly OffsetToCommit[]): void => {
    if (groupId === this.#options.groupId) this.#run?.committer.committedExplicitly(offsets)
  }

  /** Emits the events that KafkaJS has before requests. */
  handleRequest(apiKey: number, address: Address): void {
    if (apiKey === ApiKey.Fetch) this.#fetchEvents?.began(address)
    if (apiKey === ApiKey.ListOffsets && this.#run !== null) this.#run.committer.watchResets()
    if (apiKey !== ApiKey.JoinGroup || this.#consumer === null) return
    for (const memberId of this.#abandonedMemberIds) this.#removeMember(memberId)
    this.#emitRebalancing(this.#consumer)
  }

  /** Best effort. Otherwise the whole group would wait for that member's session to expire. */
  #removeMember(memberId: string): void {
    const { groupId } = this.#options
    const request = LeaveGroupRequestType.create({ groupId, memberId })
    // Later versions have another format, for several members.
    this.#client.engine
      .attempt(LeaveGroupRequestType, request, groupCoordinator(groupId), { maxVersion: 2 })
      .catch(() => {})
  }

  /** Emits the events that KafkaJS has after responses. */
  handleExchange({ apiKey, address, durationMs }: Exchange): void {
    if (this.#isConnectPending) {
      this.#isConnectPending = false
      this.#emit('CONNECT')
    }
    if (apiKey === ApiKey.Fetch) this.#fetchEvents?.ended(address, durationMs)
    if (apiKey === ApiKey.Heartbeat && this.#consumer !== null) {
      this.#emit('HEARTBEAT', this.#memberFields(this.#consumer))
    }
  }

  handleResponse(apiKey: number, response: unknown): void {
    this.#outageMonitor?.handleResponse(apiKey, response)
  }

  handleConnectionFailure(): void {
    void this.#outageMonitor?.check()
  }

  #requireRun(): Run {
    if (this.#run !== null) return this.#run
    throw new KafkaJSNonRetriableError('Consumer group was not initialized, consumer#run must be called first')
  }

  #emit(event: keyof ConsumerEvents, payload?: object): void {
    this.#client.events.emit(this.#client.events.names[event], payload)
  }

  #memberFields({ groupMetadata }: EngineConsumer): { groupId: string; memberId: string; groupGenerationId: number } {
    const { groupId, memberId, generationId } = groupMetadata
    return { groupId, memberId, groupGenerationId: generationId }
  }

  async #start(config: ConsumerRunConfig): Promise<void> {
    this.#client.reopen()
    const { engine, world, logger } = this.#client
    this.#pauses = new Pauses()
    this.#pendingSeeks.clear()
    this.#rebalanceStartedAt = world.clock.monotonic()
    const consumer: EngineConsumer = new EngineConsumer(engine, {
      ...engineOptions(this.#options, this.#subscriptions, engine, logger),
      isTraced: false,
      rewindGuard: this.#rewindGuard,
      onSkipped: (partition, firstOffset) => run.handler.handleSkipped(partition, firstOffset),
      onUnsubscribedTopics: (assigned, subscribed) => this.#onUnsubscribedTopics(consumer, assigned, subscribed),
      onPartitionsAssigned: (partitions) => this.#onAssigned(run, partitions),
      onPartitionsRevoked: async (partitions) => {
        await run.committer.commitOutstanding(this.#consumer === consumer)
        this.#onRevoked(run, partitions)
      },
      onPartitionsLost: (partitions) => this.#onRevoked(run, partitions),
    })
    const run = this.#createRun(consumer, config)
    this.#run = run
    this.#consumer = consumer
    this.#commitListeners.add(this.#onTransactionCommitted)
    let crashed = Promise.resolve()
    this.#outageMonitor = new OutageMonitor({
      engine,
      retry: this.#client.retry,
      groupId: this.#options.groupId,
      assignment: () => consumer.assignment,
      onOutage: (error, isCoordinatorReachable) => {
        const hasJoined = this.#fetchEvents !== null
        const { memberId } = consumer.groupMetadata
        if (memberId !== '') this.#abandonedMemberIds.add(memberId)
        crashed = this.#crash(consumer, config, hasJoined ? reconnectError(error) : error)
        // The final commit and LeaveGroup cannot succeed, and their retries would only delay the event.
        if (!isCoordinatorReachable) engine.close()
      },
    })
    logger.info('Starting')
    this.#isConnectPending = true
    await new Promise<void>((resolve) => {
      this.#onJoined = resolve
      void this.#consume(run, config)
        .then(() => crashed)
        .finally(resolve)
      // Without topics, the consumer does not join the group.
      if (this.#subscriptions.topics.length === 0) resolve()
    })
  }

  /** Called when the consumer gets partitions. Their messages are delivered after this function has returned. */
  #onAssigned(run: Run, partitions: readonly TopicPartition[]): void {
    const { consumer, committer, handler } = run
    run.retryCounts = new RetryCounts()
    run.hasJoined = true
    this.#progress.restartInterval()
    for (const partition of partitions.map((position) => consumer.assigned(position))) {
      const previous = this.#uncommittedPositions.get(partition.key)
      if (previous?.topicId === partition.topicId && partition.progress.committed < 0) {
        consumer.seek(partition, previous.offset)
      }
    }
    this.#uncommittedPositions.clear()
    // Unless the end is committed as the start, the next owner would skip the messages that arrive in between.
    committer.repositioned(
      partitions.map((position) => consumer.assigned(position)),
      ({ topic, progress }) =>
        progress.committed < 0 && this.#subscriptions.startOf(topic) === 'latest' ? 'assignedAtEnd' : 'assigned',
    )
    for (const position of partitions) {
      const name = `${position.topic}/${position.partition}`
      const pendingSeek = this.#pendingSeeks.get(name)
      this.#pendingSeeks.delete(name)
      if (pendingSeek !== undefined) handler.seek(consumer.assigned(position), startOf(pendingSeek))
    }
    this.#applyPauses(consumer, consumer.assignment)
    const { groupId, memberId, leaderId = '', assignor = '' } = consumer.groupMetadata
    const memberAssignment: Record<string, number[]> = {}
    // KafkaJS lists the topics in the order of their subscription.
    const { names } = this.#subscriptions
    const assignment = consumer.assignment.toSorted((a, b) => names.indexOf(a.topic) - names.indexOf(b.topic))
    for (const { topic, partition } of assignment) (memberAssignment[topic] ??= []).push(partition)
    const payload = {
      groupId,
      memberId,
      leaderId,
      isLeader: leaderId === memberId,
      memberAssignment,
      groupProtocol: assignor,
      duration: Math.round(this.#client.world.clock.monotonic() - this.#rebalanceStartedAt),
    }
    this.#abandonedMemberIds.clear()
    this.#emit('GROUP_JOIN', payload)
    this.#client.logger.namespace('ConsumerGroup').info('Consumer has joined the group', payload)
    const maxWaitTimeInMs = coerceInteger('maxWaitTimeInMs', this.#options.maxWaitTimeInMs) ?? 5000
    if (this.#consumer === consumer) {
      this.#fetchEvents ??= new FetchEvents(this.#client, consumer, maxWaitTimeInMs, () => committer.fetchBegan())
    }
    this.#onJoined()
  }

  #onUnsubscribedTopics(
    consumer: EngineConsumer,
    assignedTopics: readonly string[],
    topicsSubscribed: readonly string[],
  ): void {
    const { groupId, memberId, generationId } = consumer.groupMetadata
    const topicsNotSubscribed = assignedTopics.filter((topic) => !topicsSubscribed.includes(topic))
    const payload = { groupId, generationId, memberId, assignedTopics, topicsSubscribed, topicsNotSubscribed }
    this.#emit('RECEIVED_UNSUBSCRIBED_TOPICS', payload)
    this.#client.logger.namespace('ConsumerGroup').warn('Consumer group received unsubscribed topics', payload)
  }

  #onRevoked({ consumer, committer }: Run, partitions: readonly TopicPartition[]): void {
    committer.reset()
    for (const position of partitions) {
      const track = this.#progress.forget(position)
      if (track === undefined || track.next < 0 || track.assigned.progress.committed >= 0) continue
      if (this.#subscriptions.startOf(position.topic) === 'latest') {
        this.#uncommittedPositions.set(track.assigned.key, { topicId: track.topicId, offset: track.next })
      }
    }
    this.#emitRebalancing(consumer)
  }

  /** Emits REBALANCING once per rebalance, except for the first join. */
  #emitRebalancing(consumer: EngineConsumer): void {
    if (this.#consumer !== consumer || this.#fetchEvents === null) return
    this.#fetchEvents.close()
    this.#fetchEvents = null
    this.#rebalanceStartedAt = this.#client.world.clock.monotonic()
    const { groupId, memberId } = consumer.groupMetadata
    this.#client.logger.namespace('Runner').warn('The group is rebalancing, re-joining', { memberId })
    this.#emit('REBALANCING', { groupId, memberId })
  }

  #applyPauses(consumer: EngineConsumer, partitions: readonly TopicPartition[]): void {
    const isPaused = (position: TopicPartition): boolean => !this.#hasHandler || this.#pauses.has(position)
    consumer.pause(partitions.filter(isPaused))
    consumer.resume(partitions.filter((position) => !isPaused(position)))
  }

  #createRun(consumer: EngineConsumer, config: ConsumerRunConfig): Run {
    const { engine, world, logger } = this.#client
    if (config.autoCommit) consumer.keepLostProgress()
    const shared = { consumer, logger, progress: this.#progress }
    const committer = new Committer(config, {
      ...shared,
      assertRunning: () => this.#assertNotReplaced(consumer),
      onCommitted: (offsets) =>
        this.#emit('COMMIT_OFFSETS', { ...this.#memberFields(consumer), ...offsetsOf(offsets) }),
    })
    const { groupId, deadLetterTopic, allowAutoTopicCreation } = this.#options
    const deadLetters =
      deadLetterTopic === undefined
        ? null
        : new DeadLetters(
            engine,
            groupId,
            deadLetterTopic,
            this.#handlerRetry.retries,
            coerceFlag(allowAutoTopicCreation, true),
          )
    const handler = new Handler(config, {
      ...shared,
      committer,
      park: async (key, record, error) => {
        if (deadLetters === null) throw error
        await deadLetters.handleFailure(key, record, error)
        run.retryCounts.succeeded(key)
      },
      isRunning: () => this.#consumer === consumer,
      spans: new Spans(engine, groupId),
      clock: world.clock,
      emit: (event, payload) => this.#emit(event, payload),
      pause: (topic, partition) => {
        // Applications resume from timers, which can fire after this run has ended.
        const setPaused = (paused: boolean): void => {
          if (this.#consumer === consumer) this.pause([{ topic, partitions: [partition] }], paused)
        }
        setPaused(true)
        return () => setPaused(false)
      },
    })
    const run: Run = { consumer, committer, handler, deadLetters, retryCounts: new RetryCounts(), hasJoined: false }
    return run
  }

  /** Runs the consumer until `stop`, or until the application's handler has failed as often as `retry` allows. */
  async #consume(run: Run, config: ConsumerRunConfig): Promise<void> {
    const { consumer, handler } = run
    const { world } = this.#client
    const retry = this.#handlerRetry
    const isRunning = (): boolean => this.#consumer === consumer
    while (isRunning()) {
      try {
        const eachBatch = async (batch: Parameters<Handler['handle']>[0]): Promise<void> => {
          const key = keyOf(batch.topic, batch.partition)
          try {
            await handler.handle(batch)
            run.retryCounts.succeeded(key)
          } catch (error) {
            run.retryCounts.failed(key)
            throw error
          }
        }
        const concurrency = config.partitionsConsumedConcurrently ?? 1
        await consumer.run({ eachBatch, concurrency, autoResolve: false })
      } catch (error) {
        if (!isRunning()) return
        const reason = reasonOf(error)
        // KafkaJS does not wrap the error of its first join.
        if (!run.hasJoined && reason instanceof KafkaJSProtocolError && !reason.retriable) {
          return await this.#crash(consumer, config, reason)
        }
        if (requiresRejoin(reason)) {
          // The next heartbeat starts the rejoin. Until then, every commit would fail again.
          await sleep(world.clock, coerceInteger('heartbeatInterval', this.#options.heartbeatInterval) ?? 3000)
          continue
        }
        const { retryCount, needsBackoff } = run.retryCounts.take()
        const retryTime = retryTimeOf(retry, retryCount, world.random.float())
        const final = finalError(reason, retryCount, retryTime, retry.retries)
        if (final !== null) return await this.#crash(consumer, config, final)
        this.#client.logger.error(`Error while consuming: ${reason.message}`, { retryCount, retryTime })
        if (needsBackoff) await sleep(world.clock, retryTime)
      }
    }
  }

  async #crash(consumer: EngineConsumer, config: ConsumerRunConfig, error: KafkaJSError): Promise<void> {
    const { groupId } = this.#options
    const { logger, world, retry } = this.#client
    logger.error(`Crash: ${error.name}: ${error.message}`, { groupId, stack: error.stack })
    const stops = this.#stopCount
    await this.#close(consumer).catch((reason: unknown) => logger.warn(`Error while stopping: ${String(reason)}`))
    this.#client.disconnect()
    const restart = (await this.#mayRestart(error)) && this.#stopCount === stops
    this.#emit('CRASH', { error, groupId, restart })
    // A listener may have called `stop`.
    if (!restart || this.#stopCount !== stops) return
    const retryTime = error instanceof KafkaJSNumberOfRetriesExceeded ? error.retryTime : retry.initialRetryTime
    logger.error(`Restarting the consumer in ${retryTime}ms`, { groupId })
    this.#restartTimer = world.clock.schedule(retryTime, () => {
      if (this.#consumer !== null) return
      this.#start(config).catch((reason: unknown) => logger.error(`Restart failed: ${String(reason)}`, { groupId }))
    })
  }

  async #mayRestart(error: KafkaJSError): Promise<boolean> {
    if (!isRestartable(error)) return false
    const { restartOnFailure } = this.#handlerRetry
    try {
      return !restartOnFailure || (await restartOnFailure(error))
    } catch (failure) {
      this.#client.logger.error('`restartOnFailure` failed; restarting the consumer', { error: String(failure) })
      return true
    }
  }
}

/** Converts the offset of a `seek`. -1 and -2 mean the end and the start. */
function startOf({ offset }: TopicPartitionOffset): number | 'earliest' | 'latest' {
  const number = Number(offset)
  return number === -1 ? 'latest' : number === -2 ? 'earliest' : number
}
