/**
 * Starts real brokers in a test. Only their disks are simulated: they keep the data in memory. The brokers listen on
 * free loopback ports.
 */

import {
  assertOptions,
  configValueOf,
  type Logger,
  type MetricReader,
  type OptionRules,
  option,
  silentLogger,
} from '@ottla/base'
import type { ConsumerRecord, Topic } from '@ottla/client'
import { resolveOwnReferences } from '@ottla/io-node/config-providers'
import type { Project } from '@ottla/project'
import { createTopics, type KafkaNode, lineLogger, type NodeClock } from '@ottla/server'
import { ClusterClock, type TestClock } from './clock.ts'
import { keepTicksReal } from './fake-ticks.ts'
import type { TestNetwork } from './faults/cuts.ts'
import { checkBroker, type Faults } from './faults/faults.ts'
import { ClusterProperties } from './properties.ts'
import type { Services } from './services.ts'
import type { RunningBroker } from './test-broker.ts'
import { TestCluster } from './test-cluster.ts'
import type { WaitOptions } from './wait-for-records.ts'

/** A topic to create. Typed topics also satisfy this interface. */
export interface TopicSpec {
  readonly name: string
  /** Default: `num.partitions`. */
  readonly partitions?: number
  /** Default: the number of brokers, but at most 3. */
  readonly replicationFactor?: number
  /** Durations and sizes take units: `{ 'retention.ms': '7d', 'segment.bytes': '1MiB' }`. */
  readonly configs?: Readonly<Record<string, string | number | boolean>>
}

export interface StartKafkaOptions {
  /** The number of brokers. With three or more, the replication factor is 3. Default: 1. */
  readonly brokers?: number
  /**
   * Topics to create at the start. If only a name is given, the topic has `num.partitions` partitions. Default: none.
   */
  readonly topics?: readonly (string | TopicSpec)[]
  /** Broker configs that override the development defaults. Durations and sizes accept units. */
  readonly config?: Readonly<Record<string, string | number | boolean>>
  /** Starts a Schema Registry at `registryUrl`. */
  readonly registry?: boolean
  /** Starts an unauthenticated gateway at `gatewayUrl`, using the registry if there is one. */
  readonly gateway?: boolean | { readonly allowedOrigins?: readonly string[] }
  /** Starts a gateway that takes MQTT at `mqttUrl`. A route is `FILTER=TOPIC`. */
  readonly mqtt?: boolean | { readonly routes?: readonly string[] }
  /** Starts a Kafka Connect worker at `connectUrl`. */
  readonly connect?: boolean
  /** Starts an unauthenticated SQL server at `sqlUrl`, and a registry for it. */
  readonly sql?: boolean
  /** The path of a project file, which is applied as by `ottla apply`. The services that it needs are started. */
  readonly project?: string | URL
  /** The first of consecutive broker ports. Default 0: ephemeral ports. */
  readonly port?: number
  /** Receives the brokers' warnings and errors, which are discarded by default. */
  readonly log?: (line: string) => void
}

/** Running brokers. `await using` stops them at the end of the block. */
export interface RunningKafka extends AsyncDisposable {
  /** `127.0.0.1:port,...`, the form that most clients use. */
  readonly bootstrapServers: string
  /** The same as a list, for KafkaJS. */
  readonly brokers: string[]
  /** The address of the first broker. */
  readonly host: string
  readonly port: number
  readonly clusterId: string
  /** @internal The first broker. */
  readonly node: KafkaNode
  /** The metrics of the first broker, with Kafka's names. */
  readonly metrics: MetricReader
  /** `http://127.0.0.1:port`. Throws an error if no registry was started. */
  readonly registryUrl: string
  /** `http://127.0.0.1:port`. Throws an error if no gateway was started. */
  readonly gatewayUrl: string
  /** `mqtt://127.0.0.1:port`. Throws an error without the option `mqtt`. */
  readonly mqttUrl: string
  /** `http://127.0.0.1:port`. Throws an error if Connect was not started. */
  readonly connectUrl: string
  /** `http://127.0.0.1:port`. Throws an error if no SQL server was started. */
  readonly sqlUrl: string
  readonly clock: TestClock
  readonly faults: Faults
  readonly network: TestNetwork
  /**
   * Reads a topic from its start until it has enough committed records, and resolves to all that match, oldest first.
   * The serdes of a typed topic decode them. After the timeout, it rejects with an error that shows what the topic has.
   */
  waitForRecords<K = Buffer, V = Buffer>(
    topic: string | Topic<K, V>,
    options?: WaitOptions<K, V>,
  ): Promise<ConsumerRecord<K, V>[]>
  /** Returns a broker by id (1, 2, 3, ...), for example to kill and restart it. */
  broker(id: number): RunningBroker
  /** Creates topics. Resolves when clients can see them. */
  createTopics(...topics: readonly (string | TopicSpec)[]): Promise<void>
  /**
   * Stops all brokers and services. Idempotent. No timers and sockets are left. Then it rejects if a fault has never
   * hit a request.
   */
  stop(): Promise<void>
}

const OPTION_RULES: OptionRules<StartKafkaOptions> = {
  brokers: option.number,
  topics: option.array,
  config: option.object,
  registry: option.knownAs(option.boolean, 'schemaRegistry'),
  gateway: option.anyOf(option.boolean, option.object),
  mqtt: option.anyOf(option.boolean, option.object),
  connect: option.boolean,
  sql: option.boolean,
  project: option.url,
  port: option.number,
  log: option.function,
}

const TOPIC_FIELDS: OptionRules<TopicSpec & Topic<unknown, unknown>> = {
  name: option.knownAs(option.required(option.string), 'topic'),
  partitions: option.knownAs(option.number, 'numPartitions'),
  replicationFactor: option.number,
  configs: option.knownAs(option.object, 'configEntries'),
  // The serdes of a typed topic.
  key: option.internal,
  value: option.internal,
}

/**
 * Starts real brokers in this process, with their data in memory. Resolves when all of them serve clients and the
 * topics exist. Rejects if a value of `config` is wrong, if `port` is in use, or if a topic cannot be created.
 */
export async function startKafka(options: StartKafkaOptions = {}): Promise<RunningKafka> {
  assertOptions('startKafka', options, OPTION_RULES)
  const { brokers = 1, config = {}, port = 0, log, gateway, mqtt } = options
  if (typeof gateway === 'object') {
    assertOptions('`gateway`', gateway, { allowedOrigins: option.arrayOf(option.string) })
  }
  if (typeof mqtt === 'object') assertOptions('`mqtt`', mqtt, { routes: option.arrayOf(option.string) })
  if (!Number.isInteger(brokers) || brokers < 1) {
    throw new Error(`\`brokers\` must be a positive integer, but is ${brokers}`)
  }
  const loggerOf = (clock: NodeClock): Logger => (log === undefined ? silentLogger : lineLogger(clock, 'warn', log))
  const strings = Object.entries(config).filter((entry): entry is [string, string] => typeof entry[1] === 'string')
  const resolved = { ...config, ...Object.fromEntries(await resolveOwnReferences(new Map(strings))) }
  const run = new Run(
    new TestCluster({ brokers, properties: new ClusterProperties(brokers, resolved), port, loggerOf }),
  )
  try {
    await run.start(options)
  } catch (error) {
    await run.stop()
    throw error
  }
  return runningKafka(run)
}

/** Everything that one call of `startKafka` has started. */
class Run {
  readonly cluster: TestCluster
  readonly clock: ClusterClock
  services: Services | null = null
  readonly #ticks = keepTicksReal()
  #stopped: Promise<void> | null = null

  constructor(cluster: TestCluster) {
    this.cluster = cluster
    this.clock = new ClusterClock(cluster)
  }

  async start(options: StartKafkaOptions): Promise<void> {
    const { topics = [], project: path } = options
    const projects = path === undefined ? null : await import('@ottla/project')
    const project = await projects?.readProject(path!, process.env)
    await this.cluster.start()
    await this.createTopics(topics)
    const enabled = servicesFor(options, project)
    if (enabled.registry || enabled.connect || enabled.gateway !== false || enabled.mqtt !== false) {
      await (await this.loadServices()).start(enabled)
    }
    if (project !== undefined) await this.#apply(project)
  }

  async #apply(project: Project): Promise<void> {
    const projects = await import('@ottla/project')
    const services = await this.loadServices()
    await using kafka = services.client()
    const target = {
      kafka,
      registryUrl: services.registry?.url ?? '',
      connectUrl: services.connect?.url ?? '',
      sql: services.sql?.url ?? '',
    }
    await projects.applyPlan(await projects.planProject(project, target, { isLocal: true }))
    await this.cluster.caughtUp()
  }

  async loadServices(): Promise<Services> {
    const loaded = await import('./services.ts')
    if (this.#stopped !== null) throw new Error('cannot start the services: the cluster has stopped')
    return (this.services ??= new loaded.Services(this.cluster))
  }

  async createTopics(topics: readonly (string | TopicSpec)[]): Promise<void> {
    const [running] = this.cluster.connected
    if (running === undefined) throw new Error('cannot create topics: no broker is running')
    const specs = topics.map((topic) => {
      if (typeof topic !== 'string') assertOptions('a topic', topic, TOPIC_FIELDS)
      const { configs = {}, ...spec }: TopicSpec = typeof topic === 'string' ? { name: topic } : topic
      const values = Object.entries(configs).map(([key, value]) => [key, configValueOf(key, value)] as const)
      return { ...spec, configs: Object.fromEntries(values) }
    })
    await createTopics(running.node.broker, specs)
    if (specs.length > 0) await this.cluster.caughtUp()
  }

  stop(): Promise<void> {
    return this.#stopped?.catch(() => {}) ?? (this.#stopped = this.#stop())
  }

  async #stop(): Promise<void> {
    const { faults, cuts } = this.cluster
    const unused = faults.unused()
    faults.clear()
    cuts.heal()
    try {
      await this.clock.close()
      await this.services?.close()
    } finally {
      await this.cluster.stop()
      this.#ticks.cancel()
    }
    if (unused.length === 0) return
    throw new Error(`these faults never matched a request. Correct them, or call cancel():\n  ${unused.join('\n  ')}`)
  }
}

function runningKafka(run: Run): RunningKafka {
  const { brokers, faults, cuts } = run.cluster
  const first = brokers[0]!
  const urlOf = (service: 'registry' | 'gateway' | 'mqtt' | 'connect' | 'sql'): string => {
    const url = run.services?.[service]?.url
    if (url === undefined) throw new Error(`${service}Url is not available. Use startKafka({ ${service}: true })`)
    return url
  }
  const running: Omit<RunningKafka, 'registryUrl' | 'gatewayUrl' | 'mqttUrl' | 'connectUrl' | 'sqlUrl'> = {
    bootstrapServers: brokers.map(({ address }) => address).join(','),
    brokers: brokers.map(({ address }) => address),
    host: '127.0.0.1',
    port: first.port,
    clusterId: first.node.clusterId,
    get node() {
      return first.node
    },
    get metrics() {
      return first.metrics
    },
    clock: run.clock,
    faults,
    network: cuts,
    broker: (id) => {
      checkBroker(id, brokers.length)
      return brokers[id - 1]!
    },
    createTopics: (...topics) => run.createTopics(topics),
    waitForRecords: async (topic, options = {}) => {
      const { waitForRecords } = await import('./wait-for-records.ts')
      await using kafka = (await run.loadServices()).client()
      return await waitForRecords(kafka, topic, options)
    },
    stop: () => run.stop(),
    [Symbol.asyncDispose]: () => run.stop(),
  }
  // A getter that throws is not enumerable, so that a test can copy or print the object.
  return Object.defineProperties(running, {
    registryUrl: { get: () => urlOf('registry'), enumerable: run.services?.registry != null },
    gatewayUrl: { get: () => urlOf('gateway'), enumerable: run.services?.gateway != null },
    mqttUrl: { get: () => urlOf('mqtt'), enumerable: run.services?.mqtt != null },
    connectUrl: { get: () => urlOf('connect'), enumerable: run.services?.connect != null },
    sqlUrl: { get: () => urlOf('sql'), enumerable: run.services?.sql != null },
  }) as RunningKafka
}

function servicesFor(options: StartKafkaOptions, project: Project | undefined) {
  const { registry = false, gateway = false, mqtt = false, connect = false } = options
  const sql = options.sql === true || (project?.statements.length ?? 0) > 0
  return {
    gateway,
    mqtt,
    sql,
    registry: registry || sql || project?.needsRegistry === true,
    connect: connect || (project?.connectors.length ?? 0) > 0,
  }
}
