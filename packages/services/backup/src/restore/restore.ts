/** Restores a whole cluster. Each step is idempotent, so a crashed restore is simply run again. */

import type { ObjectStore } from '@ottla/base'
import type { Acl, Kafka } from '@ottla/client'
import { describeStopped, findApplications, findAuditTopic } from '@ottla/platform'
import type { MirrorTopicState } from '@ottla/protocol'
import { Archive, hasCode } from '../archive.ts'
import { BackupError } from '../format.ts'
import { readKeyring } from '../keys/storage.ts'
import { Report } from '../report.ts'
import { restoreSettings } from '../settings.ts'
import type { BackupWorld } from '../world.ts'
import { stopSinks } from './connectors.ts'
import { planKeys, restoreKeys, withoutErased } from './keys.ts'
import { isClusterRestore, makeWritable, readRestoreMarks } from './marks.ts'
import { planRestore, type RestorePlan, type RestorePoint, resolveRestorePoint } from './plan.ts'
import { type CommonRestoreOptions, type RestoreResult, restoreGroups, restoreTopics, resultOf } from './steps.ts'
import { appendSwitchRecords } from './switch-records.ts'
import { checkIdle, formatNames, listUsedTopics } from './target.ts'

export interface RestoreOptions extends CommonRestoreOptions {
  /**
   * Restores the encryption keys that the source had in this generation of the keyring, even those that it deleted
   * later. Default: the generation of the point in time, without deleted keys.
   */
  readonly keyGeneration?: number | undefined
  /** Default true. */
  readonly acls?: boolean
  /** Restores client quotas and group configs, and reports missing users. Default true. */
  readonly settings?: boolean
}

/**
 * Fills an empty Ottla cluster from the backup in `store`, or resumes an interrupted restore. Rejects with a
 * BackupError, an ObjectStoreError or a KafkaError. The topics stay read-only until a call resolves.
 */
export async function restoreBackup(
  kafka: Kafka,
  store: ObjectStore,
  world: BackupWorld,
  options: RestoreOptions = {},
): Promise<RestoreResult> {
  const archive = new Archive(store, world.clock, options.bytesPerSecond)
  const runs = await archive.runs()
  const marks = await readRestoreMarks(kafka)
  const existingMark = [...marks.values()].find(isClusterRestore)
  const point = resolveRestorePoint(runs, options.atMs, existingMark?.linkId)
  const other = [...marks.values()].filter(({ linkId }) => linkId !== point.id)
  if (other.some(({ writableTopicId }) => writableTopicId === undefined)) {
    throw new BackupError(
      'cannot restore: another restore into this cluster is not complete. Run it again with its URL and time, or delete its topics with: ottla backup cancel',
    )
  }
  const ownMarks = new Map([...marks].filter(([, { linkId }]) => linkId === point.id))
  if ([...ownMarks.values()].some(({ writableTopicId }) => writableTopicId !== undefined)) {
    return await finishRestore(kafka, archive, point, ownMarks, options)
  }
  const auditTopic = await findAuditTopic(kafka)
  const used = await listUsedTopics(kafka, (name) => ownMarks.has(name) || name === auditTopic)
  if (used.length > 0) throw notEmptyError(used)
  await checkIdle(kafka)
  const report = new Report(options)
  const keyring = await readKeyring(archive, runs.at(-1)!)
  const plan = await planRestore(archive, point, options, report)
  const generations = { before: plan.state.keys, after: point.runs.at(-1)!.keys, requested: options.keyGeneration }
  const keys = planKeys(keyring, generations, report.warn)
  checkAuditTopic(plan, auditTopic)
  const acls = options.acls === false ? [] : (plan.state.acls as readonly Acl[])
  if (acls.length > 0) await checkAuthorizer(kafka)

  const restored = await restoreTopics(
    { kafka, world, archive, point, plan, report, options },
    [...plan.topics, ...keys],
    ownMarks,
  )
  // Copying the records can take hours, and a key that was erased meanwhile must not come back.
  await restoreKeys(kafka, world.clock, withoutErased(keys, await readKeyring(archive, runs.at(-1)!)), point.id)
  const stoppedSinks = await stopSinks(kafka, world.clock, plan, point.id)
  await appendSwitchRecords(kafka, world.clock, plan, restored)
  await restoreGroups(kafka, plan, report)
  // Quotas follow the records, so that they do not throttle the restore.
  if (options.settings !== false) await restoreSettings(kafka, plan.state, report, { validateOnly: false })
  if (acls.length > 0) await kafka.admin().acls.create(acls)
  await reportStopped(kafka, report)
  await makeWritable(kafka, restored)
  return { ...resultOf(point, restored.size, report), stoppedSinks }
}

/** Completes a restore that had already written all its data, and reports again what it lacks. */
async function finishRestore(
  kafka: Kafka,
  archive: Archive,
  point: RestorePoint,
  marks: ReadonlyMap<string, MirrorTopicState>,
  options: RestoreOptions,
): Promise<RestoreResult> {
  if (options.keyGeneration !== undefined) {
    options.onWarning?.(
      '--key-generation has no effect, because the keys of this cluster are already restored. Restore into an empty cluster',
    )
  }
  const wasComplete = [...marks.values()].every(({ writableTopicId }) => writableTopicId !== undefined)
  await makeWritable(kafka, marks)
  const report = new Report(options)
  const plan = await planRestore(archive, point, options, report)
  // Topics that have been deleted or recreated since must not be reported as restored.
  const missing = plan.topics.map(({ name }) => name).filter((name) => !marks.has(name))
  if (missing.length > 0) {
    throw new BackupError(
      `cannot restore: this cluster was restored before, and has lost ${formatNames(missing)} since. Use --topic, or an empty cluster`,
    )
  }
  if (options.settings !== false) await restoreSettings(kafka, plan.state, report, { validateOnly: true })
  await reportStopped(kafka, report)
  return { ...resultOf(point, marks.size, report), wasComplete }
}

async function reportStopped(kafka: Kafka, report: Report): Promise<void> {
  for (const text of describeStopped(await findApplications(kafka))) report.warnInexact(text)
}

function notEmptyError(topics: readonly string[]): BackupError {
  return new BackupError(
    `a restore requires an empty cluster, and these topics have had records: ${formatNames(topics)}. Start a new cluster (with ottla dev, add --no-project), delete them, or restore a single topic with --topic`,
  )
}

function checkAuditTopic({ topics }: RestorePlan, auditTopic: string | null): void {
  if (!topics.some(({ name }) => name === auditTopic)) return
  throw new BackupError(
    `cannot restore topic ${auditTopic}: the brokers write their audit log to it. Restore into a new cluster with ottla.audit.topic unset or set to a different topic, and change it back afterwards`,
  )
}

async function checkAuthorizer(kafka: Kafka): Promise<void> {
  try {
    await kafka.admin().acls.list()
  } catch (error) {
    if (!hasCode(error, 'SECURITY_DISABLED') && !hasCode(error, 'UNSUPPORTED_VERSION')) throw error
    throw new BackupError(
      'cannot restore: the backup has ACLs, but this cluster has no authorizer. Set authorizer.class.name, or add --no-acls',
    )
  }
}
