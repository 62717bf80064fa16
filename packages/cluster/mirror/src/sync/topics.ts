/** Creates mirror topics, and gives them the partitions and configs of their sources. */

import { ZERO_UUID } from '@ottla/base'
import { chunksOf } from '@ottla/base/arrays'
import { Pattern } from '@ottla/base/pattern'
import { type ControlResources, topicPolicy } from '@ottla/base/system-topics'
import { type Kafka, partial, type TopicInfo } from '@ottla/client'
import { topicOfLedger } from '@ottla/client/dead-letter-headers'
import { ConfigResourceType } from '@ottla/metadata'
import {
  CreatePartitionsRequestType,
  createCreatePartitionsRequest,
  createCreatePartitionsRequestCreatePartitionsTopic,
  ErrorCode,
  errorInfo,
  type MirrorTopicState,
  maxReplicationFactor,
} from '@ottla/protocol'
import { configsOf } from '../world.ts'
import type { SyncPass } from './sync-pass.ts'
import { fetchSourceConfigs, isCopied, UNLIMITED_RETENTION_CONFIGS } from './topic-configs.ts'

const TOPIC_BATCH_SIZE = 50

/** Resolves to the selected topics of the source. */
export async function syncTopics(pass: SyncPass, source: Kafka): Promise<TopicInfo[]> {
  const { broker } = pass.world
  const { clusterId } = await source.admin().cluster.describe(pass.call)
  if (clusterId === broker.clusterId) throw new Error(`the source ${pass.link.from} is this cluster itself`)
  const other = pass.topics().find(({ topicState }) => topicState.sourceClusterId !== clusterId)
  if (other !== undefined) {
    throw new Error(`the source cluster id changed from ${other.topicState.sourceClusterId} to ${clusterId}`)
  }
  const mirrored = new Map(pass.topics().map((mirror) => [mirror.topic.name, mirror]))
  const control = [broker.controlResources, await source.admin().cluster.controlResources()]
  const listed = selectTopics(pass, await source.admin().topics.list(pass.call), new Set(mirrored.keys()), control)
  if (listed.length === 0) {
    pass.warnings.push(`no source topic matches ${pass.link.topics}, or the mirror is not authorized to describe it`)
  }
  const configs = await fetchSourceConfigs(
    pass,
    source.admin(),
    listed.map(({ name }) => name),
  )
  await removeDeletedTopicStates(pass)
  await createMirrorTopics(
    pass,
    clusterId,
    listed.filter(({ name }) => !mirrored.has(name)),
    configs,
  )
  for (const info of listed) {
    const { topicState, topic } = mirrored.get(info.name) ?? {}
    if (topicState === undefined || ![info.id, ZERO_UUID].includes(topicState.sourceTopicId)) continue
    await pass.attempt(`topic ${info.name}`, async () => {
      if (info.partitions.length > topic!.partitions.size) await addPartitions(pass, info)
      await changeConfigs(pass, info.name, configs.get(info.name))
    })
  }
  return listed
}

/** Applies the link's patterns and the system topic policy. A topic that is already mirrored stays selected. */
function selectTopics(
  { link, warnings, leftBehind }: SyncPass,
  topics: readonly TopicInfo[],
  mirrored: ReadonlySet<string>,
  control: readonly ControlResources[],
): TopicInfo[] {
  const included = new Pattern(link.topics)
  const excluded = new Pattern(link.exclude ?? '')
  const isSelected = (name: string): boolean => included.matches(name) && !excluded.matches(name)
  const selected: TopicInfo[] = []
  for (const topic of topics) {
    const { name } = topic
    const { mirror, owner, isControl } = topicPolicy(name)
    // Without its ledger, a dead letter topic would be redriven again.
    const isIncluded = included.matches(name) || isSelected(topicOfLedger(name) ?? name)
    const isRequested = mirror === 'with-schemas' ? link.schemas : isIncluded && !excluded.matches(name)
    if (!isRequested && !mirrored.has(name)) continue
    const isCustomControl = !isControl && control.some((custom) => custom.topics.has(name))
    if (isCustomControl && !mirrored.has(name) && !link.topics.replaceAll('\\.', '.').split('|').includes(name)) {
      warnings.push(
        `topic ${name} is not mirrored, because it is a control topic. Add '|${name}' to --topics or --exclude`,
      )
      continue
    }
    if (mirror !== 'never') {
      selected.push(topic)
    } else if (owner === null) {
      warnings.push(
        `topic ${name} is not mirrored, because the prefix __ is reserved. To silence this warning, use --exclude '${link.exclude ? `${link.exclude}|` : ''}__.*'`,
      )
    }
    if (mirror === 'opt-in') {
      warnings.push(
        `topic ${name} is mirrored. Do not run ${owner} in this cluster before the switch: it would start the source's workload`,
      )
    }
  }
  const selectedSet = new Set(selected)
  leftBehind.topics = topics
    .filter((topic) => !selectedSet.has(topic) && !isClusterLocal(topic.name))
    .map(({ name }) => `topic ${name}, which is not mirrored`)
  return selected
}

function isClusterLocal(topic: string): boolean {
  const { mirror, owner } = topicPolicy(topic)
  return mirror === 'never' && owner !== null
}

/** Removes the mirror state of locally deleted topics. If the source still has such a topic, it is copied again. */
export async function removeDeletedTopicStates(pass: SyncPass): Promise<void> {
  const { topics } = pass.world.broker.metadata.image
  const isDeleted = ([name, { linkId, writableTopicId }]: [string, MirrorTopicState]): boolean =>
    writableTopicId === undefined
      ? linkId === pass.link.id && topics.topic(name) === undefined
      : topics.topicById(writableTopicId) === undefined
  await pass.writeTopicStates([...configsOf(pass.world).topicStates].filter(isDeleted).map(([name]) => [name, null]))
}

/** The mirror state is written first, so that the topic is read-only from its creation. */
async function createMirrorTopics(
  pass: SyncPass,
  sourceClusterId: string,
  desired: readonly TopicInfo[],
  configs: ReadonlyMap<string, ReadonlyMap<string, string>>,
): Promise<void> {
  const { metadata } = pass.world.broker
  const adoptable: TopicInfo[] = []
  for (const info of desired) {
    await pass.attempt(`topic ${info.name} is not mirrored`, async () => {
      await checkAdoptable(pass, info)
      adoptable.push(info)
    })
  }
  const { id: linkId, from } = pass.link
  await pass.writeTopicStates(
    adoptable.map(({ name, id }) => [name, { mirror: pass.name, linkId, from, sourceClusterId, sourceTopicId: id }]),
  )
  const maxFactor = maxReplicationFactor(metadata.image.cluster.brokers.values())
  const defaultFactor = Number(metadata.configs.brokerValue('default.replication.factor'))
  const missing = adoptable.filter(({ name }) => metadata.image.topics.topic(name) === undefined)
  for (const batch of chunksOf(missing, TOPIC_BATCH_SIZE)) {
    const topics = batch.map(({ name, partitions }) => ({
      name,
      partitions: partitions.length,
      replicationFactor: Math.max(defaultFactor, Math.min(partitions[0]?.replicas.length ?? 1, maxFactor)),
      configs: Object.fromEntries(configs.get(name) ?? UNLIMITED_RETENTION_CONFIGS),
    }))
    const { failed } = await partial(pass.local.topics.create(topics, pass.call))
    for (const [name, error] of failed) pass.problems.push(`topic ${name} cannot be created: ${error.message}`)
  }
  if (missing.length > 0) await metadata.caughtUp()
}

/** A local topic that never held a record can become a mirror, because a client may have auto-created it. */
async function checkAdoptable(pass: SyncPass, { name, partitions }: TopicInfo): Promise<void> {
  const topicState = configsOf(pass.world).topicStates.get(name)
  if (topicState !== undefined && topicState.writableTopicId === undefined) {
    throw new Error(`it belongs to mirror ${topicState.mirror}`)
  }
  if (pass.world.broker.metadata.image.topics.topic(name) === undefined) return
  const ends = await pass.local.offsets.list(name, 'end', pass.call)
  if (ends.length <= partitions.length && ends.every(({ offset }) => offset === 0)) return
  const option = topicPolicy(name).mirror === 'with-schemas' ? '--no-schemas' : '--exclude REGEX'
  throw new Error(
    `this cluster already has a topic with this name. Delete it, or exclude it: ottla mirror update ${pass.name} ${option}`,
  )
}

/** A broker refuses this request for a mirror topic, so it goes straight to the controller. */
async function addPartitions(pass: SyncPass, { name, partitions }: TopicInfo): Promise<void> {
  const { controller, metadata } = pass.world.broker
  const topic = createCreatePartitionsRequestCreatePartitionsTopic({
    name,
    count: partitions.length,
    assignments: null,
  })
  pass.call.signal.throwIfAborted()
  const request = createCreatePartitionsRequest({ topics: [topic], timeoutMs: 30_000 })
  const [result] = (await controller.send(CreatePartitionsRequestType, request)).results
  if (result!.errorCode !== ErrorCode.NONE) throw new Error(result!.errorMessage ?? errorInfo(result!.errorCode).text)
  await metadata.caughtUp()
}

async function changeConfigs(
  pass: SyncPass,
  name: string,
  desired: ReadonlyMap<string, string> | undefined,
): Promise<void> {
  const current = pass.world.broker.metadata.image.configs.of(ConfigResourceType.TOPIC, name)
  // If the source's configs are unreadable, keep the topic's current ones.
  const set = [...(desired ?? UNLIMITED_RETENTION_CONFIGS)].filter(([key, value]) =>
    desired ? current.get(key) !== value : !current.has(key),
  )
  const reset = [...current.keys()].filter((key) => isCopied(key) && desired?.has(key) === false)
  if (set.length + reset.length === 0) return
  await pass.local.configs.change({ type: 'topic', name }, { set: Object.fromEntries(set), reset }, pass.call)
}
