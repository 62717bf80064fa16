// Runs Apache Kafka from its jars, as a single node that is broker and controller.
import { existsSync, mkdirSync, mkdtempSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { freePort } from '../../../tools/free-port.mjs'
import { jars } from '../cache.ts'
import { killChild, outsideStart, runCommand, startChild, stopChild, until } from '../process.ts'
import { isServing } from '../wire.ts'
import { combinedProperties, propertiesText } from './properties.ts'
import { Served, type Target } from './target.ts'

/** The versions whose jars are installed. */
export type KafkaVersion = '2.1.1' | '3.9.2' | '4.3.1' | '4.4.0'

/** The arguments of every JVM in these tests. */
export const JVM: readonly string[] = ['-Xmx512m', '-XX:+UseSerialGC', '-XX:TieredStopAtLevel=1', '-Xshare:auto']

/** The class path of the broker of one version. */
export function serverJars(version: KafkaVersion): string {
  return jars(`server-${version}`)
}

export interface FormatOptions {
  /** True if the voters are in server.properties. Otherwise the node is the only voter (`--standalone`). */
  readonly staticVoters?: boolean
  /** More arguments. */
  readonly format?: readonly string[]
}

/** Runs `kafka-storage format`. Returns its output. */
export async function formatKafka(
  version: KafkaVersion,
  properties: string,
  clusterId: string,
  { staticVoters = false, format = [] }: FormatOptions = {},
): Promise<string> {
  const args = ['format', '-t', clusterId, '-c', properties, ...(staticVoters ? [] : ['--standalone']), ...format]
  const done = await runCommand('java', [...JVM, '-cp', serverJars(version), 'kafka.tools.StorageTool', ...args])
  if (done.code !== 0) throw new Error(`format of Kafka's storage failed: ${done.stdout}${done.stderr}`)
  return done.stdout
}

/**
 * Starts Apache Kafka with a `server.properties` whose directory is already formatted. Resolves when it serves clients.
 */
export async function startKafka(
  version: KafkaVersion,
  dir: string,
  properties: string,
  bootstrap: string,
): Promise<Target> {
  const served = new Served()
  const start = async (): Promise<void> => {
    const child = startChild('java', [...JVM, '-cp', serverJars(version), 'kafka.Kafka', properties])
    served.set(child)
    await until(
      `Apache Kafka ${version} serves`,
      60_000,
      async () => {
        if (child.ended()) throw new Error(`Apache Kafka ${version} ended: ${child.output()}`)
        return (await isServing(bootstrap)) ? true : undefined
      },
      () => child.output(),
    )
  }
  await start()
  return {
    name: 'kafka',
    bootstrap,
    dir,
    restart: async () => {
      await stopChild(served.child)
      await start()
    },
    crash: async () => {
      await killChild(served.child)
      await start()
    },
    pause: () => served.signal('SIGSTOP'),
    resume: () => served.signal('SIGCONT'),
    stop: async () => {
      await stopChild(served.child)
    },
    kill: async () => {
      await killChild(served.child)
    },
    output: () => served.output(),
  }
}

/** Starts a new Apache Kafka on free ports with a temporary directory. */
export async function freshKafka(
  version: KafkaVersion = '4.4.0',
  settings: Readonly<Record<string, string>> = {},
  port?: number,
): Promise<Target> {
  if (version === '2.1.1') return await outsideStart(withZooKeeper(version))
  const dir = mkdtempSync(join(tmpdir(), 'interop-kafka-'))
  const kafkaPort = port ?? (await freePort())
  const properties = join(dir, 'server.properties')
  const logs = join(dir, 'kafka')
  if (!existsSync(logs)) mkdirSync(logs)
  writeFileSync(properties, combinedProperties(kafkaPort, await freePort(), logs, settings))
  await formatKafka(version, properties, 'AAAAAAAAAAAAAAAAAAAAAQ')
  return await outsideStart(startKafka(version, dir, properties, `127.0.0.1:${kafkaPort}`))
}

/** Versions before KRaft keep their metadata in ZooKeeper. */
async function withZooKeeper(version: KafkaVersion): Promise<Target> {
  const dir = mkdtempSync(join(tmpdir(), 'interop-kafka-'))
  const [port, keeperPort] = [await freePort(), await freePort()]
  const keeper = ['org.apache.zookeeper.server.ZooKeeperServerMain', `${keeperPort}`, join(dir, 'zookeeper')]
  // Kafka's package does not bring log4j, and ZooKeeper would need it for JMX.
  const noLog4j = '-Dzookeeper.jmx.log4j.disable=true'
  const zooKeeper = startChild('java', [...JVM, noLog4j, '-cp', serverJars(version), ...keeper])
  const settings = {
    'broker.id': 1,
    'zookeeper.connect': `127.0.0.1:${keeperPort}`,
    listeners: `PLAINTEXT://127.0.0.1:${port}`,
    'log.dirs': join(dir, 'kafka'),
    'offsets.topic.replication.factor': 1,
    'offsets.topic.num.partitions': 8,
    'transaction.state.log.replication.factor': 1,
    'transaction.state.log.min.isr': 1,
    'group.initial.rebalance.delay.ms': 200,
    // A killed broker can start again only after ZooKeeper has ended its old session.
    'zookeeper.session.timeout.ms': 1500,
    // ZooKeeper may still be starting, so the broker must wait for it.
    'zookeeper.connection.timeout.ms': 60_000,
  }
  const properties = join(dir, 'server.properties')
  writeFileSync(properties, propertiesText(settings))
  const kafka = await startKafka(version, dir, properties, `127.0.0.1:${port}`)
  const end = async (broker: Promise<void>): Promise<void> => {
    await broker
    await killChild(zooKeeper)
  }
  return { ...kafka, stop: () => end(kafka.stop()), kill: () => end(kafka.kill()) }
}
