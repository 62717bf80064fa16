// Starts, queries and ends Ottla as a separate process on one port, for the fault programs. It runs `ottla dev` on a
// directory, or `ottla start` if there is a properties file.
import { join } from 'node:path'
import { PeerConnection } from '@ottla/net'
import {
  CreateTopicsRequestType,
  CreateTopicsResponseType,
  createCreateTopicsRequest,
  createCreateTopicsRequestCreatableTopic,
  createCreateTopicsRequestCreatableTopicConfig,
} from '@ottla/protocol'
import { NodeClock, NodeNetwork } from '@ottla/server'
import { rootDir } from '../../harness/cache.ts'
import { type Child, sleep, startChild } from '../../harness/process.ts'
import { isServing } from '../../harness/wire.ts'
import { PARTITIONS, TOPIC, type Truth } from './load.ts'
import { findCoordinator, verify } from './verify.ts'

/** A limit for a program that hangs. Normal starts are many times faster. */
const READY_LIMIT_MS = 60_000

export class LiveNode {
  readonly dir: string
  /** The log directory. */
  readonly logs: string
  readonly port: number
  readonly #properties: string | null
  readonly #clock = new NodeClock()
  readonly #network = new NodeNetwork()

  constructor(dir: string, port: number, properties: string | null = null) {
    this.dir = dir
    this.#properties = properties
    this.logs = join(dir, 'kafka')
    this.port = port
  }

  /** `maxOpenFiles` sets the limit of open files for the process, like `ulimit -n`. */
  spawn(durability: string, maxOpenFiles?: number): Child {
    const main = join(rootDir, 'packages', 'app', 'cli', 'src', 'main.ts')
    const dev = ['dev', '--kafka-port', String(this.port), '--http-port', '0', '--data', this.dir, '--json']
    const args = this.#properties === null ? [...dev, '--durability', durability] : ['start', '-c', this.#properties]
    if (maxOpenFiles === undefined) return startChild(process.execPath, [main, ...args])
    return startChild('sh', ['-c', `ulimit -n ${maxOpenFiles}; exec "$@"`, 'sh', process.execPath, main, ...args])
  }

  async isServing(): Promise<boolean> {
    return await isServing(`127.0.0.1:${this.port}`)
  }

  /** Waits until the node serves clients. Resolves to the time in ms. */
  async ready(child: Child): Promise<number> {
    const begin = performance.now()
    while (!(await this.isServing())) {
      if (child.ended()) throw new Error(`the node ended: ${child.output()}`)
      if (performance.now() - begin > READY_LIMIT_MS) throw new Error(`not ready: ${child.output()}`)
      await sleep(10)
    }
    return Math.round(performance.now() - begin)
  }

  async connect(): Promise<PeerConnection> {
    const address = { host: '127.0.0.1', port: this.port }
    const options = { network: this.#network, address, clock: this.#clock, clientId: 'faults' }
    return await PeerConnection.connect(options)
  }

  /** Runs `work` with a new connection. */
  async withPeer<T>(work: (peer: PeerConnection) => Promise<T>): Promise<T> {
    const peer = await this.connect()
    try {
      return await work(peer)
    } finally {
      peer.close()
    }
  }

  /** Creates the topic for records and the topic for commits. */
  async createTopics(configs: Readonly<Record<string, string>> = {}): Promise<void> {
    await this.withPeer(async (peer) => {
      const errorCode = await createTopic(peer, TOPIC, PARTITIONS, configs)
      if (errorCode !== 0) throw new Error(`CreateTopics: error ${errorCode}`)
      await findCoordinator(peer)
    })
  }

  /** Reads everything and compares it with `truth`. */
  async check(truth: Truth): Promise<void> {
    await this.withPeer(async (peer) => await verify(peer, truth))
  }
}

/** Creates a topic and returns the error code. */
export async function createTopic(
  peer: PeerConnection,
  name: string,
  numPartitions: number,
  configs: Readonly<Record<string, string>> = {},
): Promise<number> {
  // Use small segments, so that the node is sometimes killed while it begins a new one.
  const all = Object.entries({ 'segment.bytes': '1048576', ...configs })
  const topic = createCreateTopicsRequestCreatableTopic({
    name,
    numPartitions,
    replicationFactor: 1,
    configs: all.map(([key, value]) => createCreateTopicsRequestCreatableTopicConfig({ name: key, value })),
  })
  const request = createCreateTopicsRequest({ topics: [topic], timeoutMs: 10_000 })
  const response = await peer.request(CreateTopicsRequestType, CreateTopicsResponseType, 7, request)
  return response.topics[0]?.errorCode ?? 0
}
