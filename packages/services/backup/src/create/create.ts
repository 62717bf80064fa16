import { forEachConcurrently, type ObjectStore } from '@ottla/base'
import { Pattern } from '@ottla/base/pattern'
import { GROUP_TOPIC, isKeyTopic } from '@ottla/base/system-topics'
import { type Kafka, KafkaError } from '@ottla/client'
import { committedOffsets, fetchBatches } from '@ottla/client/internal'
import { reportBackup } from '@ottla/platform'
import { Archive, hasCode } from '../archive.ts'
import { BackupError, type Run, type SavedGroup, zeroPad } from '../format.ts'
import { type RunSummary, summarizeRun } from '../inspect.ts'
import { backUpKeys } from '../keys/operations.ts'
import { readClusterKeys } from '../keys/topics.ts'
import { CONCURRENCY, type Observer } from '../work.ts'
import { RecordsBackup } from './records.ts'

export interface CreateOptions extends Observer {
  /** An RE2 pattern for the full names of topics to exclude. Encryption key topics are never excluded. */
  readonly exclude?: string | undefined
  /** Default true. */
  readonly acls?: boolean
  /** Writes the time of the backup to the topic `_ottla_backups`. Default true. */
  readonly note?: boolean
  /** A chunk ends with the batch that reaches this size. Default 8 MiB. */
  readonly chunkBytes?: number
}

/**
 * Adds a run to the backup in `store`, with the changes since the previous run. Rejects with a BackupError, an
 * ObjectStoreError or a KafkaError. A run that fails leaves the earlier runs as they are.
 */
export async function createBackup(kafka: Kafka, store: ObjectStore, options: CreateOptions = {}): Promise<RunSummary> {
  const { clock, cryptography, random } = kafka.engine.world
  const archive = new Archive(store, clock)
  const excluded = new Pattern(options.exclude ?? '')
  const { clusterId } = await kafka.admin().cluster.describe()
  const number = (await archive.lastNumber()) + 1
  const previous = number === 1 ? null : await archive.run(number - 1)
  if (previous !== null && previous.clusterId !== clusterId) {
    const clusters = `a backup of the cluster ${previous.clusterId}, and this is ${clusterId}`
    throw new BackupError(`${archive.url} has ${clusters}. Use another prefix`)
  }
  const { topicStates } = await kafka.admin().mirrors.stored().catch(ignoreUnreadableMarks)
  if ([...topicStates.values()].some((mark) => mark.isRestore && mark.writableTopicId === undefined)) {
    throw new BackupError('a restore into this cluster is not complete. Finish it, or run: ottla backup cancel')
  }
  const warnings: string[] = []
  const warn = (text: string): void => {
    if (warnings.includes(text)) return
    warnings.push(text)
    options.onWarning?.(text)
  }
  const acls = options.acls === false ? [] : await readAcls(kafka)
  const hasOffsetsLog = await canReadOffsetsLog(kafka)
  const attempt = random.bytes(8).toString('hex')
  const prefix = `records/${zeroPad(number)}-${attempt}/`
  const records = await new RecordsBackup(
    { kafka, archive, prefix, chunkBytes: options.chunkBytes ?? 8 << 20, warn },
    previous,
    (name, isInternal) =>
      name === GROUP_TOPIC ? hasOffsetsLog : !isInternal && !isKeyTopic(name) && !excluded.matches(name),
    options,
  ).run(() => readGroupOffsets(kafka, hasOffsetsLog, warn))
  if (records.topics.every(({ name }) => name === GROUP_TOPIC)) {
    warn('the backup has no topic. The cluster has none, or this user may not see them')
  }
  // Keys are copied after the records, so that every copied record can be decrypted.
  const keys = await backUpKeys(archive, previous ?? { clusterId, keys: 0 }, () => readClusterKeys(kafka), cryptography)
  for (const warning of keys.warnings) warn(warning)
  const run: Run = {
    number,
    attempt,
    previous: previous?.attempt ?? null,
    clusterId,
    keys: keys.keyring.generation,
    ...records,
    acls,
    warnings,
  }
  if (!(await archive.commit(run))) {
    await removeOrphanedChunks(archive, await archive.run(number))
    throw new BackupError(
      `another process committed run ${number} of ${archive.url} concurrently. That run is complete, and this one was discarded`,
    )
  }
  for (const one of previous === null ? [run] : [previous, run]) await removeOrphanedChunks(archive, one)
  if (options.note !== false) {
    await reportBackup(kafka, { url: archive.url, atMs: run.atMs }, [...run.topics, ...keys.keyring.topics]).catch(
      (error: Error) =>
        options.onWarning?.(
          `the backup is complete, but the cluster cannot show its age: ${error.message}. --no-note skips this step`,
        ),
    )
  }
  return summarizeRun(run)
}

/** A backup does not need the permission to read the configs of brokers. */
function ignoreUnreadableMarks(error: unknown): { topicStates: Map<string, never> } {
  if (error instanceof KafkaError && !error.retriable) return { topicStates: new Map<string, never>() }
  throw error
}

/** Deletes the chunks of other attempts at this run number, which can no longer commit. */
async function removeOrphanedChunks(archive: Archive, { number, topics }: Run): Promise<void> {
  const used = new Set(
    topics.flatMap(({ partitions }) => partitions.flatMap(({ chunks }) => chunks.map(({ key }) => key))),
  )
  const unused = (await archive.keys(`records/${zeroPad(number)}-`)).filter((key) => !used.has(key))
  await forEachConcurrently(unused, CONCURRENCY, (key) => archive.delete(key))
}

async function readAcls(kafka: Kafka): Promise<Run['acls']> {
  try {
    return await kafka.admin().acls.list()
  } catch (error) {
    if (hasCode(error, 'SECURITY_DISABLED')) return []
    if (!hasCode(error, 'CLUSTER_AUTHORIZATION_FAILED')) throw error
    throw new BackupError('this user may not read the ACLs. Allow DESCRIBE on the cluster, or add --no-acls')
  }
}

async function canReadOffsetsLog(kafka: Kafka): Promise<boolean> {
  if (!(await kafka.admin().topics.list({ internal: true })).some(({ name }) => name === GROUP_TOPIC)) return false
  try {
    await fetchBatches(kafka.engine, { topic: GROUP_TOPIC, partition: 0 }, 0, 1)
    return true
  } catch (error) {
    if (hasCode(error, 'OFFSET_OUT_OF_RANGE')) return true
    if (hasCode(error, 'TOPIC_AUTHORIZATION_FAILED')) return false
    throw error
  }
}

async function readGroupOffsets(
  kafka: Kafka,
  hasOffsetsLog: boolean,
  warn: (text: string) => void,
): Promise<SavedGroup[]> {
  const groups: SavedGroup[] = []
  await forEachConcurrently(await kafka.admin().groups.list(), CONCURRENCY, async ({ groupId, type }) => {
    const isShared = type.toLowerCase() === 'share'
    if (hasOffsetsLog && !isShared) return
    const offsets = await (isShared
      ? kafka.admin().groups.committed(groupId)
      : committedOffsets(kafka.engine, groupId, {}))
    const saved = offsets.map(({ topic, partition, offset, metadata }) => ({ topic, partition, offset, metadata }))
    if (saved.length > 0) groups.push({ groupId, isShared, offsets: saved })
  })
  if (groups.some(({ isShared }) => !isShared)) {
    warn(
      `without READ on the topic ${GROUP_TOPIC}, the offsets of groups are a little older than the records. After a restore, applications with exactly-once may process records twice`,
    )
  }
  return groups
}
