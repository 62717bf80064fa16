/**
 * Starts real brokers in a test. Only their disks are simulated: they keep the data in memory. The brokers listen on
 * free loopback ports.
 */
import { type Logger, type MetricReader, silentLogger } from '@ottla/base'
import { createTopics, devProperties, type KafkaNode, lineLogger, type NodeClock } from '@ottla/server'
import { type RunningBroker, TestBroker } from './test-broker.ts'
import { TestCluster } from './test-cluster.ts'

/** A topic to create. */
export interface TopicSpec {
  readonly name: string
  /** Default: `num.partitions`. */
  readonly partitions?: number
}

export interface StartKafkaOptions {
  /** How many brokers. With three or more, each partition has three replicas. Default: 1. */
  readonly brokers?: number
  /**
   * Topics to create at the start. If only a name is given, the topic has `num.partitions` partitions. Default: none.
   */
  readonly topics?: readonly (string | TopicSpec)[]
  /** More keys of server.properties. They replace the values for development. */
  readonly config?: Readonly<Record<string, string>>
  /** Default 0: any free port. Further brokers have the next ports. */
  readonly port?: number
  /** Gets the log lines of all brokers with the level `warn` and above. Default: they are dropped. */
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
  /** One broker, by its id: 1, 2, 3, ... To kill it and to start it again. */
  broker(id: number): RunningBroker
  /** Creates topics. Resolves when clients can see them. */
  createTopics(...topics: readonly (string | TopicSpec)[]): Promise<void>
  /** Stops all brokers. Idempotent. No timers and sockets are left. */
  stop(): Promise<void>
}

/**
 * Starts real brokers in this process, with their data in memory. Resolves when all of them serve clients and the
 * topics exist. Rejects if a value of `config` is wrong, if `port` is in use, or if a topic cannot be created.
 */
export async function startKafka(options: StartKafkaOptions = {}): Promise<RunningKafka> {
  const { brokers: count = 1, topics = [], config = {}, port = 0, log } = options
  if (!Number.isInteger(count) || count < 1) throw new Error(`brokers: ${count}. Use an integer from 1 on`)
  const loggerOf = (clock: NodeClock): Logger => (log === undefined ? silentLogger : lineLogger(clock, 'warn', log))
  const { brokers, stop: stopAll } =
    count === 1
      ? await startOne(config, port, loggerOf)
      : await startSeveral({ brokers: count, config, port, loggerOf })
  let stopped: Promise<void> | null = null
  const stop = (): Promise<void> => (stopped ??= stopAll())
  const create = async (wanted: readonly (string | TopicSpec)[]): Promise<void> => {
    const running = brokers.find(({ isRunning }) => isRunning)
    if (running === undefined) throw new Error('no broker runs, so no topics can be created')
    await createTopics(running.node.broker, wanted.map(specOf))
  }
  try {
    await create(topics)
  } catch (error) {
    await stop()
    throw error
  }
  const first = brokers[0]!
  return {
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
    broker: (id) => {
      const found = brokers[id - 1]
      if (found === undefined) throw new Error(`there is no broker ${id}, only 1 to ${brokers.length}`)
      return found
    },
    createTopics: (...more) => create(more),
    stop,
    [Symbol.asyncDispose]: stop,
  }
}

interface Started {
  readonly brokers: readonly TestBroker[]
  readonly stop: () => Promise<void>
}

async function startOne(
  config: Readonly<Record<string, string>>,
  port: number,
  loggerOf: (clock: NodeClock) => Logger,
): Promise<Started> {
  const broker = new TestBroker({
    id: 1,
    port,
    propertiesOf: (kafkaPort) => devProperties({ logDir: '/kafka', kafkaPort, config }),
    loggerOf,
    cluster: null,
    onKilled: async () => {},
  })
  await broker.start()
  return { brokers: [broker], stop: () => broker.stop() }
}

async function startSeveral(options: Parameters<typeof TestCluster.start>[0]): Promise<Started> {
  const cluster = await TestCluster.start(options)
  return { brokers: cluster.brokers, stop: () => cluster.stop() }
}

function specOf(topic: string | TopicSpec): TopicSpec {
  return typeof topic === 'string' ? { name: topic } : topic
}
