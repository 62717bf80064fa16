/** Two clusters in one simulated world: the source has the node 1, and the target the nodes from 11 on. */

import { type Kafka, readRanges } from '@ottla/client'
import { fetchBatches } from '@ottla/client/internal'
import { beginReverse, type MirrorSettings, type MirrorStatus, Mirrors, planReverse } from '@ottla/platform'
import { nextBatch, setLeaderEpoch } from '@ottla/protocol'
import { loadOptionalParts } from '@ottla/server'
import { hostOf, type Roles, SimCluster } from '@ottla/server/test-support'

const PROPERTIES = {
  'offsets.topic.num.partitions': '1',
  'transaction.state.log.num.partitions': '1',
  'transaction.state.log.replication.factor': '1',
  'transaction.state.log.min.isr': '1',
  'share.coordinator.state.topic.num.partitions': '1',
  'share.coordinator.state.topic.replication.factor': '1',
  'share.coordinator.state.topic.min.isr': '1',
  'group.initial.rebalance.delay.ms': '0',
}

interface Options {
  readonly sourceNodes?: number
  readonly targetNodes?: number
  readonly properties?: Readonly<Record<string, string>>
  readonly targetProperties?: Readonly<Record<string, string>>
}

export const addressOf = (id: number): string => `${hostOf(id)}:9092`

export class TwoClusters {
  readonly source: SimCluster
  readonly target: SimCluster
  /** Clients of the source and of the target. */
  readonly a: Kafka
  readonly b: Kafka

  private constructor(source: SimCluster, target: SimCluster) {
    this.source = source
    this.target = target
    this.a = source.client()
    this.b = target.client()
  }

  static async start({
    sourceNodes = 1,
    targetNodes = 1,
    properties = {},
    targetProperties,
  }: Options = {}): Promise<TwoClusters> {
    await loadOptionalParts()
    const format = (seed: number, first: number, count: number, neighbor?: SimCluster): Promise<SimCluster> => {
      const roles = new Map(
        Array.from({ length: count }, (_, at): [number, Roles] => [first + at, 'broker,controller']),
      )
      const factor = String(count)
      const factors = { 'default.replication.factor': factor, 'offsets.topic.replication.factor': factor }
      const overrides = neighbor === undefined ? {} : targetProperties
      return SimCluster.format(seed, roles, { ...PROPERTIES, ...factors, ...properties, ...overrides }, neighbor)
    }
    const source = await format(1, 1, sourceNodes)
    const target = await format(2, 11, targetNodes, source)
    await source.startAll()
    await target.startAll()
    return new TwoClusters(source, target)
  }

  run<T>(work: Promise<T>): Promise<T> {
    return this.source.clock.drive(work)
  }

  /** Creates the mirror `dr`, and waits until nothing is missing. */
  async mirror(settings: Partial<MirrorSettings> = {}): Promise<MirrorStatus> {
    await this.run(new Mirrors(this.b).create('dr', { from: addressOf(1), topics: '.*', groups: '', ...settings }))
    return await this.caughtUp()
  }

  /** Makes the source a mirror of the target, and waits until nothing is missing. */
  async reverse(): Promise<void> {
    const plan = await this.run(planReverse(this.b, this.a, 'dr'))
    await this.run(beginReverse(this.a, 'dr', plan, { from: addressOf(11) }))
    await this.run(new Mirrors(this.a).resume('dr'))
    await this.caughtUp(this.a)
  }

  async caughtUp(kafka: Kafka = this.b): Promise<MirrorStatus> {
    const sinceMs = this.source.clock.now()
    const isDone = ({ partitions }: MirrorStatus): boolean =>
      partitions.length > 0 &&
      partitions.every(
        ({ state, lag, lastContactMs }) => state === 'mirroring' && lag === 0 && lastContactMs! > sinceMs + 600,
      )
    return await this.until(isDone, kafka)
  }

  async until(test: (status: MirrorStatus) => boolean, kafka: Kafka = this.b): Promise<MirrorStatus> {
    for (let pass = 0; ; pass++) {
      const status = await this.run(new Mirrors(kafka).describe('dr'))
      if (test(status)) return status
      if (pass > 120) throw new Error(`not after 60 s: ${JSON.stringify(status)}`)
      await this.source.clock.runFor(500)
    }
  }

  /** Writes one batch for each value to partition 0. */
  async write(kafka: Kafka, topic: string, ...values: string[]): Promise<void> {
    const producer = kafka.producer()
    for (const value of values) await this.run(producer.send(topic, { partition: 0, value }))
    await this.run(producer.close())
  }

  /** The committed records of partition 0, as `offset:value`. */
  async read(kafka: Kafka, topic: string): Promise<string[]> {
    const at = { topic, partition: 0 }
    const offsetOf = async (position: 'start' | 'end') =>
      (await this.run(kafka.admin().offsets.list(at, position, { isolation: 'committed' })))[0]!.offset
    const range = { ...at, from: await offsetOf('start'), to: await offsetOf('end') }
    const found: string[] = []
    const each = async (records: readonly { offset: number; value: unknown }[]): Promise<null> => {
      found.push(...records.map(({ offset, value }) => `${offset}:${String(value)}`))
      return null
    }
    await this.run(readRanges(kafka, [range], each, { isolationLevel: 'read_committed' }))
    return found
  }

  /** The batches of partition 0 from an offset on, without their leader epochs. */
  async bytes(kafka: Kafka, topic: string, offset = 0): Promise<Buffer> {
    const bytes = Buffer.from(
      (await this.run(fetchBatches(kafka.engine, { topic, partition: 0 }, offset, 1 << 24))).bytes,
    )
    for (let at = 0; at < bytes.length; at += nextBatch(bytes, at)) setLeaderEpoch(bytes, at, 0)
    return bytes
  }
}
