/** Failback: the former source becomes a mirror of the cluster that took over. */
import { ZERO_UUID } from '@ottla/base'
import type { MirrorTopicState } from '@ottla/protocol'
import type { PartitionRange } from '../../consumer/read-ranges.ts'
import { KafkaError } from '../../errors.ts'
import type { Admin } from '../admin.ts'
import { partial } from '../partial.ts'
import type { MirrorSettings } from './status.ts'

export interface ReversePlan {
  /** The records that only the old source has. It removes them when its mirror is resumed. */
  readonly extra: readonly (PartitionRange & { readonly to: number })[]
  readonly topicStates: ReadonlyMap<string, Omit<MirrorTopicState, 'mirror' | 'linkId' | 'from'>>
  readonly settings: Pick<MirrorSettings, 'topics' | 'exclude' | 'groups' | 'schemas' | 'acls'>
}

/** Plans a failback of the stopped mirror `name` on `current`. Throws INVALID_ARGUMENT if failback is impossible. */
export async function planReverse(current: Admin, old: Admin, name: string): Promise<ReversePlan> {
  const { state, topics, exclude = '', groups, schemas = true, acls = false } = await current.mirrors.describe(name)
  if (state !== 'stopped') throw invalid(`the mirror "${name}" is ${state}. Promote it first, or fail over`)
  const [stored, currentCluster, oldCluster] = await Promise.all([
    current.mirrors.stored(),
    current.cluster.describe(),
    old.cluster.describe(),
  ])
  const ids = new Map((await current.topics.list()).map((topic) => [topic.name, topic.id]))
  const stopped = [...stored.topicStates].filter(
    ([topic, topicState]) =>
      topicState.linkId === stored.links.get(name)!.id && topicState.writableTopicId === ids.get(topic),
  )
  const source = stopped[0]?.[1].sourceClusterId ?? oldCluster.clusterId
  if (source !== oldCluster.clusterId)
    throw invalid(`the old source is the cluster ${source}, and not ${oldCluster.clusterId}`)
  const found = await partial(old.topics.describe(stopped.map(([topic]) => topic)))
  for (const error of found.failed.values()) if (error.code !== 'UNKNOWN_TOPIC_OR_PARTITION') throw error
  const topicStates = new Map<string, Omit<MirrorTopicState, 'mirror' | 'linkId' | 'from'>>()
  for (const { name: topic, id, partitions } of found.succeeded) {
    const { sourceTopicId, stoppedAt: truncateTo = [] } = stored.topicStates.get(topic)!
    if (![id, ZERO_UUID].includes(sourceTopicId) || partitions.length > truncateTo.length) {
      throw invalid(`the old source has created topic ${topic} again, or has added partitions. Delete the topic there`)
    }
    topicStates.set(topic, { sourceClusterId: currentCluster.clusterId, sourceTopicId: ids.get(topic)!, truncateTo })
  }
  const settings = { topics, exclude, schemas, acls, ...(groups === undefined ? {} : { groups }) }
  return { extra: await extraRecords(old, topicStates), topicStates, settings }
}

/**
 * Makes the topics of the old source read-only, with a paused mirror. Resolves to the records that it will remove. They
 * may be more than in the plan. Save them, and then call `old.mirrors.resume(name)`.
 */
export async function beginReverse(
  old: Admin,
  name: string,
  plan: ReversePlan,
  connection: Pick<MirrorSettings, 'from' | 'configFile' | 'bytesPerSecond'>,
): Promise<ReversePlan['extra']> {
  const existing = (await old.mirrors.list()).find((one) => one.name === name)
  // An existing mirror is left over from an earlier switchover (if stopped) or from an interrupted attempt.
  if (existing?.state === 'stopped') await old.mirrors.delete(name)
  if (existing?.state !== 'paused' || existing.from !== connection.from) {
    await old.mirrors.createWith(name, { ...plan.settings, ...connection }, 'paused', plan.topicStates)
  }
  return await extraRecords(old, plan.topicStates)
}

async function extraRecords(old: Admin, topicStates: ReversePlan['topicStates']): Promise<ReversePlan['extra']> {
  const names = [...topicStates.keys()]
  if (names.length === 0) return []
  const [starts, ends] = await Promise.all([old.offsets.list(names, 'start'), old.offsets.list(names, 'end')])
  return ends.flatMap(({ topic, partition, offset: to }, at) => {
    const from = Math.max(starts[at]!.offset, topicStates.get(topic)!.truncateTo![partition]!)
    return from < to ? { topic, partition, from, to } : []
  })
}

function invalid(message: string): KafkaError {
  return new KafkaError('INVALID_ARGUMENT', message)
}
