/** The configs `share.*` of a group. */
import { ConfigResourceType, type MetadataImage } from '@ottla/metadata'
import type { MetadataView } from '../cluster/metadata-view.ts'
import type { ShareLimits } from './share-partition-state.ts'

/** The first `share.version` level that supports dead letter queues. */
const DLQ_SHARE_VERSION = 2

export interface ShareSettings extends ShareLimits {
  /** `latest`, `earliest` or `by_duration:...` */
  readonly autoOffsetReset: string
  readonly readCommitted: boolean
  /** The topic for undeliverable records, or empty. */
  readonly deadLetterTopic: string
  /** True if the dead letter queue also gets the keys and values. */
  readonly copiesDeadLetters: boolean
}

export class ShareSettingsCache {
  readonly #metadata: MetadataView
  readonly #byGroup = new Map<string, ShareSettings>()
  /** The image from which the cached settings were parsed. */
  #image: MetadataImage | null = null

  constructor(metadata: MetadataView) {
    this.#metadata = metadata
  }

  of(groupId: string): ShareSettings {
    const { newest } = this.#metadata
    if (newest !== this.#image) {
      this.#byGroup.clear()
      this.#image = newest
    }
    let settings = this.#byGroup.get(groupId)
    if (settings === undefined) this.#byGroup.set(groupId, (settings = this.#read(groupId, newest)))
    return settings
  }

  #read(groupId: string, { configs, features }: MetadataImage): ShareSettings {
    const overrides = configs.of(ConfigResourceType.GROUP, groupId)
    const text = (name: string): string => this.#metadata.configs.groupValue(overrides, name)!
    const hasDeadLetters = (features.finalized.get('share.version') ?? 0) >= DLQ_SHARE_VERSION
    const deadLetterTopic = hasDeadLetters ? text('errors.deadletterqueue.topic.name') : ''
    return {
      lockDurationMs: Number(text('share.record.lock.duration.ms')),
      maxDeliveryCount: Number(text('share.delivery.count.limit')),
      maxRecordLocks: Number(text('share.partition.max.record.locks')),
      allowsRenewal: text('share.renew.acknowledge.enable') === 'true',
      usesDeadLetters: deadLetterTopic !== '',
      deadLetterTopic,
      copiesDeadLetters: text('errors.deadletterqueue.copy.record.enable') === 'true',
      autoOffsetReset: text('share.auto.offset.reset').toLowerCase(),
      readCommitted: text('share.isolation.level').toLowerCase() === 'read_committed',
    }
  }
}
