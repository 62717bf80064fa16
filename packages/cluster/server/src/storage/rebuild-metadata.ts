/** Rebuilds the metadata of a cluster's only controller from its intact records and its partition directories. */
import { type Disk, randomUuid, readWhole, type Uuid } from '@ottla/base'
import { isCompactedSystemTopic } from '@ottla/base/system-topics'
import { PRODUCER_ID_BLOCK_SIZE } from '@ottla/controller'
import { type FoundLogs, type LogWorld, parsePartitionMetadata, visitIntactBatches } from '@ottla/log'
import {
  type BrokerConfig,
  ConfigResourceType,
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
  createConfigRecord,
  createPartitionRecord,
  createProducerIdsRecord,
  createRemoveTopicRecord,
  createTopicRecord,
  type MetadataRecord,
  metadataRecord,
} from '@ottla/protocol'
import { type IntactMetadata, nullIfDamaged, type ReplacementSnapshot, readBootstrapRecords } from '@ottla/raft'
import { formatRecords, StorageError } from './storage.ts'

/** Offsets and epochs skip ahead by this much, because the newest ones may have left no trace on disk. */
const SAFETY_MARGIN = 1000

export interface RebuiltTopic {
  readonly name: string
  readonly partitionCount: number
  /** True if only its directories have survived. */
  readonly isAdopted: boolean
  /** True if the cleaner has ever compacted it. Its policy may have changed since. */
  readonly wasCompacted: boolean
  /** The configs that the rebuild sets, with their last known values. */
  readonly overrides: readonly {
    readonly name: string
    readonly value: string
    readonly previous: string | undefined
  }[]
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
  readonly wasCompacted: boolean
}

/** Changes nothing. Throws DiskError, and StorageError if the result would not be safe. */
export async function rebuildMetadata(
  config: BrokerConfig,
  { disk, random }: LogWorld,
  { entries, end, quorum }: IntactMetadata,
  logs: readonly FoundLogs[],
): Promise<RebuiltMetadata> {
  const { nodeId } = config
  if (quorum?.voters.voters.some(({ voterId }) => voterId !== nodeId) === true) {
    throw new StorageError(
      'the metadata names other voters. List them in controller.quorum.bootstrap.servers, and start the node',
    )
  }
  const builder = new ImageBuilder()
  const firstFeature = entries.findIndex(({ type }) => type === 'FeatureLevelRecord')
  if (firstFeature < 0 || entries.slice(0, firstFeature).some(({ type }) => type === 'gap')) {
    builder.replay((await readBootstrapRecords(disk, config.metadataLogDir).catch(nullIfDamaged)) ?? formatRecords()!)
  }
  builder.replay(entries)
  if (!entries.some(({ type }) => type === 'gap'))
    return { end, quorum, records: builder.image.toRecords(), topics: [] }
  if (!config.isBroker || builder.image.toRecords().some((entry) => namesOtherBroker(entry, nodeId))) {
    throw new StorageError(
      'metadata records are lost, and other brokers hold partitions whose topics and leaders this node cannot know. Restore the metadata log from a backup or from a broker: see "A damaged metadata log" in the runbook',
    )
  }
  builder.skipProducerIdBlocks(SAFETY_MARGIN)
  const local = (await readLocalPartitions(disk, logs)).filter(({ topicId }) => !builder.wasDeleted(topicId))
  const byTopic = Map.groupBy(local, ({ topic }) => topic)
  const names = [...new Set([...builder.image.topics.names(), ...byTopic.keys()])].sort()
  const topics = names.map((name) =>
    rebuildTopic(builder, name, byTopic.get(name) ?? [], { nodeId, unusedId: randomUuid(random) }),
  )
  // The broker registers again, and is then elected for every partition.
  const records = builder.image.toRecords().filter(({ type }) => type !== 'RegisterBrokerRecord')
  return { end: { offset: end.offset + SAFETY_MARGIN, epoch: end.epoch + SAFETY_MARGIN }, quorum, records, topics }
}

/**
 * The records to append to a metadata log that may lack its newest changes, so that no producer id or leader epoch is
 * issued twice. A leader epoch of `__transaction_state` is also the coordinator epoch that markers must not fall below.
 */
export function skipAheadRecords({ image, hasOpenTransaction }: MetadataLoader): MetadataRecord[] {
  const records: MetadataRecord[] = []
  if (hasOpenTransaction) records.push(metadataRecord('AbortTransactionRecord', 0, createAbortTransactionRecord()))
  records.push(skipProducerIdsRecord(image, SAFETY_MARGIN))
  for (const entry of image.toRecords()) {
    if (entry.type !== 'PartitionRecord') continue
    const leaderEpoch = entry.record.leaderEpoch + SAFETY_MARGIN
    const partitionEpoch = entry.record.partitionEpoch + SAFETY_MARGIN
    records.push({ ...entry, record: { ...entry.record, leaderEpoch, partitionEpoch } })
  }
  return records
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
      local.push({ topic, partition, topicId, directoryId: dir.directoryId, leaderEpoch, wasCompacted })
    }
  }
  return local
}

function rebuildTopic(
  builder: ImageBuilder,
  name: string,
  local: readonly LocalPartition[],
  { nodeId, unusedId }: { readonly nodeId: number; readonly unusedId: Uuid },
): RebuiltTopic {
  const knownId = builder.image.topics.topic(name)?.id
  const localIds = local.flatMap(({ topicId }) => topicId ?? [])
  const topicId = localIds.find((id) => id === knownId) ?? localIds[0] ?? knownId ?? unusedId
  const isAdopted = topicId !== knownId
  if (isAdopted) builder.apply(metadataRecord('TopicRecord', 0, createTopicRecord({ name, topicId })))
  const known = builder.image.topics.topic(name)!.partitions
  const stored = new Map(local.map((found) => [found.partition, found]))
  const partitionCount = Math.max(0, ...known.keys(), ...stored.keys()) + 1
  for (let partitionId = 0; partitionId < partitionCount; partitionId++) {
    const registration = known.get(partitionId)
    const found = stored.get(partitionId)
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
  return { name, partitionCount, isAdopted, wasCompacted, overrides: protectRecords(builder, name, isAdopted) }
}

/**
 * A lost record may have extended the retention of any topic, or the cluster's default. Compaction also deletes
 * records, so it is never enabled on a guess.
 */
function protectRecords(builder: ImageBuilder, topic: string, isAdopted: boolean): RebuiltTopic['overrides'] {
  const resource = { resourceType: ConfigResourceType.TOPIC, resourceName: topic }
  const configs = builder.image.configs.of(resource.resourceType, topic)
  const values = new Map([
    ['retention.ms', '-1'],
    ['retention.bytes', '-1'],
  ])
  if (isAdopted && !configs.has('cleanup.policy')) {
    values.set('cleanup.policy', isCompactedSystemTopic(topic) ? 'compact' : 'delete')
  }
  for (const [name, value] of values) {
    builder.apply(metadataRecord('ConfigRecord', 0, createConfigRecord({ ...resource, name, value })))
  }
  return [...values].map(([name, value]) => ({ name, value, previous: configs.get(name) }))
}
