/** The context of one pass of a mirror's metadata sync. */
import { chunksOf } from '@ottla/base/arrays'
import type { Admin, TopicPartition } from '@ottla/client'
import type { TopicImage } from '@ottla/metadata'
import { MIRROR_TOPIC_PREFIX, type MirrorLink, type MirrorTopicState } from '@ottla/protocol'
import { configsOf, type MirrorWorld } from '../world.ts'

export const ALL_BROKERS = { type: 'broker', name: '' } as const
/** The controller limits the records of one request. */
const STATES_PER_REQUEST = 1000

export interface MirrorTopic {
  readonly topicState: MirrorTopicState
  readonly topic: TopicImage
}

export class SyncPass {
  readonly world: MirrorWorld
  readonly name: string
  readonly link: MirrorLink
  readonly local: Admin
  /** Pass this to every mutating call, because an aborted pass must not continue after a switchover. */
  readonly call: { readonly signal: AbortSignal }
  /** See `LinkReport`. A promotion waits while there are problems. */
  readonly problems: string[] = []
  readonly warnings: string[] = []
  /** See `LinkReport`. A step sets its entry only if it completes. */
  readonly leftBehind: Partial<Record<'topics' | 'groups' | 'groupConfigs' | 'acls', readonly string[]>> = {}
  /** See `LinkReport`. null until the groups have been synchronized. */
  groupsAtRisk: readonly string[] | null = null

  constructor(world: MirrorWorld, name: string, link: MirrorLink, signal: AbortSignal) {
    this.world = world
    this.name = name
    this.link = link
    this.local = world.local.admin()
    this.call = { signal }
  }

  /** The read-only topics of this mirror. */
  topics(): MirrorTopic[] {
    const { topics } = this.world.broker.metadata.image
    return this.ownTopicStates().flatMap(([name, topicState]) => {
      const topic = topics.topic(name)
      return topic === undefined ? [] : { topicState, topic }
    })
  }

  partitions(): TopicPartition[] {
    return this.topics().flatMap(({ topic }) =>
      [...topic.partitions.keys()].map((partition) => ({ topic: topic.name, partition })),
    )
  }

  ownTopicStates(): [topic: string, topicState: MirrorTopicState][] {
    const { topicStates } = configsOf(this.world)
    return [...topicStates].filter(
      ([, { linkId, writableTopicId }]) => linkId === this.link.id && writableTopicId === undefined,
    )
  }

  /** True if any mirror has copied the topic from this mirror's source cluster. */
  isFromSource(topic: string): boolean {
    const topicState = configsOf(this.world).topicStates.get(topic)
    if (topicState === undefined) return false
    return (
      topicState.linkId === this.link.id ||
      this.ownTopicStates().some(([, own]) => own.sourceClusterId === topicState.sourceClusterId)
    )
  }

  /** Stores mirror topic states by topic name. null deletes one. Resolves when this broker has applied the change. */
  async writeTopicStates(
    changes: readonly (readonly [topic: string, topicState: MirrorTopicState | null])[],
  ): Promise<void> {
    for (const batch of chunksOf(changes, STATES_PER_REQUEST)) {
      const keyed = batch.map(([topic, topicState]) => [MIRROR_TOPIC_PREFIX + topic, topicState] as const)
      const set = Object.fromEntries(
        keyed.flatMap(([key, topicState]) => (topicState === null ? [] : [[key, JSON.stringify(topicState)]])),
      )
      const reset = keyed.flatMap(([key, topicState]) => (topicState === null ? key : []))
      await this.local.configs.change(ALL_BROKERS, { set, reset }, this.call)
      await this.world.broker.metadata.caughtUp()
    }
  }

  /** Runs a step and records its error, so that one topic or group does not block the others. */
  async attempt(subject: string, step: () => Promise<unknown>): Promise<void> {
    try {
      await step()
    } catch (error) {
      this.call.signal.throwIfAborted()
      this.problems.push(`${subject}: ${(error as Error).message}`)
    }
  }
}

export function nameOf({ topic, partition }: TopicPartition): string {
  return `${topic}-${partition}`
}
