/** Replicates topics, partition counts, configs and ACLs to the target. */
import type { Logger } from '@ottla/base'
import { type Acl, type ConfigEntry, type KafkaError, partial, type TopicInfo } from '@ottla/client'
import type { Clusters, Side } from './clusters.ts'
import { createNameFilter, createTopicFilter, offsetSyncsTopic, remoteName } from './names.ts'
import { keyOf } from './offset-syncs.ts'
import type { CopyConfig } from './settings.ts'

export class RemoteTopics {
  /** True if the last `refresh` covered every topic. */
  isComplete = false
  readonly #config: CopyConfig
  readonly #clusters: Clusters
  readonly #logger: Logger
  readonly #isCopied: (topic: string) => boolean
  readonly #isExcluded: (config: string) => boolean
  /** The last reason for each warning. */
  readonly #warned = new Map<string, string>()
  /** The topics of the source that are in the target. */
  #topics: readonly string[] = []

  constructor(config: CopyConfig, clusters: Clusters, logger: Logger) {
    this.#config = config
    this.#clusters = clusters
    this.#logger = logger
    this.#isCopied = createTopicFilter(config)
    this.#isExcluded = createNameFilter(config['config.properties.exclude'])
  }

  /** Creates what is missing. Resolves to the partitions of the source that can be copied. */
  async refresh(): Promise<string[]> {
    const { call } = this.#clusters
    const source = await this.#clusters.admin('source')
    const target = await this.#clusters.admin('target')
    const desired = (await source.topics.list(call)).filter(({ name }) => this.#isCopied(name))
    const partitionCounts = new Map(
      (await target.topics.list(call)).map(({ name, partitions }) => [name, partitions.length]),
    )
    const hasSyncs = await this.#prepareSyncs()
    for (const created of await this.#create(
      desired.filter(({ name }) => !partitionCounts.has(this.#remoteName(name))),
    )) {
      partitionCounts.set(created.name, created.partitions)
    }
    for (const { name, partitions } of desired) {
      const remote = this.#remoteName(name)
      if ((partitionCounts.get(remote) ?? Infinity) >= partitions.length) continue
      const adding = target.topics.addPartitions(remote, partitions.length, call)
      if (await this.#tryOrWarn('failed to mirror new partitions', remote, adding)) {
        partitionCounts.set(remote, partitions.length)
      }
    }
    const sizeOf = (topic: string): number => partitionCounts.get(this.#remoteName(topic)) ?? 0
    this.isComplete = hasSyncs && desired.every(({ name, partitions }) => sizeOf(name) >= partitions.length)
    this.#topics = desired.map(({ name }) => name).filter((name) => sizeOf(name) > 0)
    const inOrder = desired.toSorted((a, b) => (a.name < b.name ? -1 : 1))
    return inOrder.flatMap(({ name, partitions }) =>
      partitions.slice(0, sizeOf(name)).map(({ index }) => keyOf({ topic: name, partition: index })),
    )
  }

  async syncConfigs(): Promise<void> {
    const message = "failed to mirror a topic's configs"
    const sources = await this.#configs('source', this.#topics, message)
    const targets = await this.#configs(
      'target',
      this.#topics.map((name) => this.#remoteName(name)),
      message,
    )
    const { configs } = await this.#clusters.admin('target')
    for (const [topic, entries] of sources) {
      const name = this.#remoteName(topic)
      if (!targets.has(name)) continue
      const own = new Map(
        targets
          .get(name)!
          .filter(({ source }) => source === 'topic')
          .map((target) => [target.name, target.value]),
      )
      const desired = this.#desiredConfigs(entries)
      const set = Object.fromEntries(Object.entries(desired).filter(([key, value]) => own.get(key) !== value))
      const reset = entries.map((entry) => entry.name).filter((key) => own.has(key) && !(key in desired))
      if (Object.keys(set).length + reset.length === 0) continue
      await this.#tryOrWarn(message, name, configs.change({ type: 'topic', name }, { set, reset }, this.#clusters.call))
    }
  }

  /** Only MirrorMaker may write to a remote topic. ACLs that the source has deleted stay, as in Apache Kafka. */
  async syncAcls(): Promise<void> {
    const { call } = this.#clusters
    const sync = async (): Promise<void> => {
      const all = await (await this.#clusters.admin('source')).acls.list(
        { resource: 'topic', pattern: 'literal' },
        call,
      )
      const allows = (acl: Acl, operation: Acl['operation']): boolean =>
        acl.permission === 'allow' && acl.operation === operation
      const copies = all
        .filter((acl) => this.#isCopied(acl.name) && !allows(acl, 'write'))
        .map(
          (acl): Acl => ({
            ...acl,
            name: this.#remoteName(acl.name),
            operation: allows(acl, 'all') ? 'read' : acl.operation,
          }),
        )
      if (copies.length > 0) await (await this.#clusters.admin('target')).acls.create(copies, call)
    }
    const withoutAuthorizer = (error: KafkaError): void => {
      if (error.code !== 'SECURITY_DISABLED') throw error
    }
    await this.#tryOrWarn('failed to mirror ACLs', '*', sync().catch(withoutAuthorizer))
  }

  async #prepareSyncs(): Promise<boolean> {
    const config = this.#config
    if (!config['emit.offset-syncs.enabled'] || this.isComplete) return true
    const side = config['offset-syncs.topic.location'] as Side
    const name = offsetSyncsTopic(config)
    const preparing = this.#clusters.prepare(side, name, config['offset-syncs.topic.replication.factor'])
    return await this.#tryOrWarn('failed to translate group offsets', name, preparing)
  }

  async #create(topics: readonly TopicInfo[]): Promise<{ name: string; partitions: number }[]> {
    const message = 'failed to mirror a topic'
    const configs = await this.#configs(
      'source',
      topics.map(({ name }) => name),
      message,
    )
    const desired = topics
      .filter(({ name }) => configs.has(name))
      .map(({ name, partitions }) => ({
        name: this.#remoteName(name),
        partitions: partitions.length,
        replicationFactor: this.#config['replication.factor'],
        configs: this.#desiredConfigs(configs.get(name)!),
      }))
    if (desired.length === 0) return []
    const { failed } = await partial((await this.#clusters.admin('target')).topics.create(desired, this.#clusters.call))
    for (const [name, error] of failed) this.#warn(message, name, error)
    return desired.filter(({ name }) => !failed.has(name))
  }

  /** The configs that may be copied, by topic. */
  async #configs(side: Side, topics: readonly string[], message: string): Promise<Map<string, ConfigEntry[]>> {
    if (topics.length === 0) return new Map()
    const resources = topics.map((name) => ({ type: 'topic', name }) as const)
    const { configs } = await this.#clusters.admin(side)
    const { succeeded, failed } = await partial(configs.describe(resources, this.#clusters.call))
    for (const [name, error] of failed) this.#warn(message, name, error)
    const isCopyable = ({ name, isReadOnly, isSensitive, source }: ConfigEntry): boolean =>
      !isReadOnly && !isSensitive && source !== 'static-broker' && !this.#isExcluded(name)
    return new Map(succeeded.map(({ name, entries }) => [name, entries.filter(isCopyable)]))
  }

  #desiredConfigs(entries: readonly ConfigEntry[]): Record<string, string> {
    const set = entries.filter(({ source }) => source !== 'default' || this.#config['use.defaults.from'] === 'source')
    return Object.fromEntries(set.flatMap(({ name, value }) => (value === null ? [] : [[name, value]])))
  }

  #remoteName(topic: string): string {
    return remoteName(this.#config, topic)
  }

  /** A problem with one topic does not hold up the others. */
  async #tryOrWarn(message: string, topic: string, work: Promise<unknown>): Promise<boolean> {
    try {
      await work
      return true
    } catch (error) {
      this.#clusters.call.signal.throwIfAborted()
      this.#warn(message, topic, error as Error)
      return false
    }
  }

  #warn(message: string, topic: string, { message: reason }: Error): void {
    if (this.#warned.get(`${message} ${topic}`) === reason) return
    this.#warned.set(`${message} ${topic}`, reason)
    this.#logger.log('warn', message, { topic, reason })
  }
}
