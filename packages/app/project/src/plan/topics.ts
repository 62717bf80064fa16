import { sleep } from '@ottla/base'
import { pushAll } from '@ottla/base/arrays'
import { didYouMean } from '@ottla/base/similar'
import { isManagedTopic, MIRROR_STATUS_TOPIC } from '@ottla/base/system-topics'
import { KafkaError, PartialError, partial, type TopicInfo } from '@ottla/client'
import { topicConfigs } from '@ottla/metadata'
import {
  ADD_PARTITIONS_ADVICE,
  findApplications,
  type Impact,
  impactOfAddingPartitions,
  impactOfDeletingTopic,
  Mirrors,
} from '@ottla/platform'
import type { DeclaredTopic, Project } from '../read/project.ts'
import type { Draft } from './types.ts'

const MIN_ISR_CONFIG = 'min.insync.replicas'
/** Apache Kafka propagates metadata asynchronously after the response. */
const METADATA_WAIT = { attempts: 100, pauseMs: 50 }

/** Returns the names of the topics that exist after the plan. `ended` are the applications that it removes. */
export async function planTopics(
  { topics, statements, sections }: Project,
  draft: Draft,
  ended: readonly string[],
): Promise<ReadonlySet<string>> {
  const admin = draft.kafka.admin()
  const existing = new Map((await admin.topics.list({ internal: true })).map((topic) => [topic.name, topic]))
  const { brokers } = await admin.cluster.describe()
  // In production, a missing broker must not lower the replication factor.
  const maxReplicas = draft.isLocal === true || brokers.length === 1 ? brokers.length : Infinity
  const mirrored = existing.has(MIRROR_STATUS_TOPIC) ? await mirrorTopics(draft) : new Map<string, string>()
  for (const topic of topics) {
    const found = existing.get(topic.name)
    if (mirrored.has(topic.name)) {
      const mirror = mirrored.get(topic.name)!
      draft.notes.push(
        `topic ${topic.name} is skipped, because mirror ${mirror} copies it. Apply the file to its source`,
      )
      continue
    }
    try {
      await (found === undefined ? planNew(topic, maxReplicas, draft) : planExisting(topic, found, maxReplicas, draft))
    } catch (error) {
      const refusal = error instanceof PartialError ? [...error.failed.values()][0] : error
      if (!(refusal instanceof KafkaError) || refusal.retriable) throw error
      draft.problems.push(problemOf(topic, refusal))
    }
  }
  const kept = new Set([...topics.map(({ name }) => name), ...statements.map(({ topic }) => topic)])
  const isPruned = draft.prune === true && sections.has('topics')
  const audit = isPruned ? await auditTopic(draft, brokers[0]!.id) : null
  for (const { name, isInternal } of existing.values()) {
    if (!isPruned || isInternal || isManagedTopic(name) || name === audit || mirrored.has(name)) kept.add(name)
  }
  await planDeletions(
    [...existing.keys()].filter((name) => !kept.has(name)),
    ended,
    draft,
  )
  return kept
}

async function planDeletions(names: readonly string[], ended: readonly string[], draft: Draft): Promise<void> {
  if (names.length === 0) return
  const { kafka } = draft
  const { declared, undeclared } = await findApplications(kafka)
  const remains = ({ id }: { readonly id: string }): boolean => !ended.includes(id)
  const applications = { declared: declared.filter(remains), undeclared: undeclared.filter(remains) }
  for (const name of names) {
    const impact = await impactOfDeletingTopic(kafka, applications, name)
    addImpact(draft, impact, `cannot delete topic ${name}`, `Declare it, or run \`ottla topic delete ${name}\``)
    const apply = (): Promise<unknown> => kafka.admin().topics.delete(name)
    draft.changes.push({ action: 'delete', kind: 'topic', name, details: ['with all its records'], apply })
  }
}

/** Maps each read-only mirror topic to its mirror, which would undo any changes to the topic. */
async function mirrorTopics({ kafka, notes }: Draft): Promise<Map<string, string>> {
  try {
    const { topicStates } = await new Mirrors(kafka).stored()
    return new Map(
      [...topicStates].flatMap(([topic, mark]) => (mark.writableTopicId === undefined ? [[topic, mark.mirror]] : [])),
    )
  } catch (error) {
    const refusal = error instanceof PartialError ? [...error.failed.values()][0] : error
    if (!(refusal instanceof KafkaError) || refusal.code !== 'CLUSTER_AUTHORIZATION_FAILED') throw error
    notes.push('mirror topics are treated as regular topics because you lack DESCRIBE_CONFIGS on the cluster')
    return new Map()
  }
}

async function planNew(topic: DeclaredTopic, maxReplicas: number, draft: Draft): Promise<void> {
  const { topics } = draft.kafka.admin()
  const { name, partitions } = topic
  const replicationFactor = topic.replicationFactor && Math.min(topic.replicationFactor, maxReplicas)
  const configs = configsOf(topic, maxReplicas)
  const desired = { name, configs, ...(partitions && { partitions }), ...(replicationFactor && { replicationFactor }) }
  const [checked] = await topics.create(desired, { validateOnly: true })
  if (
    replicationFactor !== topic.replicationFactor ||
    configs[MIN_ISR_CONFIG] !== topic.configs.get(MIN_ISR_CONFIG)?.value
  ) {
    draft.notes.push(
      `topic ${name} will have fewer replicas than the file specifies, because the cluster has too few brokers`,
    )
  }
  const shown = { partitions: checked!.partitions, replicationFactor: checked!.replicationFactor, ...configs }
  const details = Object.entries(shown).flatMap(([key, value]) => (value === -1 ? [] : `${key}: ${value}`))
  const apply = async (): Promise<void> => {
    await topics.create(desired)
    for (
      let left = METADATA_WAIT.attempts;
      left > 0 && (await partial(topics.describe(name))).failed.size > 0;
      left--
    ) {
      await sleep(draft.kafka.engine.world.clock, METADATA_WAIT.pauseMs)
    }
  }
  draft.changes.push({ action: 'create', kind: 'topic', name, details, apply })
}

async function planExisting(topic: DeclaredTopic, found: TopicInfo, maxReplicas: number, draft: Draft): Promise<void> {
  const admin = draft.kafka.admin()
  const { name, location } = topic
  const count = found.partitions.length
  // During a reassignment, a partition has more replicas than its replication factor.
  const replicas = found.partitions.reduce((least, partition) => Math.min(least, partition.replicas.length), Infinity)
  const { partitions = count, replicationFactor = replicas } = topic
  if (partitions < count) {
    const advice = `Set "partitions: ${count}", or delete the topic`
    draft.problems.push(
      `${location}: topic ${name} has ${count} partitions, and Kafka cannot reduce them to ${partitions}. ${advice}`,
    )
  }
  if (replicas !== replicationFactor && replicas !== Math.min(replicationFactor, maxReplicas)) {
    const advice = `Changing it to ${replicationFactor} moves data, which apply does not support. Run \`ottla topic set-replication ${name} -r ${replicationFactor}\``
    draft.problems.push(`${location}: topic ${name} has replication factor ${replicas}. ${advice}`)
  }
  const resource = { type: 'topic', name } as const
  const [described] = await admin.configs.describe(resource)
  const overrides = new Map(
    described!.entries.filter(({ source }) => source === 'topic').map((entry) => [entry.name, entry.value]),
  )
  const desired = configsOf(topic, Math.max(replicas, maxReplicas))
  const set = Object.fromEntries(Object.entries(desired).filter(([key, value]) => !isSame(overrides.get(key), value)))
  // A running reassignment needs its throttle.
  const reset = [...overrides.keys()].filter(
    (key) => draft.prune === true && !(key in desired) && !key.includes('.throttled.'),
  )
  const change = async (part: object, validateOnly = false): Promise<void> =>
    await admin.configs.change(resource, part, { validateOnly })
  if (Object.keys(set).length + reset.length > 0) await change({ set, reset }, true)
  if (partitions > count) await checkAddedPartitions(topic, count, draft)
  const details = [
    ...(partitions > count ? [`partitions: ${count} -> ${partitions}`] : []),
    ...Object.entries(set).map(([key, value]) => `${key}: ${overrides.get(key) ?? 'default'} -> ${value}`),
  ]
  const apply = async (): Promise<void> => {
    if (Object.keys(set).length > 0) await change({ set })
    if (partitions > count) await admin.topics.addPartitions(name, partitions)
  }
  if (details.length > 0) draft.changes.push({ action: 'update', kind: 'topic', name, details, apply })
  if (reset.length === 0) return
  const resets = reset.map((key) => `${key}: ${overrides.get(key)} -> default`)
  draft.changes.push({ action: 'delete', kind: 'config', name, details: resets, apply: () => change({ reset }) })
}

async function checkAddedPartitions(
  { name, location, partitions }: DeclaredTopic,
  count: number,
  draft: Draft,
): Promise<void> {
  const { kafka } = draft
  await kafka.admin().topics.addPartitions(name, partitions!, { validateOnly: true })
  const impact = await impactOfAddingPartitions(kafka, await findApplications(kafka), name)
  const anyway = `To add them anyway, run \`ottla topic add-partitions ${name} ${partitions! - count} --allow-inexact\``
  addImpact(draft, impact, `${location}: cannot add partitions to topic ${name}`, `${ADD_PARTITIONS_ADVICE}. ${anyway}`)
}

function addImpact(draft: Draft, { effects, problems }: Impact, refusal: string, advice: string): void {
  pushAll(draft.notes, effects)
  if (problems.length > 0) draft.problems.push(`${refusal}, because ${problems.join(', and ')}. ${advice}`)
}

function configsOf({ configs }: DeclaredTopic, maxReplicas: number): Record<string, string> {
  const values = Object.fromEntries(Array.from(configs, ([key, { value }]) => [key, value]))
  return Number(values[MIN_ISR_CONFIG]) > maxReplicas ? { ...values, [MIN_ISR_CONFIG]: String(maxReplicas) } : values
}

/** Brokers return values in a normal form: `0.5` for `0.50`, and lists without spaces. */
function isSame(stored: string | null | undefined, desired: string): boolean {
  if (stored == null) return false
  if (`${stored}${desired}`.includes('.') && Number(stored) === Number(desired)) return true
  return stored.replaceAll(' ', '').toLowerCase() === desired.replaceAll(' ', '').toLowerCase()
}

/** The broker decides which configs exist, because it may have more than Ottla knows. */
function problemOf({ name, location, configs }: DeclaredTopic, { code, message }: KafkaError): string {
  for (const [key, setting] of code === 'INVALID_CONFIG' ? configs : []) {
    if (!message.includes(` ${key}`)) continue
    const advice = topicConfigs.has(key) ? null : didYouMean(key, [...topicConfigs.keys()])
    return `${setting.location}: ${advice === null ? `topic ${name}: ${message}` : `unknown topic config "${key}". ${advice}`}`
  }
  return `${location}: topic ${name}: ${message}`
}

async function auditTopic({ kafka }: Draft, brokerId: number): Promise<string | null> {
  const { succeeded } = await partial(kafka.admin().configs.describe({ type: 'broker', name: String(brokerId) }))
  return succeeded[0]?.entries.find(({ name }) => name === 'ottla.audit.topic')?.value ?? null
}

/** False if one of the topics is missing or hidden. */
export async function haveRecords(topics: readonly string[], { kafka }: Draft): Promise<boolean> {
  const admin = kafka.admin()
  if ((await partial(admin.topics.describe(topics))).failed.size > 0) return false
  const ends = topics.map((name) => partial(admin.offsets.list(name, 'end', { isolation: 'committed' })))
  return (await Promise.all(ends)).every(({ succeeded }) => succeeded.some(({ offset }) => offset > 0))
}
