/** Rebuilds the metadata of a cluster's only controller from its intact records and its partition directories. */
import { type Disk, randomUuid, readWhole, type Uuid } from '@ottla/base'
import { maxOf } from '@ottla/base/arrays'
import {
  GROUP_TOPIC,
  isCompactedSystemTopic,
  REMOTE_LOG_METADATA_TOPIC,
  SHARE_STATE_TOPIC,
  TRANSACTION_TOPIC,
} from '@ottla/base/system-topics'
import { PRODUCER_ID_BLOCK_SIZE } from '@ottla/controller'
import {
  type FoundLogs,
  type LogWorld,
  offsetOfFileName,
  parseEpochCheckpoint,
  parsePartitionMetadata,
  visitIntactBatches,
} from '@ottla/log'
import {
  type BrokerConfig,
  ConfigResourceType,
  DIRECTORY_AWAITED,
  DIRECTORY_INCOMPLETE,
  DIRECTORY_LOST,
  DIRECTORY_UNASSIGNED,
  EMPTY_PROVENANCE,
  LEADER_NONE,
  MetadataDelta,
  MetadataImage,
  type MetadataLoader,
} from '@ottla/metadata'
import {
  batchLeaderEpoch,
  createAbortTransactionRecord,
  createPartitionRecord,
  createProducerIdsRecord,
  createRemoveTopicRecord,
  createTopicRecord,
  type MetadataRecord,
  metadataRecord,
  type PartitionRecord,
} from '@ottla/protocol'
import { type IntactMetadata, nullIfDamaged, type ReplacementSnapshot, readBootstrapRecords } from '@ottla/raft'
import { remoteStorageOf } from '../config/remote-storage.ts'
import { listenersWithoutUsers } from '../security/sasl-settings.ts'
import { type ConfigOverride, protectRecords, suspensionRecords, topicConfigRecord } from './protect-records.ts'
import { isTiered } from './remote-storage.ts'
import { createBootstrapRecords, StorageError } from './storage.ts'

/** Offsets and epochs skip ahead by this much, because the newest ones may have left no trace on disk. */
const SAFETY_MARGIN = 1000

export interface RebuiltTopic {
  readonly name: string
  readonly partitionCount: number
  /** True if only its directories have survived. */
  readonly isAdopted: boolean
  /** True if the cleaner has ever compacted it. Its policy may have changed since. */
  readonly wasCompacted: boolean
  /** The partitions that no log directory knows. */
  readonly missingPartitions: readonly number[]
  /** The configs that were derived from its name and its files. */
  readonly inferredConfigs: ReadonlyMap<string, string>
  readonly overrides: readonly ConfigOverride[]
}

/** What only the operator can know. */
export interface RebuildOptions {
  readonly partitionCounts: ReadonlyMap<string, number>
  /** SCRAM credentials to add. */
  readonly users: readonly MetadataRecord[]
  /** True if the cluster is known to have other brokers, even if their records are lost. */
  readonly hasOtherBrokers?: boolean
}

export interface RebuiltMetadata extends ReplacementSnapshot {
  /** Empty if no record was lost. */
  readonly topics: readonly RebuiltTopic[]
}

interface LocalPartition {
  readonly topic: string
  readonly partition: number
  readonly topicId: Uuid | null
  readonly directoryId: Uuid | null
  readonly leaderEpoch: number
  /** True if the log begins before its first local segment. */
  readonly looksTiered: boolean
  readonly wasCompacted: boolean
}

/** Changes nothing. Throws DiskError, and StorageError if the result would not be safe. */
export async function rebuildMetadata(
  config: BrokerConfig,
  { disk, random }: LogWorld,
  { entries, end, quorum }: IntactMetadata,
  logs: readonly FoundLogs[],
  { partitionCounts, users, hasOtherBrokers }: RebuildOptions,
): Promise<RebuiltMetadata> {
  const { nodeId } = config
  if (quorum?.voters.voters.some(({ voterId }) => voterId !== nodeId) === true) {
    throw new StorageError(
      'cannot rebuild the metadata log: the quorum has other voters. List them in controller.quorum.bootstrap.servers, and start the node',
    )
  }
  const builder = new ImageBuilder()
  const firstFeature = entries.findIndex(({ type }) => type === 'FeatureLevelRecord')
  if (firstFeature < 0 || entries.slice(0, firstFeature).some(({ type }) => type === 'gap')) {
    builder.replay(
      (await readBootstrapRecords(disk, config.metadataLogDir).catch(nullIfDamaged)) ?? createBootstrapRecords()!,
    )
  }
  builder.replay(entries)
  builder.replay(users)
  if (!entries.some(({ type }) => type === 'gap')) {
    if (partitionCounts.size > 0) throw new StorageError('no metadata record is lost, so --partitions does not apply')
    return { end, quorum, records: builder.image.toRecords(), topics: [] }
  }
  if (hasOtherBrokers || !isOnlyBroker(config, builder)) {
    throw new StorageError(
      'metadata records are lost, and other brokers hold partitions whose topics and leaders this node cannot determine. Recover the metadata from a broker with `ottla storage recover-quorum --from`: see "A lost majority" in the runbook',
    )
  }
  const [lockedListener] = listenersWithoutUsers(config, builder.image)
  if (lockedListener !== undefined) {
    const { name, mechanism } = lockedListener
    throw new StorageError(
      `no SCRAM user has survived, so nobody could log in on listener ${name}. Run this command again with --add-scram '${mechanism}=[name=USER,password=PASSWORD]', naming one of super.users if ACLs are enabled`,
    )
  }
  builder.skipProducerIdBlocks(SAFETY_MARGIN)
  const local = (await readLocalPartitions(disk, logs)).filter(({ topicId }) => !builder.wasDeleted(topicId))
  const byTopic = Map.groupBy(local, ({ topic }) => topic)
  const names = [...new Set([...builder.image.topics.names(), ...byTopic.keys()])].sort()
  const unknown = [...partitionCounts.keys()].find((name) => !names.includes(name))
  if (unknown !== undefined) throw new StorageError(`--partitions: no metadata or logs found for topic ${unknown}`)
  const hasNewDir = logs.some(({ dir }) => dir.lacksRecoveryPoints)
  const topics: RebuiltTopic[] = []
  const uncertain: string[] = []
  for (const name of names) {
    const found = byTopic.get(name) ?? []
    const isAdopted = adoptTopic(builder, name, found, randomUuid(random))
    const knownCount = Math.max(-1, maxOf(builder.image.topics.topic(name)!.partitions.keys())) + 1
    const minCount = Math.max(1, knownCount, maxOf(found.map(({ partition }) => partition + 1)))
    const count =
      partitionCounts.get(name) ??
      (minCount === knownCount ? knownCount : inferPartitionCount(config, name, minCount, hasNewDir))
    if (count === null || count < minCount) uncertain.push(`--partitions ${name}=${minCount}`)
    else topics.push(rebuildTopic(builder, config, found, { name, isAdopted, partitionCount: count }))
  }
  if (uncertain.length > 0) {
    throw new StorageError(
      `the highest partitions of some topics may be lost, and a wrong count would send keys to other partitions. Run this command again with the original counts, which are at least: ${uncertain.join(' ')}`,
    )
  }
  // The broker registers again, and is then elected for every partition.
  const records = builder.image.toRecords().filter(({ type }) => type !== 'RegisterBrokerRecord')
  return { end: { offset: end.offset + SAFETY_MARGIN, epoch: end.epoch + SAFETY_MARGIN }, quorum, records, topics }
}

function isOnlyBroker({ isBroker, nodeId }: BrokerConfig, { image }: ImageBuilder): boolean {
  return isBroker && !image.toRecords().some((entry) => namesOtherBroker(entry, nodeId))
}

/**
 * The records to append to a metadata log that may lack its newest changes, so that no producer id or leader epoch is
 * issued twice. A leader epoch of `__transaction_state` is also the coordinator epoch that markers must not fall below.
 * Replicated partitions lose their leaders: see `withoutEligibleReplicas`.
 */
export function skipAheadRecords({ image, hasOpenTransaction }: MetadataLoader): MetadataRecord[] {
  const records: MetadataRecord[] = []
  if (hasOpenTransaction) records.push(metadataRecord('AbortTransactionRecord', 0, createAbortTransactionRecord()))
  records.push(skipProducerIdsRecord(image, SAFETY_MARGIN))
  for (const entry of image.toRecords()) {
    if (entry.type !== 'PartitionRecord') continue
    const leaderEpoch = entry.record.leaderEpoch + SAFETY_MARGIN
    const partitionEpoch = entry.record.partitionEpoch + SAFETY_MARGIN
    records.push({ ...entry, record: { ...withoutEligibleReplicas(entry.record), leaderEpoch, partitionEpoch } })
  }
  return records
}

/**
 * A stale ISR would elect a replica that has fallen behind since, and the complete ones would truncate their logs. With
 * no eligible replica, the partition waits for an unclean election, which compares the logs.
 */
function withoutEligibleReplicas(record: PartitionRecord): PartitionRecord {
  if (record.replicas.length === 1) return record
  // Such a replica may have been repaired since.
  const directories = record.directories.map((id) =>
    [DIRECTORY_INCOMPLETE, DIRECTORY_LOST, DIRECTORY_AWAITED].includes(id) ? DIRECTORY_UNASSIGNED : id,
  )
  return { ...record, directories, leader: LEADER_NONE, isr: [], eligibleLeaderReplicas: null, lastKnownElr: null }
}

function skipProducerIdsRecord({ producerIds }: MetadataImage, blockCount: number): MetadataRecord {
  const nextProducerId = Math.max(producerIds.nextProducerId, 0) + blockCount * PRODUCER_ID_BLOCK_SIZE
  return metadataRecord('ProducerIdsRecord', 0, createProducerIdsRecord({ nextProducerId }))
}

function namesOtherBroker(entry: MetadataRecord, nodeId: number): boolean {
  if (entry.type === 'RegisterBrokerRecord') return entry.record.brokerId !== nodeId
  return entry.type === 'PartitionRecord' && entry.record.replicas.some((id) => id !== nodeId)
}

/** Unlike MetadataLoader, it continues after missing records. */
class ImageBuilder {
  readonly #deletedTopicIds = new Set<Uuid>()
  #image = MetadataImage.EMPTY
  #hasGap = false

  get image(): MetadataImage {
    return this.#image
  }

  wasDeleted(topicId: Uuid | null): boolean {
    return topicId !== null && this.#deletedTopicIds.has(topicId)
  }

  replay(entries: IntactMetadata['entries']): void {
    let beforeTransaction: MetadataImage | null = null
    for (const entry of entries) {
      if (entry.type === 'gap') {
        // The gap may hold the end of an open transaction, and each lost record may have allocated producer ids.
        beforeTransaction = null
        this.#hasGap = true
        this.skipProducerIdBlocks(entry.to - entry.from)
      } else if (entry.type === 'BeginTransactionRecord') {
        beforeTransaction = this.#image
      } else if (entry.type === 'EndTransactionRecord') {
        beforeTransaction = null
      } else if (entry.type === 'AbortTransactionRecord') {
        this.#image = beforeTransaction ?? this.#image
        beforeTransaction = null
      } else {
        this.#applyUnlessOrphaned(entry)
      }
    }
    this.#image = beforeTransaction ?? this.#image
  }

  skipProducerIdBlocks(count: number): void {
    this.apply(skipProducerIdsRecord(this.#image, count))
  }

  apply(entry: MetadataRecord): void {
    if (entry.type === 'RemoveTopicRecord') this.#deletedTopicIds.add(entry.record.topicId)
    // A name is reused only after a deletion, whose record must have been lost.
    const replaced = entry.type === 'TopicRecord' ? this.#image.topics.topic(entry.record.name) : undefined
    if (replaced !== undefined) {
      this.apply(metadataRecord('RemoveTopicRecord', 0, createRemoveTopicRecord({ topicId: replaced.id })))
    }
    const delta = new MetadataDelta(this.#image)
    delta.replay(entry)
    this.#image = delta.apply(EMPTY_PROVENANCE)
  }

  /** After a gap, a record may change something whose creation was lost. */
  #applyUnlessOrphaned(entry: MetadataRecord): void {
    try {
      this.apply(entry)
    } catch (error) {
      if (!this.#hasGap) throw error
    }
  }
}

async function readLocalPartitions(disk: Disk, logs: readonly FoundLogs[]): Promise<LocalPartition[]> {
  const local: LocalPartition[] = []
  for (const { dir, partitions, missing } of logs) {
    for (const { name, topic, partition, offsets } of [...partitions, ...missing]) {
      const path = `${dir.path}/${name}`
      const topicId = parsePartitionMetadata((await readWhole(disk, `${path}/partition.metadata`))?.toString() ?? '')
      let leaderEpoch = 0
      await visitIntactBatches(disk, path, { maxEndOffset: Infinity, isTailOnly: true }, (buffer, position) => {
        leaderEpoch = batchLeaderEpoch(buffer, position)
      })
      const wasCompacted = (offsets['cleaner-offset-checkpoint'] ?? 0) > 0
      const looksTiered = await startsBeforeSegments(disk, path, offsets['log-start-offset-checkpoint'] ?? 0)
      local.push({ topic, partition, topicId, directoryId: dir.directoryId, leaderEpoch, looksTiered, wasCompacted })
    }
  }
  return local
}

async function startsBeforeSegments(disk: Disk, path: string, checkpointStart: number): Promise<boolean> {
  const epochs = parseEpochCheckpoint((await readWhole(disk, `${path}/leader-epoch-checkpoint`))?.toString() ?? '')
  if (epochs?.[0] === undefined) return false
  const [firstLocal = 0] = (await disk.list(path)).flatMap(({ name }) => offsetOfFileName(name, '.log') ?? [])
  return Math.max(checkpointStart, epochs[0].startOffset) < firstLocal
}

/** Returns null if the count is uncertain. The directory that a new one replaces may have held further partitions. */
function inferPartitionCount(config: BrokerConfig, topic: string, minCount: number, hasNewDir: boolean): number | null {
  const configured = new Map([
    [GROUP_TOPIC, config.number('offsets.topic.num.partitions')],
    [TRANSACTION_TOPIC, config.number('transaction.state.log.num.partitions')],
    [SHARE_STATE_TOPIC, config.number('share.coordinator.state.topic.num.partitions')],
    [REMOTE_LOG_METADATA_TOPIC, remoteStorageOf(config)?.settings.metadataTopic.partitions],
  ]).get(topic)
  if (configured === undefined) return hasNewDir ? null : minCount
  return hasNewDir || configured === minCount ? configured : null
}

/** Creates the topic that the directories belong to. Returns false if it is known already. */
function adoptTopic(builder: ImageBuilder, name: string, local: readonly LocalPartition[], unusedId: Uuid): boolean {
  const knownId = builder.image.topics.topic(name)?.id
  const localIds = local.flatMap(({ topicId }) => topicId ?? [])
  const topicId = localIds.find((id) => id === knownId) ?? localIds[0] ?? knownId ?? unusedId
  const isAdopted = topicId !== knownId
  if (isAdopted) builder.apply(metadataRecord('TopicRecord', 0, createTopicRecord({ name, topicId })))
  return isAdopted
}

function rebuildTopic(
  builder: ImageBuilder,
  config: BrokerConfig,
  local: readonly LocalPartition[],
  { name, isAdopted, partitionCount }: Pick<RebuiltTopic, 'name' | 'isAdopted' | 'partitionCount'>,
): RebuiltTopic {
  const { nodeId } = config
  const { id: topicId, partitions: known } = builder.image.topics.topic(name)!
  const stored = new Map(local.map((found) => [found.partition, found]))
  const missingPartitions: number[] = []
  for (let partitionId = 0; partitionId < partitionCount; partitionId++) {
    const registration = known.get(partitionId)
    const found = stored.get(partitionId)
    if (found === undefined) missingPartitions.push(partitionId)
    const record = createPartitionRecord({
      topicId,
      partitionId,
      replicas: [nodeId],
      isr: [nodeId],
      directories: [found?.directoryId ?? DIRECTORY_UNASSIGNED],
      leader: LEADER_NONE,
      leaderEpoch: Math.max(registration?.leaderEpoch ?? 0, found?.leaderEpoch ?? 0) + SAFETY_MARGIN,
      partitionEpoch: (registration?.partitionEpoch ?? 0) + SAFETY_MARGIN,
    })
    builder.apply(metadataRecord('PartitionRecord', 1, record))
  }
  const wasCompacted = local.some((found) => found.wasCompacted)
  const mayBeTiered = remoteStorageOf(config) !== null && local.some(({ looksTiered }) => looksTiered)
  const inferredConfigs = inferConfigs(builder.image, name, { isAdopted, mayBeTiered })
  for (const [key, value] of inferredConfigs) builder.apply(topicConfigRecord({ topic: name, name: key, value }))
  const overrides = protectRecords(builder.image, name)
  builder.replay(suspensionRecords(overrides))
  return { name, partitionCount, isAdopted, wasCompacted, missingPartitions, inferredConfigs, overrides }
}

/** Compaction deletes records and uploads disclose them, so neither is enabled on a guess. */
function inferConfigs(
  image: MetadataImage,
  topic: string,
  { isAdopted, mayBeTiered }: { readonly isAdopted: boolean; readonly mayBeTiered: boolean },
): Map<string, string> {
  const values = new Map<string, string>()
  let policy = image.configs.of(ConfigResourceType.TOPIC, topic).get('cleanup.policy')
  if (isAdopted && policy === undefined) {
    policy = isCompactedSystemTopic(topic) ? 'compact' : 'delete'
    values.set('cleanup.policy', policy)
  }
  const allowsTiering = policy?.includes('compact') !== true && topic !== REMOTE_LOG_METADATA_TOPIC
  if (mayBeTiered && allowsTiering && !isTiered(image, topic)) {
    values.set('remote.storage.enable', 'true').set('remote.log.copy.disable', 'true')
  }
  return values
}
