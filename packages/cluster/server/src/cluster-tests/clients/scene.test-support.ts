/** A cluster in the simulated world, with clients whose process can be paused and whose warnings are kept. */
import type { Logger } from '@ottla/base'
import type { ConsumerRecord, Kafka, KafkaOptions } from '@ottla/client'
import { Kafka as KafkaJs, logLevel } from '@ottla/client/kafkajs'
import { nodeCryptography } from '@ottla/io-node'
import { ProcessClock, type SimClock, SimRandom } from '@ottla/io-sim'
import { hostOf, SimCluster } from '../cluster.test-support.ts'

export class Scene {
  readonly cluster: SimCluster
  readonly clock: SimClock
  /** The clock of the application. */
  readonly process: ProcessClock
  /** A client outside the application. */
  readonly outside: Kafka
  readonly warnings: string[] = []
  readonly #world: NonNullable<KafkaOptions['world']>

  private constructor(cluster: SimCluster) {
    this.cluster = cluster
    this.clock = cluster.clock
    this.process = new ProcessClock(cluster.clock)
    this.outside = cluster.client()
    const logger: Logger = {
      enabled: (level) => level === 'warn' || level === 'error',
      log: (level, message, fields) => {
        if (logger.enabled(level)) this.warnings.push(`${message} ${JSON.stringify(fields)}`)
      },
      child: () => logger,
    }
    const network = cluster.network.host('app')
    this.#world = { clock: this.process, random: new SimRandom(1), network, cryptography: nodeCryptography, logger }
  }

  static async start(size = 1, properties: Record<string, string> = {}): Promise<Scene> {
    const roles = new Map(Array.from({ length: size }, (_, i) => [i + 1, 'broker,controller'] as const))
    const cluster = await SimCluster.format(1, roles, {
      'auto.create.topics.enable': 'false',
      'default.replication.factor': String(size),
      'min.insync.replicas': String(Math.min(2, size)),
      'offsets.topic.num.partitions': '1',
      'transaction.state.log.num.partitions': '1',
      'transaction.state.log.replication.factor': '1',
      'transaction.state.log.min.isr': '1',
      'share.coordinator.state.topic.num.partitions': '1',
      'share.coordinator.state.topic.replication.factor': '1',
      'share.coordinator.state.topic.min.isr': '1',
      'group.initial.rebalance.delay.ms': '0',
      'group.consumer.session.timeout.ms': '6000',
      'group.consumer.min.session.timeout.ms': '6000',
      'group.consumer.heartbeat.interval.ms': '1000',
      'group.consumer.min.heartbeat.interval.ms': '1000',
      ...properties,
    })
    await cluster.startAll()
    return new Scene(cluster)
  }

  client(options: Partial<KafkaOptions> = {}): Kafka {
    return this.cluster.client({ world: this.#world, ...options })
  }

  /** The application's world on another host. */
  worldOf(host: string): NonNullable<KafkaOptions['world']> {
    return { ...this.#world, network: this.cluster.network.host(host) }
  }

  kafkaJs(host = 'app'): KafkaJs {
    return new KafkaJs({ brokers: [`${hostOf(1)}:9092`], logLevel: logLevel.NOTHING, world: this.worldOf(host) })
  }

  async create(name: string, values: readonly string[] = []): Promise<void> {
    await this.clock.drive(this.outside.admin().topics.create({ name, partitions: 1 }))
    await this.write(name, values)
  }

  async write(name: string, values: readonly string[], partition = 0): Promise<void> {
    const kafka = this.cluster.client()
    const records = values.map((value) => ({ value, partition }))
    await this.clock.drive(kafka.producer().sendBatch(name, records))
    await this.clock.drive(kafka.close())
  }

  /** Returns the records that the topic has now. */
  async read(
    name: string,
    isolationLevel: 'read_committed' | 'read_uncommitted' = 'read_committed',
  ): Promise<ConsumerRecord[]> {
    const consumer = this.outside.consumer({ topics: [name], autoOffsetReset: 'earliest', isolationLevel })
    const records: ConsumerRecord[] = []
    const run = consumer.run((record) => records.push(record))
    do await Promise.race([run, this.clock.runFor(200)])
    while (consumer.assignment.length === 0 || consumer.lag().some((lag) => lag.records !== 0))
    await this.clock.drive(consumer.close())
    return records
  }

  async committed(groupId: string): Promise<number | undefined> {
    return (await this.clock.drive(this.outside.admin().groups.committed(groupId)))[0]?.offset
  }

  /** Drops all packets from and to a host. Returns the function that ends this. */
  cutOff(host: string): () => void {
    return this.cluster.network.partition((from, to) => from === host || to === host)
  }

  /** Like code that blocks the event loop of the application: no timer fires, and nothing is read. */
  async block(durationMs: number): Promise<void> {
    const host = this.cluster.network.host('app')
    this.process.pause()
    host.pause()
    await this.clock.runFor(durationMs)
    host.resume()
    this.process.resume()
  }
}
