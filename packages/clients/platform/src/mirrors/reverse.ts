/** Failback: the former source becomes a mirror of the cluster that took over. */

import { ZERO_UUID } from '@ottla/base'
import { topicPolicy } from '@ottla/base/system-topics'
import { type Admin, type Kafka, KafkaError, type OffsetRange, partial } from '@ottla/client'
import type { MirrorTopicState } from '@ottla/protocol'
import { Mirrors } from './mirrors.ts'
import { findReplacedTopics } from './replaced-topics.ts'
import {
  describeUnchecked,
  fenceProducers,
  findAbortedBatches,
  findOpenTransactions,
  type GroupRewind,
  planGroupRewinds,
  rewindGroups,
  trimLocalLedgers,
} from './reverse-state.ts'
import { type AclPlan, describeAclConflict, EMPTY_ACL_PLAN, planAclRevocations } from './revocations.ts'
import type { MirrorSettings } from './status.ts'

export interface ReversePlan {
  /** The records that only the old source has. It removes them when its mirror is resumed. */
  readonly extra: readonly OffsetRange[]
  /** The batches that the failover has aborted, and that the old source may have committed. */
  readonly aborted: readonly OffsetRange[]
  readonly groups: readonly GroupRewind[]
  readonly acls: AclPlan
  /** The transactional ids whose open transactions are aborted. */
  readonly transactions: readonly string[]
  /** Describes the groups and transactions that the failback misses, because the caller may not see them. */
  readonly unchecked: readonly string[]
  /** The topics of applications that the old source deletes and copies again. See `findReplacedTopics`. */
  readonly replaced: readonly string[]
  /** The topics of the old source that were never mirrored. `isInBoth`: the other cluster uses the same name. */
  readonly unmirrored: readonly { readonly topic: string; readonly isInBoth: boolean }[]
  readonly topicStates: ReadonlyMap<string, Omit<MirrorTopicState, 'mirror' | 'linkId' | 'from'>>
  readonly settings: Pick<MirrorSettings, 'topics' | 'exclude' | 'groups' | 'schemas' | 'acls'>
}

/** Plans a failback of the stopped mirror `name` on `current`. Throws INVALID_ARGUMENT if failback is impossible. */
export async function planReverse(currentKafka: Kafka, oldKafka: Kafka, name: string): Promise<ReversePlan> {
  const [current, old] = [currentKafka.admin(), oldKafka.admin()]
  const {
    state,
    topics,
    exclude = '',
    groups,
    schemas = true,
    acls = false,
  } = await new Mirrors(currentKafka).describe(name)
  if (state !== 'stopped') {
    throw invalidArgument(`cannot reverse mirror "${name}": it is ${state}. Promote it first, or fail over`)
  }
  const [stored, currentCluster, oldCluster] = await Promise.all([
    new Mirrors(currentKafka).stored(),
    current.cluster.describe(),
    old.cluster.describe(),
  ])
  const ids = new Map((await current.topics.list()).map((topic) => [topic.name, topic.id]))
  const stopped = [...stored.topicStates].filter(
    ([topic, topicState]) =>
      topicState.linkId === stored.links.get(name)!.id && topicState.writableTopicId === ids.get(topic),
  )
  const source = stopped[0]?.[1].sourceClusterId ?? oldCluster.clusterId
  if (source !== oldCluster.clusterId) {
    throw invalidArgument(`expected the old source to be cluster ${source}, but found ${oldCluster.clusterId}`)
  }
  const found = await partial(old.topics.describe(stopped.map(([topic]) => topic)))
  for (const error of found.failed.values()) {
    if (error.code !== 'UNKNOWN_TOPIC_OR_PARTITION') throw error
  }
  const topicStates = new Map<string, Omit<MirrorTopicState, 'mirror' | 'linkId' | 'from'>>()
  const changed: string[] = []
  for (const { name: topic, id, partitions } of found.succeeded) {
    const { sourceTopicId, stoppedAt: truncateTo = [] } = stored.topicStates.get(topic)!
    if (![id, ZERO_UUID].includes(sourceTopicId) || partitions.length > truncateTo.length) changed.push(topic)
    topicStates.set(topic, { sourceClusterId: currentCluster.clusterId, sourceTopicId: ids.get(topic)!, truncateTo })
  }
  if (changed.length > 0) {
    throw invalidArgument(
      `cannot reverse the mirror: the old source has recreated topics or added partitions to them. Save the records that you need, and run there: ottla topic delete ${changed.toSorted().join(' ')}`,
    )
  }
  const settings = { topics, exclude, schemas, acls, ...(groups === undefined ? {} : { groups }) }
  const replaced = await findReplacedTopics(currentKafka, oldKafka, topicStates)
  for (const topic of replaced) topicStates.delete(topic)
  const extra = await extraRecords(old, topicStates)
  return {
    extra,
    replaced,
    aborted: await findAbortedBatches(currentKafka, oldKafka, extra),
    groups: await planGroupRewinds(oldKafka, extra, topicStates),
    acls: acls
      ? await planAclRevocations(currentKafka, oldKafka, stored.links.get(name)!.id, new Set(topicStates.keys()))
      : EMPTY_ACL_PLAN,
    transactions: await findOpenTransactions(oldKafka, topicStates),
    unchecked: await describeUnchecked(oldKafka, extra, topicStates),
    unmirrored: (await old.topics.list())
      .filter(({ name }) => !topicStates.has(name) && !replaced.includes(name) && topicPolicy(name).mirror !== 'never')
      .map((topic) => ({ topic: topic.name, isInBoth: ids.has(topic.name) })),
    topicStates,
    settings,
  }
}

/**
 * Makes the old source's topics read-only with a paused mirror, aborts their transactions, and rewinds their groups.
 * Resolves to the records that the mirror will remove, which may be more than in the plan. Save them, and then call
 * `mirrors.resume(name)` on the old source. Can be repeated after a failure.
 */
export async function beginReverse(
  oldKafka: Kafka,
  name: string,
  plan: ReversePlan,
  connection: Pick<MirrorSettings, 'from' | 'configFile' | 'bytesPerSecond'>,
): Promise<ReversePlan['extra']> {
  const old = oldKafka.admin()
  checkGroupsStopped(plan.groups)
  const [conflict] = plan.acls.conflicts
  if (conflict !== undefined) throw invalidArgument(`${describeAclConflict(conflict)}. Nothing was changed`)
  for (const acl of plan.acls.revoked) await old.acls.delete(acl)
  const existing = (await new Mirrors(oldKafka).list()).find((mirror) => mirror.name === name)
  // An existing mirror is left over from an earlier switchover (if stopped) or from an interrupted attempt.
  const predecessor = existing?.state === 'stopped' ? await retireMirror(oldKafka, name, plan) : {}
  if (existing?.state !== 'paused' || existing.from !== connection.from) {
    const settings = { ...plan.settings, ...connection, ...predecessor, isFailback: true }
    await new Mirrors(oldKafka).createWith(name, settings, 'paused', plan.topicStates)
  }
  await fenceProducers(oldKafka, await findOpenTransactions(oldKafka, plan.topicStates))
  const extra = await extraRecords(old, plan.topicStates)
  const rewinds = await planGroupRewinds(oldKafka, extra, plan.topicStates)
  checkGroupsStopped(rewinds)
  await rewindGroups(oldKafka, rewinds)
  await trimLocalLedgers(oldKafka, plan.topicStates)
  if (plan.replaced.length > 0) await old.topics.delete(plan.replaced)
  return extra
}

/**
 * Deletes a stopped mirror, unless it had the same source as the new one. That one must be replaced in one step,
 * because the brokers forget which ACLs a deleted mirror has copied.
 */
async function retireMirror(oldKafka: Kafka, name: string, plan: ReversePlan): Promise<{ previousId?: string }> {
  const { links, topicStates } = await new Mirrors(oldKafka).stored()
  const { id } = links.get(name)!
  const hasSameSource = [...topicStates].some(
    ([topic, { linkId, sourceClusterId }]) =>
      linkId === id && sourceClusterId === plan.topicStates.get(topic)?.sourceClusterId,
  )
  if (hasSameSource) return { previousId: id }
  await new Mirrors(oldKafka).delete(name)
  return {}
}

function checkGroupsStopped(rewinds: readonly GroupRewind[]): void {
  const active = rewinds.filter(({ hasMembers }) => hasMembers).map(({ groupId }) => JSON.stringify(groupId))
  if (active.length === 0) return
  throw invalidArgument(
    `these groups of the old source still read partitions that would be truncated: ${active.join(', ')}. ` +
      'Stop their consumers, or wait until their sessions expire, and try again. No record was removed',
  )
}

async function extraRecords(old: Admin, topicStates: ReversePlan['topicStates']): Promise<ReversePlan['extra']> {
  const names = [...topicStates.keys()]
  if (names.length === 0) return []
  const [starts, ends] = await Promise.all([old.offsets.list(names, 'start'), old.offsets.list(names, 'end')])
  return ends.flatMap(({ topic, partition, offset: to }, index) => {
    const from = Math.max(starts[index]!.offset, topicStates.get(topic)!.truncateTo![partition]!)
    return from < to ? { topic, partition, from, to } : []
  })
}

function invalidArgument(message: string): KafkaError {
  return new KafkaError('INVALID_ARGUMENT', message)
}
