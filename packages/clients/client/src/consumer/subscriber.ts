import { Mutex } from '@ottla/base'
import type { Engine } from '../engine/engine.ts'
import { KafkaError } from '../errors.ts'
import { keyOf } from './assigned-partition.ts'
import type { Feed } from './feed.ts'
import type { Fetcher } from './fetcher.ts'
import type { GroupSession } from './group/group-session.ts'
import { includesTopic, type StartOffset, type Subscription } from './options.ts'
import type { ConsumerRecord } from './record.ts'
import { checkStrandedRetries } from './stranded-retries.ts'

interface SubscriberHost {
  readonly engine: Engine
  readonly fetcher: Fetcher
  readonly feed: Feed<ConsumerRecord<unknown, unknown>>
  readonly group: GroupSession | null
  readonly allowAutoTopicCreation: boolean
  readonly checksRetryTopics: boolean
  addPartition(topic: string, partition: number, start: StartOffset | 'reset'): void
  registerTypedTopic(topic: Subscription): void
  forgetTypedTopic(name: string): void
}

const RESOLVED = Promise.resolve()

/** Turns a consumer's subscription into partitions: through its group, or without one by reading all of them. */
export class Subscriber {
  readonly #host: SubscriberHost
  /** Applies concurrent changes in the order of the calls. */
  readonly #changes = new Mutex()
  #topics: readonly Subscription[]
  #started: Promise<void> | null = null
  #hasPassedRetryCheck = false
  #unsubscribeMetadata: () => void = () => {}

  constructor(host: SubscriberHost, topics: readonly Subscription[]) {
    this.#host = host
    this.#topics = topics
    for (const topic of topics) host.registerTypedTopic(topic)
  }

  get isEmpty(): boolean {
    return this.#topics.length === 0 && (this.#host.feed.retry?.topics.length ?? 0) === 0
  }

  includes(topic: string): boolean {
    return includesTopic(this.#topics, topic) || this.#host.feed.retry?.owns(topic) === true
  }

  /** Does nothing if it has already succeeded. */
  start(): Promise<void> {
    const { feed, group } = this.#host
    if (this.isEmpty || feed.stopped) return RESOLVED
    if (group !== null) return group.join(() => this.#resolveAndCheck(group.identity.groupId))
    this.#started ??= this.#changes
      .runExclusive(() => this.#assignAllPartitions())
      .catch((error: unknown) => {
        this.#started = null
        throw error
      })
    return this.#started
  }

  /** Replaces the subscription. If it rejects, nothing has changed. */
  change(topics: readonly Subscription[]): Promise<void> {
    const { engine, feed, fetcher, group } = this.#host
    return this.#changes.runExclusive(async () => {
      const names = group === null ? await this.#requireTopics(topics.map(nameOf)) : await this.#resolve(topics)
      const added = names.filter((name) => !includesTopic(this.#topics, name))
      // Partitions missing from cached metadata would later count as new, and be read from their start.
      if (added.length > 0) await engine.refresh(added)
      if (feed.stopped) throw new KafkaError('CLOSED', 'cannot change the subscription: this consumer was stopped')
      this.#topics = topics
      // Removed topics keep their serdes, because their records may still be waiting in a retry topic.
      for (const name of names) this.#host.forgetTypedTopic(name)
      for (const topic of topics) this.#host.registerTypedTopic(topic)
      if (feed.retry !== null) feed.retry.subscription = topics
      if (group !== null) return group.subscribe(names, added)
      const subscribed = new Set(names)
      for (const partition of fetcher.partitions.values()) {
        if (!subscribed.has(partition.topic)) fetcher.remove(partition)
      }
      if (this.#started !== null) this.#addMissingPartitions('reset')
    })
  }

  close(): void {
    this.#unsubscribeMetadata()
  }

  /** Stranded retries prevent the start, which halts a deployment, but they never stop a running consumer. */
  async #resolveAndCheck(groupId: string): Promise<string[]> {
    const { engine, checksRetryTopics } = this.#host
    const names = await this.#resolve(this.#topics)
    const error = checksRetryTopics ? await checkStrandedRetries(engine, groupId, names) : null
    if (error !== null) {
      if (!this.#hasPassedRetryCheck) throw error
      engine.world.logger.log('error', error.message, { groupId })
    }
    this.#hasPassedRetryCheck = true
    return names
  }

  /** Returns the names of all topics that a group reads, with pattern matches and retry topics. */
  async #resolve(topics: readonly Subscription[]): Promise<string[]> {
    const { engine, feed } = this.#host
    const patterns = topics.filter((topic) => topic instanceof RegExp)
    const names = new Set(topics.flatMap((topic) => (topic instanceof RegExp ? [] : nameOf(topic))))
    await this.#requireTopics([...names])
    const all = patterns.length === 0 ? [] : await engine.allTopics()
    for (const { name, isInternal } of all) {
      if (!isInternal && feed.retry?.isDeadLetterTopic(name) !== true && includesTopic(patterns, name)) names.add(name)
    }
    for (const name of await this.#requireTopics((await feed.retry?.resolveTopics([...names])) ?? [])) names.add(name)
    return [...names].sort()
  }

  /** Throws if a topic is missing. */
  async #requireTopics(names: string[]): Promise<string[]> {
    await this.#host.engine.topics(names, { create: this.#host.allowAutoTopicCreation })
    return names
  }

  /** Partitions that are created later are read from their start. */
  async #assignAllPartitions(): Promise<void> {
    await this.#requireTopics(this.#topics.map(nameOf))
    if (this.#host.feed.stopped) return
    this.#addMissingPartitions('reset')
    this.#unsubscribeMetadata = this.#host.engine.metadata.onChange((change) => {
      if (change === 'refresh') this.#addMissingPartitions('earliest')
    })
  }

  #addMissingPartitions(start: StartOffset | 'reset'): void {
    const { engine, feed, fetcher } = this.#host
    if (feed.stopped) return
    for (const name of this.#topics.map(nameOf)) {
      for (const { index } of engine.metadata.topic(name)?.partitions ?? []) {
        if (!fetcher.partitions.has(keyOf(name, index))) this.#host.addPartition(name, index, start)
      }
    }
  }
}

export function nameOf(topic: Subscription): string {
  if (typeof topic === 'string') return topic
  if (!(topic instanceof RegExp)) return topic.name
  throw new KafkaError('INVALID_ARGUMENT', `subscribing to the pattern ${String(topic)} requires a \`groupId\``)
}
