// Workers of Kafka Connect: Apache Kafka's and Ottla's, with the same properties.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { freePort } from '../../tools/free-port.mjs'
import { classes, jars, rootDir } from '../harness/cache.ts'
import { killChild, startChild, stopChild, until } from '../harness/process.ts'
import { JVM } from '../harness/targets/kafka.ts'

/** A worker that was killed is replaced after this time. A busy machine needs a longer one. */
const SESSION_MS = Number(process.env['CONNECT_SESSION_MS'] ?? 3000)
/** For workers. */
export const SHORT_SESSIONS: Readonly<Record<string, string>> = {
  'session.timeout.ms': String(SESSION_MS),
  'heartbeat.interval.ms': '500',
}
/** For the broker. */
export const SHORT_GROUP_SESSIONS: Readonly<Record<string, number>> = {
  // The session of a registry does not grow with SESSION_MS.
  'group.min.session.timeout.ms': Math.min(SESSION_MS, 3000),
  'group.consumer.min.session.timeout.ms': SESSION_MS,
  'group.consumer.session.timeout.ms': SESSION_MS,
  'group.consumer.min.heartbeat.interval.ms': 500,
  'group.consumer.heartbeat.interval.ms': 500,
}

type Command = readonly [string, ...string[]]

export type Answer = readonly [status: number, body: unknown]

export interface ConnectWorker {
  readonly url: string
  readonly ask: (method: string, path: string, body?: unknown) => Promise<Answer>
  readonly output: () => string
  readonly stop: () => Promise<void>
  readonly kill: () => Promise<void>
}

/**
 * Workers with the same `name` have the same topics. `settings` adds and replaces properties. `plugins` are jars with
 * connectors for Apache Kafka's worker. A command in place of `kind` gets the file with the properties as its last
 * argument.
 */
export async function startWorker(
  kind: 'kafka' | 'ottla' | Command,
  name: string,
  bootstrap: string,
  dir: string,
  settings: Readonly<Record<string, string>> = {},
  plugins: readonly string[] = [],
): Promise<ConnectWorker> {
  const port = await freePort()
  const properties = { ...propertiesOf(name, bootstrap, port), ...settings }
  const file = join(dir, `${name}-${port}.properties`)
  writeFileSync(
    file,
    Object.entries(properties)
      .map(([key, value]) => `${key}=${value}\n`)
      .join(''),
  )
  const [command, ...args] = typeof kind === 'string' ? commandOf(kind, plugins) : kind
  const child = startChild(command, [...args, file])
  const ask = async (method: string, path: string, body?: unknown): Promise<Answer> => {
    const sent = body === undefined ? {} : { body: JSON.stringify(body) }
    const response = await fetch(`http://127.0.0.1:${port}${path}`, {
      method,
      headers: { 'content-type': 'application/json' },
      ...sent,
    })
    const text = await response.text()
    return [response.status, text === '' ? null : (JSON.parse(text) as unknown)]
  }
  await until(
    `the worker ${name} answers`,
    120_000,
    async () => {
      if (child.ended()) throw new Error(`the worker ${name} has ended: ${child.output()}`)
      return await ask('GET', '/connectors').then(
        ([status]) => (status === 200 ? true : undefined),
        () => undefined,
      )
    },
    () => child.output(),
  )
  return {
    url: `http://127.0.0.1:${port}`,
    ask,
    output: () => child.output(),
    stop: async () => {
      await stopChild(child, 60_000)
    },
    kill: () => killChild(child),
  }
}

function commandOf(kind: 'kafka' | 'ottla', plugins: readonly string[]): Command {
  if (kind === 'ottla') {
    return [process.execPath, join(rootDir, 'packages', 'app', 'cli', 'src', 'main.ts'), 'connect', 'start', '--config']
  }
  return ['java', ...JVM, ...kafkaWorker(plugins)]
}

/** The arguments of Java that start the worker of Apache Kafka. It prints only errors. */
export function kafkaWorker(plugins: readonly string[] = []): string[] {
  return [
    '-Dorg.slf4j.simpleLogger.defaultLogLevel=error',
    '-cp',
    [classes('connect-4.4.0'), ...['connect-4.4.0', ...plugins].map(jars)].join(':'),
    'org.apache.kafka.connect.cli.ConnectDistributed',
  ]
}

export async function createConnector(
  worker: ConnectWorker,
  name: string,
  config: Readonly<Record<string, string>>,
): Promise<void> {
  const [status, body] = await worker.ask('PUT', `/connectors/${name}/config`, config)
  if (status !== 201) throw new Error(`${name} was not created: ${JSON.stringify(body)}`)
}

function propertiesOf(name: string, bootstrap: string, port: number): Record<string, string> {
  return {
    'bootstrap.servers': bootstrap,
    'group.id': name,
    'config.storage.topic': `${name}-configs`,
    'offset.storage.topic': `${name}-offsets`,
    'status.storage.topic': `${name}-status`,
    'config.storage.replication.factor': '1',
    'offset.storage.replication.factor': '1',
    'status.storage.replication.factor': '1',
    'offset.storage.partitions': '3',
    'status.storage.partitions': '1',
    'offset.flush.interval.ms': '500',
    'key.converter': 'org.apache.kafka.connect.storage.StringConverter',
    'value.converter': 'org.apache.kafka.connect.json.JsonConverter',
    'scheduled.rebalance.max.delay.ms': '0',
    listeners: `http://127.0.0.1:${port}`,
  }
}
