import type { MetadataRecord, MetadataRecordName, MetadataRecords } from '@ottla/protocol'
import { AclsDelta } from './acls.ts'
import { ClientQuotasDelta } from './client-quotas.ts'
import { ClusterDelta } from './cluster.ts'
import { ConfigurationsDelta } from './configs.ts'
import { DelegationTokenDelta } from './delegation-tokens.ts'
import { FeaturesDelta } from './features.ts'
import { MetadataImage } from './image.ts'
import { ProducerIdsDelta } from './producer-ids.ts'
import type { MetadataProvenance } from './provenance.ts'
import { ScramDelta } from './scram.ts'
import { TopicsDelta } from './topics.ts'

/**
 * The changes that a sequence of records makes to an image. Each part is null until a record changes it, so subscribers
 * can skip parts that did not change.
 */
export class MetadataDelta {
  /** The image before the changes. */
  readonly image: MetadataImage
  features: FeaturesDelta | null = null
  cluster: ClusterDelta | null = null
  topics: TopicsDelta | null = null
  configs: ConfigurationsDelta | null = null
  clientQuotas: ClientQuotasDelta | null = null
  producerIds: ProducerIdsDelta | null = null
  acls: AclsDelta | null = null
  scram: ScramDelta | null = null
  delegationTokens: DelegationTokenDelta | null = null

  constructor(image: MetadataImage) {
    this.image = image
  }

  /**
   * Applies one record. Records that begin and end transactions change nothing here: the loader handles them. Throws if
   * the record refers to something that does not exist, because then the log is damaged.
   */
  replay(entry: MetadataRecord): void {
    // HANDLERS is keyed by record type, so the handler accepts this record. TypeScript cannot see this.
    const handler = HANDLERS[entry.type] as (delta: MetadataDelta, record: object) => void
    handler(this, entry.record)
  }

  getOrCreateFeatures(): FeaturesDelta {
    return (this.features ??= new FeaturesDelta(this.image.features))
  }

  getOrCreateCluster(): ClusterDelta {
    return (this.cluster ??= new ClusterDelta(this.image.cluster))
  }

  getOrCreateTopics(): TopicsDelta {
    return (this.topics ??= new TopicsDelta(this.image.topics))
  }

  getOrCreateConfigs(): ConfigurationsDelta {
    return (this.configs ??= new ConfigurationsDelta(this.image.configs))
  }

  getOrCreateClientQuotas(): ClientQuotasDelta {
    return (this.clientQuotas ??= new ClientQuotasDelta(this.image.clientQuotas))
  }

  getOrCreateProducerIds(): ProducerIdsDelta {
    return (this.producerIds ??= new ProducerIdsDelta(this.image.producerIds))
  }

  getOrCreateAcls(): AclsDelta {
    return (this.acls ??= new AclsDelta(this.image.acls))
  }

  getOrCreateScram(): ScramDelta {
    return (this.scram ??= new ScramDelta(this.image.scram))
  }

  getOrCreateDelegationTokens(): DelegationTokenDelta {
    return (this.delegationTokens ??= new DelegationTokenDelta(this.image.delegationTokens))
  }

  /** Call this after all records of a snapshot. Everything without a record is removed. */
  finishSnapshot(): void {
    this.getOrCreateFeatures().finishSnapshot()
    this.getOrCreateCluster().finishSnapshot()
    this.getOrCreateTopics().finishSnapshot()
    this.getOrCreateConfigs().finishSnapshot()
    this.getOrCreateClientQuotas().finishSnapshot()
    this.getOrCreateAcls().finishSnapshot()
    this.getOrCreateScram().finishSnapshot()
    this.getOrCreateDelegationTokens().finishSnapshot()
  }

  apply(provenance: MetadataProvenance): MetadataImage {
    const { image } = this
    return new MetadataImage({
      provenance,
      features: this.features?.apply() ?? image.features,
      cluster: this.cluster?.apply() ?? image.cluster,
      topics: this.topics?.apply() ?? image.topics,
      configs: this.configs?.apply() ?? image.configs,
      clientQuotas: this.clientQuotas?.apply() ?? image.clientQuotas,
      producerIds: this.producerIds?.apply() ?? image.producerIds,
      acls: this.acls?.apply() ?? image.acls,
      scram: this.scram?.apply() ?? image.scram,
      delegationTokens: this.delegationTokens?.apply() ?? image.delegationTokens,
    })
  }
}

const ignore = (): void => {}

const HANDLERS: { readonly [N in MetadataRecordName]: (delta: MetadataDelta, record: MetadataRecords[N]) => void } = {
  RegisterBrokerRecord: (delta, record) => delta.getOrCreateCluster().registerBroker(record),
  UnregisterBrokerRecord: (delta, record) => delta.getOrCreateCluster().unregisterBroker(record),
  FenceBrokerRecord: (delta, record) => delta.getOrCreateCluster().fenceBroker(record),
  UnfenceBrokerRecord: (delta, record) => delta.getOrCreateCluster().unfenceBroker(record),
  BrokerRegistrationChangeRecord: (delta, record) => delta.getOrCreateCluster().changeBroker(record),
  RegisterControllerRecord: (delta, record) => delta.getOrCreateCluster().registerController(record),
  UnregisterControllerRecord: (delta, record) => delta.getOrCreateCluster().unregisterController(record),
  TopicRecord: (delta, record) => delta.getOrCreateTopics().addTopic(record),
  PartitionRecord: (delta, record) => delta.getOrCreateTopics().addPartition(record),
  PartitionChangeRecord: (delta, record) => delta.getOrCreateTopics().changePartition(record),
  RemoveTopicRecord: (delta, record) => {
    const name = delta.getOrCreateTopics().removeTopic(record.topicId)
    delta.getOrCreateConfigs().removeTopic(name)
  },
  ClearElrRecord: (delta, record) => delta.getOrCreateTopics().clearElr(record.topicName),
  ConfigRecord: (delta, record) => delta.getOrCreateConfigs().setConfig(record),
  FeatureLevelRecord: (delta, record) => delta.getOrCreateFeatures().setLevel(record),
  ClientQuotaRecord: (delta, record) => delta.getOrCreateClientQuotas().setQuota(record),
  ProducerIdsRecord: (delta, record) => delta.getOrCreateProducerIds().setNext(record),
  AccessControlEntryRecord: (delta, record) => delta.getOrCreateAcls().add(record),
  RemoveAccessControlEntryRecord: (delta, record) => delta.getOrCreateAcls().remove(record),
  UserScramCredentialRecord: (delta, record) => delta.getOrCreateScram().set(record),
  RemoveUserScramCredentialRecord: (delta, record) => delta.getOrCreateScram().remove(record),
  DelegationTokenRecord: (delta, record) => delta.getOrCreateDelegationTokens().set(record),
  RemoveDelegationTokenRecord: (delta, record) => delta.getOrCreateDelegationTokens().remove(record),
  NoOpRecord: ignore,
  ZkMigrationStateRecord: ignore,
  BeginTransactionRecord: ignore,
  EndTransactionRecord: ignore,
  AbortTransactionRecord: ignore,
}
