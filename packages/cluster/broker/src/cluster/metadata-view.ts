/**
 * The cluster metadata as this broker sees it. There are two images:
 *
 * - `newest` is the last image from the metadata log. Configs come from it.
 * - `image` is the one that clients see. A new image appears here after this broker's partitions have applied it. So
 *   clients never see a leader that is not ready.
 */
import type { Clock } from '@ottla/base'
import type { Durability } from '@ottla/log'
import {
  type BrokerConfig,
  type BrokerConfigLayers,
  ConfigResolver,
  ConfigResourceType,
  MetadataImage,
} from '@ottla/metadata'
import { type BalancerConfig, balancerConfigOf } from '../config/balancer-config.ts'
import { type TopicConfig, topicConfigOf } from '../config/topic-config.ts'
import { topicMirrorOf } from '../config/topic-mirror.ts'

export interface MetadataViewOptions {
  readonly config: BrokerConfig
  readonly durability: Durability
  readonly clock: Clock
  /** The high watermark of the metadata log, queried from the quorum leader. 0 if no leader responds. */
  readonly committedMetadataOffset: () => number | Promise<number>
}

/** The maximum time in ms that a response waits for this broker's metadata. */
const CATCH_UP_TIMEOUT_MS = 30_000

export class MetadataView {
  /** The configs of every resource in the newest image. */
  readonly configs: ConfigResolver
  readonly #options: MetadataViewOptions
  readonly #topicConfigs = new Map<string, TopicConfig>()
  #image: MetadataImage = MetadataImage.EMPTY
  #newest: MetadataImage = MetadataImage.EMPTY
  #balancerConfig: BalancerConfig | null = null
  #peakSize = 0
  #generation = 0
  #settingsGeneration = 0
  #waiters: { readonly offset: number; readonly done: () => void }[] = []

  constructor(options: MetadataViewOptions) {
    this.#options = options
    this.configs = new ConfigResolver(() => this.configLayers())
  }

  /** The metadata that clients see. Its offset never decreases. */
  get image(): MetadataImage {
    return this.#image
  }

  /** The newest metadata. This broker's partitions may not have applied it yet. */
  get newest(): MetadataImage {
    return this.#newest
  }

  /**
   * Increases when topics, brokers, configs or ACLs change in either image. Decisions that depend on them can be cached
   * until then. Unlike the offset, it ignores the controller's periodic no-op records.
   */
  get generation(): number {
    return this.#generation
  }

  /** Like `generation`, but ignores topics. Replication uses it, because each replica reports its own changes. */
  get settingsGeneration(): number {
    return this.#settingsGeneration
  }

  /** The offset of the last metadata record in `image`. -1 before the first. */
  get appliedOffset(): number {
    return this.#image.provenance.lastContainedOffset
  }

  /** The most topics plus partitions since startup. It never shrinks, because clients learn of deletions late. */
  get peakSize(): number {
    return this.#peakSize
  }

  /** The broker configs that apply if a topic or group has no config of its own. */
  configLayers(): BrokerConfigLayers {
    const { config } = this.#options
    const { configs } = this.#newest
    return {
      dynamicBroker: configs.of(ConfigResourceType.BROKER, String(config.nodeId)),
      dynamicDefault: configs.of(ConfigResourceType.BROKER, ''),
      staticBroker: config.describedProperties,
    }
  }

  /** The parsed configs of a topic. Cached until a config changes or the topic is deleted. */
  topicConfig(topic: string): TopicConfig {
    let parsed = this.#topicConfigs.get(topic)
    if (parsed === undefined) {
      const { durability } = this.#options
      const overrides = this.#newest.configs.of(ConfigResourceType.TOPIC, topic)
      const values = this.configs.topicValues(overrides)
      const expirationMs = Number(this.configs.brokerValue('producer.id.expiration.ms'))
      const mirror = topicMirrorOf(topic, this.#newest.topics.topic(topic)?.id, this.configLayers().dynamicDefault)
      parsed = topicConfigOf(values, durability, expirationMs, mirror)
      this.#topicConfigs.set(topic, parsed)
    }
    return parsed
  }

  get balancerConfig(): BalancerConfig {
    this.#balancerConfig ??= balancerConfigOf(this.configLayers().dynamicDefault, this.#options.config.properties)
    return this.#balancerConfig
  }

  /** The reason why clients must not change this topic, or null. */
  mirrorRefusal(topic: string): string | null {
    const { mirror } = this.topicConfig(topic)
    return mirror?.isReadOnly === true ? mirror.refusal : null
  }

  /** Call this when configs have changed. Returns the topics that may still use old configs. */
  invalidateTopicConfigs(changed: readonly { readonly type: number; readonly name: string }[]): string[] {
    const topics = changed.some(({ type }) => type === ConfigResourceType.BROKER)
      ? [...this.#topicConfigs.keys()]
      : changed.filter(({ type }) => type === ConfigResourceType.TOPIC).map(({ name }) => name)
    for (const topic of topics) this.#topicConfigs.delete(topic)
    return topics
  }

  /** Call this for each new image from the metadata log. */
  received(image: MetadataImage): void {
    this.#advanceGenerations(this.#newest, image)
    if (image.configs !== this.#newest.configs) this.#balancerConfig = null
    this.#newest = image
    this.#peakSize = Math.max(this.#peakSize, image.topics.topicsById.size + image.topics.partitionCount)
  }

  /** Call this when this broker's partitions have applied the image. Clients see it from now on. */
  publish(image: MetadataImage, deletedTopics: readonly string[]): void {
    this.#advanceGenerations(this.#image, image)
    this.#image = image
    // A recreated topic keeps its entry, because broker-wide changes reach only the logs of cached topics.
    for (const topic of deletedTopics) {
      if (image.topics.topic(topic) === undefined) this.#topicConfigs.delete(topic)
    }
    const reached = this.#waiters.filter(({ offset }) => offset <= this.appliedOffset)
    this.#waiters = this.#waiters.filter(({ offset }) => offset > this.appliedOffset)
    for (const { done } of reached) done()
  }

  /**
   * Resolves when everything that the controller committed before this call is visible to clients, which gives them
   * read-your-writes consistency. Best effort, like in Kafka, where clients retry: it also resolves after 30 seconds.
   */
  async caughtUp(): Promise<void> {
    await this.reached((await this.#options.committedMetadataOffset()) - 1)
  }

  /** Like `caughtUp`, but resolves to false if no controller responds, or if this broker stays behind. */
  async isCurrent(): Promise<boolean> {
    const last = (await this.#options.committedMetadataOffset()) - 1
    await this.reached(last)
    return last >= 0 && this.appliedOffset >= last
  }

  /** Like `caughtUp`, for a known offset. */
  reached(offset: number): Promise<void> {
    if (this.appliedOffset >= offset) return Promise.resolve()
    return new Promise((resolve) => {
      const timer = this.#options.clock.schedule(CATCH_UP_TIMEOUT_MS, () => {
        this.#waiters = this.#waiters.filter((other) => other !== waiting)
        resolve()
      })
      const waiting = {
        offset,
        done: () => {
          timer.cancel()
          resolve()
        },
      }
      this.#waiters.push(waiting)
    })
  }

  /** Releases all waiters at shutdown. */
  close(): void {
    const waiting = this.#waiters
    this.#waiters = []
    for (const { done } of waiting) done()
  }

  #advanceGenerations(previous: MetadataImage, next: MetadataImage): void {
    const hasNewSettings = (['cluster', 'configs', 'acls'] as const).some((part) => previous[part] !== next[part])
    if (hasNewSettings) this.#settingsGeneration++
    if (hasNewSettings || previous.topics !== next.topics) this.#generation++
  }
}
