import { type Cryptography, forEachConcurrently, type ObjectStore } from '@ottla/base'
import { Pattern } from '@ottla/base/pattern'
import { GROUP_TOPIC, isKeyTopic } from '@ottla/base/system-topics'
import { type Kafka, KafkaError } from '@ottla/client'
import { hasHiddenTopics } from '@ottla/client/moves'
import { Mirrors, reportBackup } from '@ottla/platform'
import { Archive, hasCode } from '../archive.ts'
import { BackupError, type Keyring, type Run, type SavedGroup, zeroPad } from '../format.ts'
import { chunksOf } from '../history.ts'
import { type RunSummary, summarizeRun } from '../inspect.ts'
import { backUpKeys } from '../keys/operations.ts'
import { type ExpectedKeyring, updateKeyring } from '../keys/storage.ts'
import { readClusterKeys } from '../keys/topics.ts'
import { Report } from '../report.ts'
import { isClusterRestore } from '../restore/marks.ts'
import { readSettings } from '../settings.ts'
import { canReadOffsetsLog, isUnavailable } from '../source.ts'
import { CONCURRENCY, type TransferOptions } from '../work.ts'
import type { BackupWorld } from '../world.ts'
import { RecordsBackup } from './records.ts'

export interface CreateOptions extends TransferOptions {
  /** An RE2 pattern for the full names of topics to exclude. Encryption key topics are never excluded. */
  readonly exclude?: string | undefined
  /** Counts a run as complete even if ACLs may hide topics from this user. Default false. */
  readonly allowHiddenTopics?: boolean
  /** Default true. */
  readonly acls?: boolean
  /** Client quotas, group configs and the names of users. Default true. */
  readonly settings?: boolean
  /** Writes the time of the backup to the topic `_ottla_backups`. Default true. */
  readonly note?: boolean
  /** A chunk ends with the batch that reaches this size. Default 8 MiB. */
  readonly chunkBytes?: number
}

/**
 * Adds a run to the backup in `store`, with the changes since the previous run. Rejects with a BackupError, an
 * ObjectStoreError or a KafkaError. A run that fails leaves the earlier runs as they are. A run that could not read
 * everything is still committed, and names what it lacks in `problems`.
 */
export async function createBackup(
  kafka: Kafka,
  store: ObjectStore,
  world: BackupWorld,
  options: CreateOptions = {},
): Promise<RunSummary> {
  const { clock, random } = world
  const archive = new Archive(store, clock, options.bytesPerSecond)
  const excluded = new Pattern(options.exclude ?? '')
  const { clusterId } = await kafka.admin().cluster.describe()
  const number = (await archive.lastNumber()) + 1
  const previous = number === 1 ? null : await archive.run(number - 1)
  if (previous !== null && previous.clusterId !== clusterId) {
    const clusters = `a backup of cluster ${previous.clusterId}, but this is cluster ${clusterId}`
    throw new BackupError(`cannot create the backup: ${archive.url} contains ${clusters}. Use another prefix`)
  }
  const restoring = await topicsBeingRestored(kafka)
  const report = new Report(options)
  const { warn } = report
  for (const name of restoring) warn(`topic ${name} is being restored, and is not part of this run`)
  const settings = options.settings === false ? undefined : await readSettings(kafka, report)
  const acls = options.acls === false ? [] : await readAcls(kafka, report)
  const hasOffsetsLog = await canReadOffsetsLog(kafka)
  const attempt = random.bytes(8).toString('hex')
  const prefix = `records/${zeroPad(number)}-${attempt}/`
  const records = await new RecordsBackup(
    { kafka, clock, archive, prefix, chunkBytes: options.chunkBytes ?? 8 << 20, warn },
    previous,
    (name, isInternal) =>
      name === GROUP_TOPIC
        ? hasOffsetsLog
        : !isInternal && !isKeyTopic(name) && !excluded.matches(name) && !restoring.has(name),
    options,
  ).run(() => readGroupOffsets(kafka, hasOffsetsLog, report))
  await reportHiddenTopics(kafka, records.topics, options, report)
  // Keys are copied after the records, so that every copied record can be decrypted.
  const keys = await copyKeys(kafka, world.cryptography, archive, previous ?? { clusterId, keys: 0 }, report)
  const run: Run = {
    number,
    attempt,
    previous: previous?.attempt ?? null,
    clusterId,
    keys: keys.generation,
    ...records,
    acls,
    settings,
    warnings: [...report.warnings],
    problems: [...report.problems],
  }
  if (!(await archive.commit(run))) {
    await removeOrphanedChunks(archive, await archive.run(number))
    throw new BackupError(
      `another process committed run ${number} of ${archive.url} concurrently. That run is complete, and this one was discarded`,
    )
  }
  for (const current of previous === null ? [run] : [previous, run]) await removeOrphanedChunks(archive, current)
  if (options.note !== false) {
    const copied = run.topics.filter(({ partitions }) =>
      partitions.every(({ unavailable }) => unavailable === undefined),
    )
    await reportBackup(kafka, { url: archive.url, atMs: run.atMs }, [...copied, ...keys.topics]).catch((error: Error) =>
      options.onWarning?.(
        `the run is stored, but its time could not be recorded in the cluster: ${error.message}. --no-note skips this step`,
      ),
    )
  }
  return summarizeRun(run)
}

async function reportHiddenTopics(
  kafka: Kafka,
  copied: Run['topics'],
  { allowHiddenTopics }: CreateOptions,
  report: Report,
): Promise<void> {
  if (copied.every(({ name }) => name === GROUP_TOPIC)) {
    report.warn('the backup contains no topics. The cluster has none, or this user is not authorized to describe them')
  }
  if (allowHiddenTopics === true) return
  const advice = 'Allow DESCRIBE on the cluster and on all topics, or add --allow-hidden-topics'
  try {
    if (await hasHiddenTopics(kafka.admin())) report.problems.add(`ACLs hide some topics from this user. ${advice}`)
  } catch (error) {
    if (!(error instanceof KafkaError)) throw error
    // A service without the APIs for ACLs has its own access control, which `readAcls` has reported.
    if (error.code === 'UNSUPPORTED_VERSION') return
    report.problems.add(`ACLs may hide some topics from this user (${error.code}). ${advice}`)
  }
}

/** Resolves to the run's generation of the keyring, and the key topics that were read. */
async function copyKeys(
  kafka: Kafka,
  cryptography: Cryptography,
  archive: Archive,
  previous: ExpectedKeyring,
  report: Report,
): Promise<Pick<Keyring, 'generation' | 'topics'>> {
  try {
    const { keyring, warnings } = await backUpKeys(archive, previous, () => readClusterKeys(kafka), cryptography)
    for (const warning of warnings) report.warn(warning)
    for (const name of keyring.hiddenTopics) {
      report.problems.add(`topic ${name} could not be checked for encryption keys`)
    }
    return keyring
  } catch (error) {
    if (!isUnavailable(error)) throw error
    report.problems.add(
      `the encryption keys could not be read (${error.code}). Fields that use new keys cannot be decrypted unless a later run has copied them`,
    )
    if (previous.keys > 0) return { generation: previous.keys, topics: [] }
    // Every run refers to a stored keyring.
    const first = await updateKeyring(archive, previous, (keyring) => ({
      ...keyring,
      generation: keyring.generation + 1,
    }))
    return { generation: first.generation, topics: [] }
  }
}

/** Rejects during the restore of a whole cluster. */
async function topicsBeingRestored(kafka: Kafka): Promise<Set<string>> {
  const { topicStates } = await new Mirrors(kafka).stored().catch(ignoreUnreadableMarks)
  const ongoing = [...topicStates].filter(([, mark]) => mark.isRestore && mark.writableTopicId === undefined)
  if (ongoing.some(([, mark]) => isClusterRestore(mark))) {
    throw new BackupError(
      'cannot create a backup: a restore into this cluster is not complete. Finish it, or run: ottla backup cancel',
    )
  }
  return new Set(ongoing.map(([name]) => name))
}

/** A backup does not need the permission to read the configs of brokers. */
function ignoreUnreadableMarks(error: unknown): { topicStates: Map<string, never> } {
  if (error instanceof KafkaError && !error.retriable) return { topicStates: new Map<string, never>() }
  throw error
}

/** Deletes the chunks of other attempts at this run number, which can no longer commit. */
async function removeOrphanedChunks(archive: Archive, run: Run): Promise<void> {
  const { number } = run
  // A description under a pruned number may be that of a late attempt, whereas the real run's chunks are still in use.
  if (number < (await archive.firstNumber())) return
  const used = new Set(chunksOf(run).map(({ key }) => key))
  const unused = (await archive.keys(`records/${zeroPad(number)}-`)).filter((key) => !used.has(key))
  await forEachConcurrently(unused, CONCURRENCY, (key) => archive.delete(key))
}

async function readAcls(kafka: Kafka, report: Report): Promise<Run['acls']> {
  try {
    return await kafka.admin().acls.list()
  } catch (error) {
    if (hasCode(error, 'SECURITY_DISABLED')) return []
    if (hasCode(error, 'UNSUPPORTED_VERSION')) {
      report.warn('the backup has no ACLs, because the cluster has no API to read them')
      return []
    }
    if (!hasCode(error, 'CLUSTER_AUTHORIZATION_FAILED')) throw error
    throw new BackupError(
      'this user is not authorized to read the ACLs. Allow DESCRIBE on the cluster, or add --no-acls',
    )
  }
}

async function readGroupOffsets(kafka: Kafka, hasOffsetsLog: boolean, report: Report): Promise<SavedGroup[]> {
  const groups: SavedGroup[] = []
  await forEachConcurrently(await kafka.admin().groups.list(), CONCURRENCY, async ({ groupId, type }) => {
    const isShared = type.toLowerCase() === 'share'
    if (hasOffsetsLog && !isShared) return
    const offsets = await (isShared
      ? kafka.admin().groups.committed(groupId)
      : kafka.admin().groups.committed(groupId, { isShareGroup: false })
    ).catch((error: unknown) => {
      if (hasCode(error, 'GROUP_ID_NOT_FOUND')) return []
      if (!isUnavailable(error)) throw error
      report.problems.add(`the offsets of group ${groupId} could not be read (${error.code})`)
      return []
    })
    const saved = offsets.map(({ topic, partition, offset, metadata }) => ({ topic, partition, offset, metadata }))
    if (saved.length > 0) groups.push({ groupId, isShared, offsets: saved })
  })
  if (groups.some(({ isShared }) => !isShared)) {
    report.warn(
      `without READ on topic ${GROUP_TOPIC}, group offsets are slightly older than the records. After a restore, applications with exactly-once may process records twice`,
    )
  }
  return groups
}
