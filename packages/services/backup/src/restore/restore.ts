/** The steps of a restore. Each is idempotent, so a crashed restore is simply run again. */

import { forEachConcurrently, type ObjectStore } from '@ottla/base'
import { GROUP_TOPIC } from '@ottla/base/system-topics'
import type { Acl, Kafka } from '@ottla/client'
import { auditTopicOf, commitOffsets, setShareOffsets } from '@ottla/client/internal'
import type { MirrorTopicState } from '@ottla/protocol'
import { Archive, hasCode } from '../archive.ts'
import { BackupError } from '../format.ts'
import { readKeyring } from '../keys/storage.ts'
import { listOffsets } from '../source.ts'
import { CONCURRENCY, type Observer, partitionName, startStep, sum } from '../work.ts'
import { restoreKeys, withoutErased } from './keys.ts'
import { readRestoreMarks, writeMarks } from './marks.ts'
import { chunksBelow, PartitionRestore } from './partition-restore.ts'
import { expiredTopics, planRestore, type RestorePlan, type RestorePoint, resolveRestorePoint } from './plan.ts'
import { adaptTopics, checkIdle, createTopics, formatNames, usedTopics } from './target.ts'

export interface RestoreOptions extends Observer {
  /** The point in time, in epoch milliseconds. Default: that of the last run. */
  readonly atMs?: number | undefined
  /**
   * Restores the encryption keys that the source had in this generation of the keyring, even those that it deleted
   * later. Default: the generation of the point in time, without deleted keys.
   */
  readonly keyGeneration?: number | undefined
  /** Default true. */
  readonly acls?: boolean
  /** false gives all topics an unlimited retention. Default true. */
  readonly retention?: boolean
}

export interface RestoreResult {
  readonly atMs: number
  readonly topics: number
  /** True if an earlier call had already completed the restore. */
  readonly wasComplete: boolean
}

/**
 * Fills an empty Ottla cluster from the backup in `store`, or resumes an interrupted restore. Rejects with a
 * BackupError, an ObjectStoreError or a KafkaError. The topics stay read-only until a call resolves.
 */
export async function restoreBackup(
  kafka: Kafka,
  store: ObjectStore,
  options: RestoreOptions = {},
): Promise<RestoreResult> {
  const archive = new Archive(store, kafka.engine.world.clock)
  const runs = await archive.runs()
  const marks = await readRestoreMarks(kafka)
  const [existingMark] = marks.values()
  const point = resolveRestorePoint(runs, options.atMs, existingMark?.linkId)
  const other = [...marks.values()].filter(({ linkId }) => linkId !== point.id)
  if (other.some(({ writableTopicId }) => writableTopicId === undefined)) {
    throw new BackupError(
      'another restore into this cluster is not complete. Run it again with its URL and time, or delete its topics with: ottla backup cancel',
    )
  }
  const isOwn = (name: string): boolean => marks.get(name)?.linkId === point.id
  const writable = [...marks].filter(([name, mark]) => isOwn(name) && mark.writableTopicId !== undefined)
  if (writable.length > 0) return await finishRestore(kafka, point, marks, writable.length === marks.size, options)
  const auditTopic = await auditTopicOf(kafka)
  const used = await usedTopics(kafka, (name) => isOwn(name) || name === auditTopic)
  if (used.length > 0) throw notEmptyError(used)
  await checkIdle(kafka)
  const warned = new Set<string>()
  const warn = (text: string): void => {
    if (!warned.has(text)) options.onWarning?.(text)
    warned.add(text)
  }
  const plan = await planRestore(archive, point, await readKeyring(archive, runs.at(-1)!), options, warn)
  checkAuditTopic(plan, auditTopic)
  const acls = options.acls === false ? [] : (plan.acls as readonly Acl[])
  if (acls.length > 0) await checkAuthorizer(kafka)
  const expired = options.retention === false ? [] : expiredTopics(plan, kafka.engine.world.clock.now())
  if (expired.length > 0)
    warn(
      `the brokers will delete records that are older than retention.ms in: ${formatNames(expired)}. --no-retention keeps them`,
    )
  const topics = [...plan.topics, ...plan.keys]
  const newTopics = await adaptTopics(kafka, topics, options.retention === false, warn)
  await createTopics(kafka, newTopics, true)

  const source = {
    mirror: 'restore',
    linkId: point.id,
    from: 'a backup',
    sourceClusterId: runs[0]!.clusterId,
    isRestore: true,
  }
  const all = new Map(
    topics.map(({ name, id }): [string, MirrorTopicState] => [name, { ...source, sourceTopicId: id }]),
  )
  const added = [...all].filter(([name]) => !isOwn(name))
  await writeMarks(kafka, added)
  const written = await usedTopics(kafka, (name) => isOwn(name) || !all.has(name))
  if (written.length > 0) {
    await writeMarks(
      kafka,
      added.map(([name]) => [name, null]),
    )
    throw notEmptyError(written)
  }
  await createTopics(kafka, newTopics, false)
  await restoreRecords(kafka, archive, point, plan, options)
  // Copying the records can take hours, and a key that was erased meanwhile must not come back.
  await restoreKeys(kafka, withoutErased(plan.keys, await readKeyring(archive, runs.at(-1)!)), point.id)
  await restoreGroups(kafka, plan)
  if (acls.length > 0) await kafka.admin().acls.create(acls)
  await makeWritable(kafka, all)
  return { atMs: point.atMs, topics: all.size, wasComplete: false }
}

/** Completes a restore that had already written all its data. */
async function finishRestore(
  kafka: Kafka,
  point: RestorePoint,
  marks: ReadonlyMap<string, MirrorTopicState>,
  wasComplete: boolean,
  options: RestoreOptions,
): Promise<RestoreResult> {
  if (options.keyGeneration !== undefined) {
    options.onWarning?.(
      '--key-generation has no effect, because the keys of this cluster are already restored. Use an empty cluster',
    )
  }
  // Topics that have been deleted since must not be reported as restored.
  if (wasComplete) await checkComplete(kafka, point)
  await makeWritable(kafka, marks)
  return { atMs: point.atMs, topics: marks.size, wasComplete }
}

function notEmptyError(topics: readonly string[]): BackupError {
  return new BackupError(
    `a restore needs an empty cluster, and these topics have had records: ${formatNames(topics)}. Start a new cluster (with ottla dev, add --no-project), or delete them`,
  )
}

function checkAuditTopic({ topics }: RestorePlan, auditTopic: string | null): void {
  if (!topics.some(({ name }) => name === auditTopic)) return
  throw new BackupError(
    `the backup has the topic ${auditTopic}, and the brokers write their audit log to it. Restore into a new cluster whose ottla.audit.topic is another name or not set. Afterwards you can change it back`,
  )
}

async function checkComplete(kafka: Kafka, { runs, atMs }: RestorePoint): Promise<void> {
  const names = new Set((await kafka.admin().topics.list({ internal: true })).map(({ name }) => name))
  const { topics } = runs.findLast((run) => run.atMs <= atMs) ?? runs[0]!
  const missing = topics.map(({ name }) => name).filter((name) => !names.has(name) && name !== GROUP_TOPIC)
  if (missing.length > 0)
    throw new BackupError(
      `this cluster was restored before, and has lost ${formatNames(missing)} since. A restore needs an empty cluster`,
    )
}

async function checkAuthorizer(kafka: Kafka): Promise<void> {
  try {
    await kafka.admin().acls.list()
  } catch (error) {
    if (!hasCode(error, 'SECURITY_DISABLED')) throw error
    throw new BackupError(
      'the backup has ACLs, but this cluster has no authorizer. Set authorizer.class.name, or add --no-acls',
    )
  }
}

async function restoreRecords(
  kafka: Kafka,
  archive: Archive,
  { id, atMs }: RestorePoint,
  plan: RestorePlan,
  observer: Observer,
): Promise<void> {
  const ends = await listOffsets(
    kafka,
    plan.cuts.map(({ log }) => log),
    'end',
  )
  const restoreOf = (at: { topic: string; partition: number }) =>
    new PartitionRestore(kafka, at, id, ends.get(partitionName(at))!)
  const advance = startStep(observer, 'bytes', sum(plan.cuts.flatMap(chunksBelow).map(({ size }) => size)))
  await forEachConcurrently(plan.cuts, CONCURRENCY, (cut) => restoreOf(cut.log).restore(archive, cut, atMs, advance))
}

async function restoreGroups(kafka: Kafka, { groups, cuts }: RestorePlan): Promise<void> {
  const ends = new Map(cuts.map(({ log, offset }) => [partitionName(log), Math.max(log.start, offset)]))
  await forEachConcurrently(groups, CONCURRENCY, async ({ groupId, isShared, offsets }) => {
    const restorable = offsets
      .filter((one) => ends.has(partitionName(one)))
      .map((one) => ({ ...one, offset: Math.min(one.offset, ends.get(partitionName(one))!) }))
    if (restorable.length > 0) await (isShared ? setShareOffsets : commitOffsets)(kafka.engine, groupId, restorable, {})
  })
}

async function makeWritable(kafka: Kafka, marks: ReadonlyMap<string, MirrorTopicState>): Promise<void> {
  const readOnly = [...marks].flatMap(([name, { writableTopicId }]) => (writableTopicId === undefined ? name : []))
  const topics = await kafka.admin().topics.describe(readOnly)
  const partitionsOf = ({ name, partitions }: (typeof topics)[number]) =>
    partitions.map((_, partition) => ({ topic: name, partition }))
  const ends = await listOffsets(kafka, topics.flatMap(partitionsOf), 'end')
  await writeMarks(
    kafka,
    topics.map((topic) => {
      const stoppedAt = partitionsOf(topic).map((at) => ends.get(partitionName(at))!)
      return [topic.name, { ...marks.get(topic.name)!, stoppedAt, writableTopicId: topic.id }]
    }),
  )
}
