/** Restores one topic into a cluster that is in use. It never changes an existing topic. */

import type { ObjectStore } from '@ottla/base'
import { DATA_KEY_TOPIC, isControlTopic, SCHEMAS_TOPIC } from '@ottla/base/system-topics'
import type { Kafka } from '@ottla/client'
import { ManifestStore, Mirrors } from '@ottla/platform'
import { Archive } from '../archive.ts'
import { BackupError, type Keyring } from '../format.ts'
import { identityOf, liveRecords, parseProperties } from '../keys/keyring.ts'
import { readKeyring } from '../keys/storage.ts'
import { readClusterKeys } from '../keys/topics.ts'
import { Report } from '../report.ts'
import { formatTime } from '../work.ts'
import type { BackupWorld } from '../world.ts'
import { findAffectedApplications } from './applications.ts'
import { makeWritable, readRestoreMarks, topicRestoreId } from './marks.ts'
import { planRestore, type RestorePlan, resolveRestorePoint } from './plan.ts'
import { findRepeatingGroups } from './repeating-groups.ts'
import { checkSchemaIds } from './schema-check.ts'
import { type CommonRestoreOptions, type RestoreResult, restoreGroups, restoreTopics, resultOf } from './steps.ts'
import { formatNames } from './target.ts'

const NO_APPLICATIONS: Record<'gone' | 'readers', readonly string[]> = { gone: [], readers: [] }

export interface TopicRestoreOptions extends CommonRestoreOptions {
  /** The name in the backup. */
  readonly topic: string
  /** The name in the target. Group offsets are restored only under the original name. */
  readonly as?: string | undefined
  /** Restores the topic even if consumer groups, Streams applications or SQL queries may process its records again. */
  readonly allowReprocessing?: boolean
  /** Default true. */
  readonly schemaCheck?: boolean
  /** The topic of the Schema Registry, in both the backup and the target. Default `_schemas`. */
  readonly schemasTopic?: string | undefined
}

/**
 * Creates a topic from the backup in `store`, or resumes an interrupted attempt. Rejects with a BackupError, an
 * ObjectStoreError or a KafkaError. The topic stays read-only until a call resolves.
 */
export async function restoreTopic(
  kafka: Kafka,
  store: ObjectStore,
  world: BackupWorld,
  options: TopicRestoreOptions,
): Promise<RestoreResult> {
  const { topic, as: name = topic, schemasTopic = SCHEMAS_TOPIC } = options
  const archive = new Archive(store, world.clock, options.bytesPerSecond)
  const runs = await archive.runs()
  const mark = (await readRestoreMarks(kafka)).get(name)
  const ongoingId = mark?.writableTopicId === undefined ? mark?.linkId : undefined
  const resolved = resolveRestorePoint(runs, options.atMs, ongoingId)
  const point = { ...resolved, id: topicRestoreId(resolved.id, topic, name) }
  const ownMarks = new Map(mark?.linkId === point.id ? [[name, mark]] : [])
  if (ownMarks.size === 0) await checkNameIsFree(kafka, name)

  const report = new Report(options)
  const clusterPlan = await planRestore(archive, point, options, report)
  const plan = selectTopic(clusterPlan, topic, name)
  if (plan.topics.length === 0) {
    const lastRun = runs.findLast(({ topics }) => topics.some((saved) => saved.name === topic))
    const advice = lastRun === undefined ? '' : `. For its last copy, add --at ${formatTime(lastRun.atMs)}`
    throw new BackupError(`cannot restore: the backup has no topic ${topic} as of ${formatTime(point.atMs)}${advice}`)
  }
  if (options.schemaCheck !== false) {
    const schemasCut = clusterPlan.cuts.find(({ log }) => log.topic === schemasTopic)
    await checkSchemaIds(kafka, archive, { schemasTopic, schemasCut, cuts: plan.cuts }, report, options)
  }
  await checkDataKeys(kafka, await readKeyring(archive, runs.at(-1)!), options, report)
  if (mark?.writableTopicId !== undefined) return { ...resultOf(point, 1, report), wasComplete: true }

  const { gone, readers } = name === topic ? await checkReprocessing(kafka, clusterPlan, options) : NO_APPLICATIONS
  const marks = await restoreTopics({ kafka, world, archive, point, plan, report, options }, plan.topics, ownMarks)
  for (const store of readers.map((id) => new ManifestStore(kafka, id))) {
    if ((await store.read()).manifest !== null) await store.write('inexact', `its input ${topic} was restored`)
  }
  // An application that is created again has no state, so it must start at the beginning.
  await restoreGroups(kafka, { ...plan, groups: plan.groups.filter(({ groupId }) => !gone.includes(groupId)) }, report)
  await makeWritable(kafka, marks)
  return resultOf(point, 1, report)
}

async function checkReprocessing(
  kafka: Kafka,
  plan: RestorePlan,
  { topic, allowReprocessing }: TopicRestoreOptions,
): Promise<typeof NO_APPLICATIONS> {
  const { readers, gone, unaffected, orphanedTopics } = await findAffectedApplications(kafka, plan, topic)
  if (allowReprocessing === true) return { gone, readers }
  const explained = [...readers, ...gone, ...unaffected]
  const groups = (await findRepeatingGroups(kafka, plan, topic)).filter((id) => !explained.includes(id))
  const suspects = Object.entries({
    'Streams applications or SQL queries': readers,
    'consumer groups': groups,
    'the applications that own the topics': orphanedTopics,
  }).flatMap(([kind, names]) => (names.length === 0 ? [] : `${kind} ${formatNames(names)}`))
  if (suspects.length === 0) return { gone, readers }
  throw new BackupError(
    `cannot restore, because these may process the records of ${topic} twice: ${suspects.join('; ')}. Choose another name with --as, or stop them and add --allow-reprocessing. Afterwards, recompute each application and query with: ottla streams rebuild APPLICATION`,
  )
}

async function checkNameIsFree(kafka: Kafka, name: string): Promise<void> {
  if (isControlTopic(name, await kafka.admin().cluster.controlResources())) {
    throw new BackupError(
      `cannot restore: topic ${name} holds the state of a service. Restore the whole cluster, or choose another name with --as`,
    )
  }
  const mark = (await new Mirrors(kafka).stored()).topicStates.get(name)
  if (mark !== undefined && mark.writableTopicId === undefined) {
    throw new BackupError(
      mark.isRestore === true
        ? `another restore of topic ${name} is not complete. Run it again, or run: ottla backup cancel --topic ${name}`
        : `cannot restore: topic ${name} belongs to mirror ${mark.mirror}. Choose another name with --as`,
    )
  }
  if ((await kafka.admin().topics.list({ internal: true })).some((topic) => topic.name === name)) {
    throw new BackupError(`topic ${name} already exists. Delete it, or choose another name with --as`)
  }
}

function selectTopic(plan: RestorePlan, topic: string, name: string): RestorePlan {
  const cuts = plan.cuts
    .filter(({ log }) => log.topic === topic)
    .map((cut) => ({ ...cut, log: { ...cut.log, topic: name } }))
  const partitions = cuts.map(({ log }) => log)
  const topics = plan.topics.filter((saved) => saved.name === topic).map((saved) => ({ ...saved, name, partitions }))
  return { ...plan, topics, cuts, groups: name === topic ? plan.groups : [] }
}

/** Keys are never written to a live registry, where they could replace newer keys or undo an erasure. */
async function checkDataKeys(
  kafka: Kafka,
  keyring: Keyring,
  { topic, as: name = topic }: TopicRestoreOptions,
  report: Report,
): Promise<void> {
  const subjects: unknown[] = [`${topic}-key`, `${topic}-value`]
  const needed = keyring.keys.filter(
    (saved) => saved.topic.startsWith(DATA_KEY_TOPIC) && subjects.includes(parseProperties(saved.key)['subject']),
  )
  if (needed.length === 0) return
  if (name !== topic) {
    report.warn(
      `encryption keys belong to the subjects of ${topic}, which consumers of ${name} must use to decrypt fields`,
    )
  }
  const available = new Set(liveRecords((await readClusterKeys(kafka)).topics).map(identityOf))
  if (needed.every((key) => available.has(identityOf(key)))) return
  report.problems.add(
    `this cluster lacks encryption keys of topic ${topic}. To decrypt its fields, restore the whole backup into an empty cluster`,
  )
}
