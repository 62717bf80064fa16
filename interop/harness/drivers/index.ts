// The clients: how each one is started, what it supports, and which tests it cannot run, with the reason.
import { join } from 'node:path'
import { classes, jars, npmModules, pythonModules } from '../cache.ts'
import { ConsoleTools } from './console-tools.ts'
import { type Driver, ProcessDriver, type RecordIn } from './driver.ts'
import { Kcat } from './kcat.ts'

/** One client. */
export interface Client {
  readonly name: string
  start(bootstrap: string): Driver
  /** The codecs that it supports without a plug-in. */
  readonly codecs: readonly string[]
  /** True if a produce returns the offsets. */
  readonly tellsOffsets: boolean
  /** True if records can have a chosen timestamp. */
  readonly setsTimestamps: boolean
  /** True if it can create topics and read configs and groups. Otherwise a helper client does that for the scenario. */
  readonly admin: boolean
  /** Changes a record if the client cannot send it exactly. */
  readonly shape?: (record: RecordIn) => RecordIn
  /** True if it cannot report an offset out of range as an error. */
  readonly cannotResetNone?: true
  /** True if it only runs the scenarios that send their own bytes. */
  readonly raw?: true
  /** The scenarios that it cannot run, with the reason. */
  readonly cannot: Readonly<Record<string, string>>
}

const ALL = ['none', 'gzip', 'snappy', 'lz4', 'zstd'] as const
const JVM = ['-Xmx384m', '-XX:+UseSerialGC', '-XX:TieredStopAtLevel=1', '-Xshare:auto']

function script(name: string): string {
  return join(import.meta.dirname, name)
}

function java(set: string): Client {
  return {
    name: `java-${set.slice('clients-'.length)}`,
    start: (bootstrap) =>
      new ProcessDriver('java', [...JVM, '-cp', `${classes(set)}:${jars(set)}`, 'Driver', bootstrap]),
    codecs: ALL,
    tellsOffsets: true,
    setsTimestamps: true,
    admin: true,
    cannot: {},
  }
}

/** KafkaJS, or our drop-in in its place. */
function kafkaJs(name: string, modules: string, codecs: Client['codecs'], cannot: Client['cannot']): Client {
  return {
    name,
    start: (bootstrap) => new ProcessDriver(process.execPath, [script('kafkajs.mjs'), bootstrap, modules]),
    codecs,
    tellsOffsets: true,
    setsTimestamps: true,
    admin: true,
    cannotResetNone: true,
    // KafkaJS refuses a header without a value.
    shape: (record) => ({ ...record, headers: (record.headers ?? []).map(([name, value]) => [name, value ?? '']) }),
    cannot,
  }
}

/** All clients, in the order of the result table. */
export const clients: readonly Client[] = [
  {
    name: 'kcat',
    start: (bootstrap) => new Kcat(bootstrap),
    codecs: ALL,
    tellsOffsets: false,
    setsTimestamps: false,
    admin: false,
    cannot: {
      topics: 'kcat has no admin commands',
      'group-admin': 'kcat has no admin commands',
      restart: 'kcat exits when its only broker is gone',
      transactions: 'kcat sends all its records in one transaction',
      'transactional-offsets': 'kcat commits no offsets in transactions',
      'fenced-producer': 'kcat sends all its records in one transaction',
      'transaction-crash': 'kcat exits when its only broker is gone',
    },
  },
  kafkaJs('kafkajs', npmModules, ['none', 'gzip'], {
    'transaction-crash': 'KafkaJS gives up if the coordinator is still loading after startup',
  }),
  kafkaJs('ottla-kafkajs', 'ottla', ALL, {}),
  {
    name: 'platformatic',
    start: (bootstrap) => new ProcessDriver(process.execPath, [script('platformatic.mjs'), bootstrap, npmModules]),
    codecs: ALL,
    tellsOffsets: true,
    setsTimestamps: true,
    admin: true,
    cannot: {},
  },
  {
    name: 'confluent-python',
    start: (bootstrap) => new ProcessDriver('python3', [script('confluent.py'), bootstrap, pythonModules]),
    codecs: ALL,
    tellsOffsets: true,
    setsTimestamps: true,
    admin: true,
    cannot: {},
  },
  java('clients-4.4.0'),
  java('clients-2.8.2'),
  {
    name: 'console-tools',
    start: (bootstrap) => new ConsoleTools(bootstrap),
    codecs: ALL,
    tellsOffsets: false,
    setsTimestamps: false,
    admin: true,
    cannot: {
      transactions: 'the console producer does not support transactions',
      'transactional-offsets': 'the console producer does not support transactions',
      'fenced-producer': 'the console producer does not support transactions',
      'transaction-crash': 'the console producer does not support transactions',
    },
  },
  {
    // This client only sends its own bytes, see harness/wire.ts.
    name: 'raw',
    start: () => ({
      call: async () => await Promise.reject(new Error('the raw client has no driver')),
      close: async () => {},
      kill: async () => {},
    }),
    codecs: [],
    tellsOffsets: true,
    setsTimestamps: true,
    admin: true,
    raw: true,
    cannot: {},
  },
]

/** Does the administration for clients that cannot do it. */
export const helper: Client = clients.find((client) => client.name === 'confluent-python') as Client
