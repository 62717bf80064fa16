/** A source cluster, a bucket, and new clusters to restore into, all in one simulated world. */
import { createBackup, restoreBackup } from '@ottla/backup'
import type { ObjectStore } from '@ottla/base'
import { type Acl, type Kafka, readRanges } from '@ottla/client'
import { SimBucket } from '@ottla/io-sim'
import { type Roles, SimCluster } from '@ottla/server/test-support'

type Properties = Readonly<Record<string, string>>

export const WITH_ACLS: Properties = {
  'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'super.users': 'User:ANONYMOUS',
}

/** Everything is allowed until `Site.deny`. */
export const OPEN_ACLS: Properties = {
  ...WITH_ACLS,
  'super.users': 'User:root',
  'allow.everyone.if.no.acl.found': 'true',
}

async function startCluster(
  seed: number,
  count: number,
  properties: Properties,
  neighbor?: SimCluster,
): Promise<Started> {
  const roles = new Map(
    Array.from({ length: count }, (_, at): [number, Roles] => [seed * 10 + at, 'broker,controller']),
  )
  const all = {
    'offsets.topic.num.partitions': '2',
    'transaction.state.log.num.partitions': '1',
    'share.coordinator.state.topic.num.partitions': '1',
    'share.coordinator.state.topic.replication.factor': '1',
    'share.coordinator.state.topic.min.isr': '1',
    'transaction.state.log.replication.factor': '1',
    'transaction.state.log.min.isr': '1',
    'group.initial.rebalance.delay.ms': '0',
    'default.replication.factor': String(count),
    'offsets.topic.replication.factor': String(count),
    ...properties,
  }
  const cluster = await SimCluster.format(seed, roles, all, neighbor)
  await cluster.startAll()
  return { cluster, kafka: cluster.client(), ids: [...roles.keys()] }
}

export interface Started {
  readonly cluster: SimCluster
  readonly kafka: Kafka
  readonly ids: readonly number[]
}

export class Site {
  readonly bucket: SimBucket = new SimBucket()
  readonly source: Started
  readonly kafka: Kafka
  readonly store: ObjectStore
  /** Of all backups and restores. */
  readonly warnings: string[] = []
  #clusters = 1

  private constructor(source: Started) {
    this.source = source
    this.kafka = source.kafka
    this.store = this.bucket.connect(source.cluster.clock)
  }

  static async start(nodes = 1, properties: Properties = {}): Promise<Site> {
    return new Site(await startCluster(1, nodes, properties))
  }

  run<T>(work: Promise<T>): Promise<T> {
    return this.source.cluster.clock.drive(work)
  }

  /** Lets time pass, and resolves to the new time. */
  async pass(ms: number): Promise<number> {
    await this.source.cluster.clock.runFor(ms)
    return Math.floor(this.source.cluster.clock.now())
  }

  newCluster(nodes = 1, properties: Properties = {}): Promise<Started> {
    return startCluster(++this.#clusters, nodes, properties, this.source.cluster)
  }

  async destroy({ cluster, kafka, ids }: Started): Promise<void> {
    for (const id of ids) cluster.kill(id)
    kafka.engine.close()
  }

  backUp(options: Parameters<typeof createBackup>[3] = {}): ReturnType<typeof createBackup> {
    return this.run(
      createBackup(this.kafka, this.store, this.kafka.engine.world, {
        onWarning: (text) => this.warnings.push(text),
        ...options,
      }),
    )
  }

  restore(kafka: Kafka, options: Parameters<typeof restoreBackup>[3] = {}): ReturnType<typeof restoreBackup> {
    return this.run(
      restoreBackup(kafka, this.store, kafka.engine.world, {
        onWarning: (text) => this.warnings.push(text),
        allowExpired: true,
        ...options,
      }),
    )
  }

  /** Restores into a new cluster. */
  async restored(options: Parameters<typeof restoreBackup>[3] = {}): Promise<Kafka> {
    const { kafka } = await this.newCluster()
    await this.restore(kafka, options)
    return kafka
  }

  /** Writes a batch to partition 0 for each `value` or `key=value`. `key=` is a tombstone. */
  async write(topic: string, records: readonly string[], kafka: Kafka = this.kafka): Promise<void> {
    const producer = kafka.producer()
    for (const record of records) {
      const [value, key = null] = record.split('=').reverse()
      await this.run(producer.send(topic, { partition: 0, key, value: value || null }))
    }
    await this.run(producer.close())
  }

  /** The committed records of a partition, as `offset:value` or `offset:key=value`. */
  async read(kafka: Kafka, topic: string, partition = 0): Promise<string[]> {
    const [from, to] = await this.range(kafka, topic, partition)
    const found: string[] = []
    const each = async (records: readonly { offset: number; key: unknown; value: unknown }[]): Promise<null> => {
      for (const { offset, key, value } of records as { offset: number; key: Buffer | null; value: Buffer | null }[]) {
        found.push(`${offset}:${key === null ? '' : `${String(key)}=`}${String(value ?? '')}`)
      }
      return null
    }
    await this.run(readRanges(kafka, [{ topic, partition, from, to }], each, { isolationLevel: 'read_committed' }))
    return found
  }

  /** The start, and the end for `read_committed`. */
  async range(kafka: Kafka, topic: string, partition = 0): Promise<[number, number]> {
    const offsetOf = async (position: 'start' | 'end') =>
      (await this.run(kafka.admin().offsets.list({ topic, partition }, position, { isolation: 'committed' })))[0]!
        .offset
    return [await offsetOf('start'), await offsetOf('end')]
  }

  async deny(kafka: Kafka, what: Pick<Acl, 'resource' | 'name' | 'operation'>): Promise<void> {
    const acl = { ...what, principal: 'User:*' }
    await this.run(
      kafka.admin().acls.create([
        { ...acl, operation: 'all' },
        { ...acl, permission: 'deny' },
      ]),
    )
    await this.pass(100)
  }

  keys(prefix: string): string[] {
    return [...this.bucket.objects.keys()].filter((key) => key.startsWith(prefix)).sort()
  }
}
