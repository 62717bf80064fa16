/** A simulated cluster with the tiered topic `history`. Each of its segments has the records of about one second. */

import { type Admin, type Kafka, type OffsetPosition, type Producer, readRanges } from '@ottla/client'
import type { SimBucket } from '@ottla/io-sim'
import type { PartitionLog } from '@ottla/log'
import { checkHealth } from '@ottla/platform'
import { loadOptionalParts } from '@ottla/server'
import { type Roles, SimCluster } from '@ottla/server/test-support'

export const AT = { topic: 'history', partition: 0 }
export const isMarker = (key: string): boolean => key.includes('ottla-store-')
type Texts = Readonly<Record<string, string>>

interface Options {
  /** The replicas of the partition. The brokers are 1 to 3, and the controller is 9. */
  readonly replicas?: number[]
  readonly properties?: Texts
  readonly configs?: Texts
}

export class TieredCluster {
  readonly cluster: SimCluster
  readonly bucket: SimBucket
  readonly kafka: Kafka
  readonly admin: Admin
  readonly producer: Producer
  /** The reads of segments' objects, without those of the marker. Injecting a fault stops the count. */
  downloads = 0
  #count = 0

  private constructor(cluster: SimCluster) {
    this.cluster = cluster
    this.bucket = cluster.bucket
    this.bucket.fault = (operation, key) => {
      if (operation === 'get' && !isMarker(key)) this.downloads++
      return undefined
    }
    this.kafka = cluster.client()
    this.admin = this.kafka.admin()
    this.producer = this.kafka.producer()
  }

  static async start({ replicas = [1], properties, configs }: Options = {}): Promise<TieredCluster> {
    await loadOptionalParts()
    const roles = new Map<number, Roles>([1, 2, 3].map((id) => [id, 'broker'])).set(9, 'controller')
    const cluster = await SimCluster.format(1, roles, {
      'remote.log.storage.system.enable': 'true',
      'remote.log.manager.task.interval.ms': '500',
      'log.retention.check.interval.ms': '1000',
      'offsets.topic.num.partitions': '2',
      'offsets.topic.replication.factor': '3',
      'transaction.state.log.num.partitions': '1',
      'group.initial.rebalance.delay.ms': '0',
      ...properties,
    })
    await cluster.startAll()
    const tiered = new TieredCluster(cluster)
    await tiered.create(replicas, configs)
    return tiered
  }

  async create(replicas: number[], more: Texts = {}): Promise<void> {
    const configs = { 'remote.storage.enable': 'true', 'segment.ms': '1000', 'local.retention.ms': '2000', ...more }
    await this.run(this.admin.topics.create({ name: AT.topic, assignments: [replicas], configs }))
  }

  run<T>(work: Promise<T>): Promise<T> {
    return this.cluster.clock.drive(work)
  }

  async pass(ms: number): Promise<void> {
    await this.cluster.clock.runFor(ms)
  }

  async set(set: Texts): Promise<void> {
    await this.run(this.admin.configs.change({ type: 'topic', name: AT.topic }, { set }))
  }

  /** Writes segments of three batches. Resolves to their records as `read` returns them. */
  async write(segments: number, padding = 0): Promise<string[]> {
    const written: string[] = []
    for (let left = 3 * segments; left > 0; left--) {
      const value = `v${this.#count++}`
      const { offset } = await this.run(this.producer.send(AT.topic, { partition: 0, value: value.padEnd(padding) }))
      written.push(`${offset}:${value}`)
      if (left % 3 === 1) await this.pass(1100)
    }
    return written
  }

  /** Waits until the leader has no record on its disk. Downloads are counted from then on. */
  async allRemote(): Promise<void> {
    await this.cluster.until(() => this.log().localStartOffset === this.log().endOffset)
    this.downloads = 0
  }

  log(broker: number = this.cluster.leaderOf(AT.topic)): PartitionLog {
    return [...this.cluster.node(broker).broker.replicas.all()].find(({ topic }) => topic === AT.topic)!.log!
  }

  async offset(position: OffsetPosition): Promise<number> {
    return (await this.run(this.admin.offsets.list(AT, position, { isolation: 'committed' })))[0]!.offset
  }

  /** The committed records as `offset:value`. */
  async read(from?: number): Promise<string[]> {
    const range = { ...AT, from: from ?? (await this.offset('start')), to: await this.offset('end') }
    const found: string[] = []
    const each = async (records: readonly { offset: number; value: unknown }[]): Promise<null> => {
      found.push(...records.map(({ offset, value }) => `${offset}:${String(value).trim()}`))
      return null
    }
    await this.run(readRanges(this.kafka, [range], each, { isolationLevel: 'read_committed' }))
    return found
  }

  /** The keys of the segments' objects with this ending, by offset. */
  keys(suffix = '.log'): string[] {
    return [...this.bucket.objects.keys()].filter((key) => key.endsWith(suffix) && !isMarker(key)).sort()
  }

  problems(): ReturnType<typeof checkHealth> {
    return this.run(checkHealth(this.kafka.engine, this.admin))
  }

  async details(): Promise<string> {
    return (await this.problems()).map((problem) => problem.details).join('\n')
  }

  metric(name: string, broker: number = this.cluster.leaderOf(AT.topic)): number | undefined {
    return [...this.cluster.metrics(broker).samples()].find(({ id }) => id.name === name && !id.tags)?.value
  }

  async restart(broker: number): Promise<void> {
    this.cluster.kill(broker)
    await this.run(this.cluster.start(broker))
  }
}
