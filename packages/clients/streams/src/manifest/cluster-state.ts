import { type Kafka, type OffsetRange, partial, readRanges, type TopicInfo } from '@ottla/client'
import { couldBeInternal, memberHosts } from '@ottla/platform/manifest'

/** What the cluster holds of one application. Each value is fetched once, and only if it is needed. */
export class ClusterState {
  readonly #kafka: Kafka
  readonly #applicationId: string
  readonly #topics = new Map<string, TopicInfo | null>()
  readonly #ranges = new Map<string, Promise<OffsetRange[]>>()
  #committed: Promise<Map<string, number>> | undefined
  #hasMembers: Promise<boolean> | undefined

  constructor(kafka: Kafka, applicationId: string) {
    this.#kafka = kafka
    this.#applicationId = applicationId
  }

  /** Fetches the topics that `topic` will be asked for, in one request. */
  async describe(names: readonly string[]): Promise<void> {
    const unknown = [...new Set(names)].filter((name) => !this.#topics.has(name))
    const { succeeded, failed } = await partial(this.#kafka.admin().topics.describe(unknown))
    for (const info of succeeded) this.#topics.set(info.name, info)
    for (const [name, error] of failed) {
      if (error.code !== 'UNKNOWN_TOPIC_OR_PARTITION') throw error
      this.#topics.set(name, null)
    }
  }

  /** null if the topic does not exist. */
  async partitionCount(topic: string): Promise<number | null> {
    await this.describe([topic])
    return this.#topics.get(topic)?.partitions.length ?? null
  }

  ranges(topic: string): Promise<OffsetRange[]> {
    if (!this.#ranges.has(topic)) this.#ranges.set(topic, this.#kafka.admin().offsets.ranges(topic))
    return this.#ranges.get(topic)!
  }

  async hasRecords(topic: string): Promise<boolean> {
    return (await this.partitionCount(topic)) !== null && (await this.ranges(topic)).some(({ from, to }) => from < to)
  }

  async hasOffsets(): Promise<boolean> {
    return (await this.#offsets()).size > 0
  }

  /** True if the group has passed records that one of these topics still has. */
  async hasProgress(topics: readonly string[]): Promise<boolean> {
    if (!(await this.hasOffsets())) return false
    const offsets = await this.#offsets()
    const ranges = (await Promise.all(topics.map((topic) => this.ranges(topic)))).flat()
    return ranges.some(({ topic, partition, from }) => (offsets.get(`${topic}/${partition}`) ?? 0) > from)
  }

  /** Reads the topic, because the lag also counts transaction markers. */
  async hasUnprocessedRecords(topic: string): Promise<boolean> {
    if ((await this.partitionCount(topic)) === null) return false
    const offsets = await this.#offsets()
    const unread = (await this.ranges(topic)).map((range) => ({
      ...range,
      from: Math.max(range.from, offsets.get(`${topic}/${range.partition}`) ?? 0),
    }))
    let isFound = false
    await readRanges(
      this.#kafka,
      unread,
      async ([first]) => {
        isFound = true
        return first!
      },
      { isolationLevel: 'read_committed' },
    )
    return isFound
  }

  hasMembers(): Promise<boolean> {
    return (this.#hasMembers ??= memberHosts(this.#kafka, this.#applicationId).then((hosts) => hosts.length > 0))
  }

  async hasInternalTopics(): Promise<boolean> {
    return (await this.#kafka.admin().topics.list()).some(({ name }) => couldBeInternal(name, this.#applicationId))
  }

  #offsets(): Promise<Map<string, number>> {
    return (this.#committed ??= this.#kafka
      .admin()
      .groups.committed(this.#applicationId, { isShareGroup: false })
      .then((offsets) => new Map(offsets.map(({ topic, partition, offset }) => [`${topic}/${partition}`, offset]))))
  }
}
