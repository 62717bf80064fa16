/** A real node with a disk in memory, sockets that can send any bytes, and a normal client. For tests. */

import net from 'node:net'
import { MetricRegistry } from '@ottla/base'
import { NodeClock, NodeNetwork, NodeRandom } from '@ottla/io-node'
import { MemoryDisk } from '@ottla/io-sim'
import { BrokerConfig } from '@ottla/metadata'
import { PeerConnection } from '@ottla/net'
import {
  CreateTopicsRequestType,
  createCreateTopicsRequest,
  createCreateTopicsRequestCreatableTopic,
  createCreateTopicsRequestCreatableTopicConfig,
  createProduceRequest,
  createProduceRequestPartitionProduceData,
  createProduceRequestTopicProduceData,
  ProduceRequestType,
  ProduceResponseType,
} from '@ottla/protocol'
import { schemaRules } from '@ottla/registry/enforcement'
import { devProperties } from '../config/dev-properties.ts'
import { KafkaNode } from '../kafka-node.ts'
import { createTopics } from '../lifecycle/create-topics.ts'
import { fetchValues, produce } from '../node.test-support.ts'
import { ErrorLog } from '../raw-peer.test-support.ts'

/** A limit in ms for a test that hangs. */
const RESPONSE_TIMEOUT_MS = 20_000

export class HostileStage {
  readonly node: KafkaNode
  /** Unhandled errors, and errors that the node logged. */
  readonly unhandled: unknown[] = []
  readonly log: ErrorLog
  readonly metrics: MetricRegistry
  readonly #clock = new NodeClock()
  readonly #keep = (reason: unknown): void => void this.unhandled.push(reason)
  #healthy: PeerConnection | null = null
  #count = 0

  private constructor(node: KafkaNode, log: ErrorLog, metrics: MetricRegistry) {
    this.node = node
    this.log = log
    this.metrics = metrics
    process.on('unhandledRejection', this.#keep)
  }

  static async start(config: Record<string, string> = {}): Promise<HostileStage> {
    const clock = new NodeClock()
    const log = new ErrorLog()
    const metrics = new MetricRegistry()
    const node = await KafkaNode.start({
      recordRules: schemaRules,
      config: new BrokerConfig(devProperties({ logDir: '/kafka', kafkaPort: 0, config })),
      world: {
        clock,
        random: new NodeRandom(),
        disk: new MemoryDisk(clock),
        network: new NodeNetwork(),
        logger: log,
      },
      metrics,
      formatIfEmpty: true,
      bindControllerListeners: false,
    })
    await createTopics(node.broker, [{ name: 'healthy' }, { name: 't', partitions: 2 }])
    const stage = new HostileStage(node, log, metrics)
    stage.#healthy = await stage.connect()
    return stage
  }

  get port(): number {
    return this.node.addresses.get('PLAINTEXT')!.port
  }

  connect(): Promise<PeerConnection> {
    const address = { host: '127.0.0.1', port: this.port }
    return PeerConnection.connect({ network: new NodeNetwork(), address, clock: this.#clock, clientId: 'test' })
  }

  /** True if the normal client can still write and read over its old connection, and the node has logged no error. */
  async isHealthy(): Promise<boolean> {
    const value = `v${this.#count++}`
    const offset = await produce(this.#healthy!, 'healthy', [value], Date.now())
    const [read] = await fetchValues(this.#healthy!, 'healthy', offset)
    return read === value && this.node.notReady() === null && this.unhandled.length + this.log.lines.length === 0
  }

  /**
   * Sends raw bytes. Resolves to the first frame of the response without its length, or null if the node closed the
   * connection.
   */
  send(bytes: Buffer, ends = false): Promise<Buffer | null> {
    return new Promise((resolve, reject) => {
      const socket = net.connect({ host: '127.0.0.1', port: this.port })
      let received = Buffer.alloc(0)
      const done = (frame: Buffer | null): void => {
        clearTimeout(guard)
        socket.destroy()
        resolve(frame)
      }
      const guard = setTimeout(() => {
        socket.destroy()
        reject(new Error('the node neither answered nor closed the connection'))
      }, RESPONSE_TIMEOUT_MS)
      socket.on('data', (chunk: Buffer) => {
        received = Buffer.concat([received, chunk])
        if (received.length >= 4 && received.length >= 4 + received.readInt32BE(0)) {
          done(received.subarray(4, 4 + received.readInt32BE(0)))
        }
      })
      socket.on('close', () => done(null))
      // A reset also counts as a close. It happens if the node did not read all bytes.
      socket.on('error', () => {})
      if (ends) socket.end(bytes)
      else socket.write(bytes)
    })
  }

  /** Creates a topic with these configs. */
  async createTopic(name: string, configs: Record<string, string>): Promise<void> {
    const { broker } = this.node
    const topic = createCreateTopicsRequestCreatableTopic({
      name,
      numPartitions: 1,
      replicationFactor: 1,
      configs: Object.entries(configs).map(([key, value]) =>
        createCreateTopicsRequestCreatableTopicConfig({ name: key, value }),
      ),
    })
    const request = createCreateTopicsRequest({ topics: [topic], timeoutMs: 5_000 })
    const response = await broker.controller.send(CreateTopicsRequestType, request)
    if (response.topics[0]!.errorCode !== 0) throw new Error(`topic ${name}: ${response.topics[0]!.errorMessage}`)
    await broker.metadata.caughtUp()
  }

  /** Sends one batch to partition 0 and returns the error code. */
  async produceCode(peer: PeerConnection, records: Buffer | null, acks = -1, topic = 't'): Promise<number> {
    const request = produceRequest(topic, records, acks)
    const response = await peer.request(ProduceRequestType, ProduceResponseType, 9, request)
    return response.responses[0]!.partitionResponses[0]!.errorCode
  }

  /** Sends one batch with acks=0, which gets no response. */
  send0(peer: PeerConnection, records: Buffer): void {
    peer.send(ProduceRequestType, 9, produceRequest('t', records, 0))
  }

  async stop(): Promise<void> {
    this.#healthy?.close()
    await this.node.stop()
    process.off('unhandledRejection', this.#keep)
  }
}

/** A frame with a request header of version 1: api, version, correlation id, client id `x`. */
export function frame(apiKey: number, version: number, body: Buffer, correlationId = 7): Buffer {
  const head = Buffer.alloc(15)
  head.writeInt32BE(11 + body.length, 0)
  head.writeInt16BE(apiKey, 4)
  head.writeInt16BE(version, 6)
  head.writeInt32BE(correlationId, 8)
  head.writeInt16BE(1, 12)
  head.write('x', 14)
  return Buffer.concat([head, body])
}

function produceRequest(name: string, records: Buffer | null, acks: number): ReturnType<typeof createProduceRequest> {
  const partition = createProduceRequestPartitionProduceData({ index: 0, records })
  const topicData = [createProduceRequestTopicProduceData({ name, partitionData: [partition] })]
  return createProduceRequest({ acks, timeoutMs: 5_000, topicData })
}
