/** Writes this broker's reports to `_ottla_mirrors`, and reads those of all brokers. */
import { MIRROR_STATUS_TOPIC } from '@ottla/base/system-topics'
import type { Producer } from '@ottla/client'
import { MirrorReports, prepareCompacted } from '@ottla/platform'
import type { MirrorWorld } from './world.ts'

/** Small segments are compacted sooner, which keeps the replay short. */
const TOPIC_CONFIGS = {
  'segment.bytes': String(2 << 20),
  'max.message.bytes': String(2 << 20),
  'min.cleanable.dirty.ratio': '0.1',
}
const DELIVERY_TIMEOUT_MS = 10_000

export class StatusTopic {
  readonly reports: MirrorReports
  readonly #world: MirrorWorld
  readonly #producer: Producer

  constructor(world: MirrorWorld) {
    this.#world = world
    this.reports = new MirrorReports(world.local)
    this.#producer = world.local.producer({ compression: 'gzip', lingerMs: 0, deliveryTimeoutMs: DELIVERY_TIMEOUT_MS })
  }

  /** The leader of this topic also runs the cluster-wide sync of each mirror. */
  get isLeader(): boolean {
    const { metadata, id } = this.#world.broker
    return metadata.image.topics.topic(MIRROR_STATUS_TOPIC)?.partitions.get(0)?.leader === id
  }

  /** Creates the topic if it is missing, and reads it to its end. Throws a KafkaError. */
  async catchUp(): Promise<void> {
    const { broker, local } = this.#world
    if (broker.metadata.image.topics.topic(MIRROR_STATUS_TOPIC) === undefined) {
      await prepareCompacted(local, { topic: MIRROR_STATUS_TOPIC, configs: TOPIC_CONFIGS })
    }
    await this.reports.catchUp()
  }

  /** null deletes the report. Throws a KafkaError. */
  async write(key: string, report: object | null): Promise<void> {
    await this.#producer.send(MIRROR_STATUS_TOPIC, { key, value: report === null ? null : JSON.stringify(report) })
  }
}
