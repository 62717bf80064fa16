// Nodes that form a cluster on this machine, each a process with both roles and a directory of its own. Ottla and
// Apache Kafka can run the same node.
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { freePort } from '../../../tools/free-port.mjs'
import { rootDir } from '../cache.ts'
import { type Child, killChild, runCommand, sleep, startChild, stopChild, until } from '../process.ts'
import { isServing } from '../wire.ts'
import { JVM, type KafkaVersion, serverJars } from './kafka.ts'

/** How to run a server: the arguments of its command before those that Apache Kafka and Ottla share. */
export interface Program {
  readonly name: string
  readonly command: string
  readonly format: readonly string[]
  readonly start: readonly string[]
  /** Additional environment variables for `start`. */
  readonly env?: Readonly<Record<string, string>> | undefined
}

/** Ottla, run from the sources of a checkout. */
export function ottlaAt(checkout: string): Program {
  const main = join(checkout, 'packages', 'app', 'cli', 'src', 'main.ts')
  return { name: 'Ottla', command: process.execPath, format: [main, 'storage', 'format'], start: [main, 'start', '-c'] }
}

export const OTTLA: Program = ottlaAt(rootDir)

export function apacheKafka(version: KafkaVersion): Program {
  const classPath = [...JVM, '-cp', serverJars(version)]
  return {
    name: `Apache Kafka ${version}`,
    command: 'java',
    format: [...classPath, 'kafka.tools.StorageTool', 'format'],
    start: [...classPath, 'kafka.Kafka'],
  }
}

const CLUSTER_ID = 'MkU3OEVBNTcwNTJENDM2Qg'
/** A limit for a node that hangs, many times longer than a start or a stop takes. */
const LIMIT_MS = 120_000

/** Three replicas of everything, and no waiting for what these tests do not test. */
const COMMON = {
  'listener.security.protocol.map': 'CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT',
  'controller.listener.names': 'CONTROLLER',
  'process.roles': 'broker,controller',
  'default.replication.factor': '3',
  'min.insync.replicas': '2',
  'offsets.topic.replication.factor': '3',
  'offsets.topic.num.partitions': '3',
  'transaction.state.log.num.partitions': '3',
  'group.initial.rebalance.delay.ms': '0',
  // For nodes with a network of their own.
  'ottla.allow.remote.plaintext': 'true',
}

/** The place of a node. */
export interface Place {
  readonly host: string
  /** The network namespace of its process. null: the same as the test. */
  readonly namespace: string | null
}

const HERE: Place = { host: '127.0.0.1', namespace: null }

export class LocalNode {
  readonly id: number
  readonly place: Place
  readonly address: string
  readonly logDir: string
  readonly properties: string
  /** Receives each line of output. Set it before `start`. */
  onLine: ((line: string) => void) | null = null
  #child: Child | null = null
  #hasStarted = false

  constructor(id: number, place: Place, port: number, dir: string) {
    this.id = id
    this.place = place
    this.address = `${place.host}:${port}`
    this.logDir = join(dir, String(id))
    this.properties = join(dir, `${id}.properties`)
  }

  /** `features` are arguments of the command. */
  async format({ command, format }: Program, features: readonly string[]): Promise<void> {
    const done = await runCommand(command, [...format, '-t', CLUSTER_ID, '-c', this.properties, ...features])
    if (done.code !== 0) throw new Error(`format: ${done.stdout}${done.stderr}`)
  }

  /** The id of its process. The node must run. */
  get pid(): number {
    return this.#child!.process.pid!
  }

  /** True from the end of `start` until `kill` or `stop` is called. */
  get isServing(): boolean {
    return this.#child !== null && this.#hasStarted
  }

  /** The processor time of its process in seconds. */
  cpuSeconds(): number {
    const stat = readFileSync(`/proc/${this.pid}/stat`, 'utf8')
    // utime and stime, in clock ticks of 10 ms.
    const [user, system] = stat
      .slice(stat.lastIndexOf(')') + 2)
      .split(' ')
      .slice(11, 13)
    return (Number(user) + Number(system)) / 100
  }

  /** Resolves when the node serves clients. A listener that requires authentication needs its own `isReady`. */
  async start(
    { name, command, start, env = {} }: Program = OTTLA,
    isReady: (address: string) => Promise<boolean> = isServing,
    timeoutMs: number = LIMIT_MS,
  ): Promise<void> {
    const { namespace } = this.place
    const whole = [...(namespace === null ? [] : ['ip', 'netns', 'exec', namespace]), command, ...start]
    const child = startChild(whole[0]!, [...whole.slice(1), this.properties], env)
    this.#child = child
    this.#hasStarted = false
    for (const input of [child.process.stdout, child.process.stderr]) {
      if (this.onLine !== null) createInterface({ input }).on('line', this.onLine)
    }
    await until(
      `node ${this.id} (${name}) serves`,
      timeoutMs,
      async () => {
        if (child.ended()) throw new Error(`node ${this.id} (${name}) ended: ${child.output()}`)
        return (await isReady(this.address)) ? true : undefined
      },
      () => child.output(),
    )
    this.#hasStarted = true
  }

  /** kill -9. */
  async kill(): Promise<void> {
    const child = this.#child
    this.#child = null
    if (child !== null) await killChild(child)
  }

  /** The process does nothing for this time. Its connections stay open. */
  async freeze(ms: number): Promise<void> {
    this.#child!.process.kill('SIGSTOP')
    await sleep(ms)
    this.#child!.process.kill('SIGCONT')
  }

  /** SIGTERM. Throws an error if the node does not end cleanly. */
  async stop(): Promise<void> {
    const child = this.#child
    this.#child = null
    if (child === null) return
    const ended = await stopChild(child, LIMIT_MS)
    // A JVM reports the signal that ended it, as 128 + 15.
    if (ended !== 0 && ended !== 143) {
      throw new Error(`node ${this.id} did not stop cleanly (${ended}): ${child.output()}`)
    }
  }
}

export interface LocalNodesOptions {
  /** The program that formats the directories. */
  readonly program?: Program
  /** More arguments for it. */
  readonly features?: readonly string[]
  /** The places of the nodes 1, 2 and 3. */
  readonly places?: readonly Place[]
  /** More keys for all of them. */
  readonly settings?: Readonly<Record<string, string>>
  /** Default: only `logDir`. The first one holds the metadata. */
  readonly logDirsOf?: (node: LocalNode) => readonly string[]
}

/** Formats three nodes in `dir`, with the ids 1, 2 and 3. */
export async function localNodes(dir: string, options: LocalNodesOptions = {}): Promise<LocalNode[]> {
  const { program = OTTLA, features = [], places = [HERE, HERE, HERE], settings = {}, logDirsOf } = options
  const controllers = await Promise.all(places.map(async ({ host }) => `${host}:${await freePort()}`))
  const nodes = await Promise.all(places.map(async (place, at) => new LocalNode(at + 1, place, await freePort(), dir)))
  for (const node of nodes) {
    const keys = {
      ...COMMON,
      'node.id': String(node.id),
      listeners: `PLAINTEXT://${node.address},CONTROLLER://${controllers[node.id - 1]!}`,
      'controller.quorum.voters': controllers.map((address, at) => `${at + 1}@${address}`).join(','),
      'log.dirs': logDirsOf?.(node).join() ?? node.logDir,
      ...settings,
    }
    const lines = Object.entries(keys).map(([key, value]) => `${key}=${value}\n`)
    writeFileSync(node.properties, lines.join(''))
  }
  await Promise.all(nodes.map((node) => node.format(program, features)))
  return nodes
}
