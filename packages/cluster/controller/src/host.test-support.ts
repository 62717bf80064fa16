/** A controller for tests. Its log is in memory and commits at once. Timers fire only when the test calls `advance`. */
import type { Random } from '@ottla/base'
import { type Authorizer, allowEverything } from '@ottla/dispatch'
import { MetadataImage } from '@ottla/metadata'
import {
  BrokerHeartbeatRequestType,
  type BrokerHeartbeatResponse,
  BrokerRegistrationRequestType,
  createBrokerHeartbeatRequest,
  createBrokerRegistrationRequest,
  type MetadataRecord,
  supportedFeatures,
} from '@ottla/protocol'
import { AppendError, type Decision } from '@ottla/state-machine'
import { bootstrapRecords } from './bootstrap.ts'
import { Controller } from './controller.ts'
import type { ControllerQuorum } from './handlers/handler.ts'
import type { ControllerOptions } from './options.ts'
import type { ActiveController } from './routing/active-controller.ts'
import { LocalController } from './routing/local-controller.ts'
import { ControllerShard } from './shard.ts'

export const CLUSTER_ID = 'MkU3OEVBNTcwNTJENDM2Qg'
export const DIRECTORY = 'ZuH1bTDpQdGRAxe4S5-sdw'

export const OPTIONS: ControllerOptions = {
  nodeId: 1,
  clusterId: CLUSTER_ID,
  isCombined: true,
  staticConfigs: new Map(),
  defaultPartitions: 1,
  defaultReplicationFactor: 1,
  deleteTopicEnable: true,
  mutationBurstSeconds: 11,
  sessionTimeoutMs: 9000,
  maxIdleIntervalMs: 500,
  leaderBalanceIntervalMs: 0,
  uncleanElectionIntervalMs: 300_000,
  bootstrapRecords: bootstrapRecords('4.3-IV0')!,
}

export function seededRandom(seed = 1): Random {
  let state = seed
  const uint32 = () => {
    state = (Math.imul(state, 1664525) + 1013904223) >>> 0
    return (Math.imul(state ^ (state >>> 15), 0x2c1b3c6d) ^ (state >>> 12)) >>> 0
  }
  return {
    uint32,
    below: (limit) => uint32() % limit,
    float: () => uint32() / 2 ** 32,
    bytes: (length) => Buffer.from(Array.from({ length }, () => uint32() & 255)),
    fork: (label) => seededRandom(seed + label.length),
  }
}

export class TestHost {
  readonly log: MetadataRecord[]
  readonly shard: ControllerShard
  readonly active: Controller
  /** Sends requests in the same way as brokers. */
  readonly controller: ActiveController
  /** Decides on the permissions of clients in forwarded requests. */
  authorizer: Authorizer = allowEverything
  readonly #timers = new Map<string, { at: number; operation: (now: number) => Decision<MetadataRecord, void> }>()
  /** If true, the next append fails, and its changes are undone. */
  failNext = false
  now = 0

  constructor(options: Partial<ControllerOptions> = {}, log: MetadataRecord[] = []) {
    this.log = log
    const timers = {
      schedule: (key: string, delayMs: number, operation: (now: number) => Decision<MetadataRecord, void>) =>
        void this.#timers.set(key, { at: this.now + delayMs, operation }),
      cancel: (key: string) => void this.#timers.delete(key),
    }
    const host = { timers, nextOffset: () => this.log.length }
    this.shard = new ControllerShard({ ...OPTIONS, ...options }, host, seededRandom())
    this.active = new Controller(this.shard, { write: async (operation) => this.run(operation) })
    this.controller = requestsTo(this.active, {
      authorize: (...question) => this.authorizer.authorize(...question),
      authorizeAny: (...question) => this.authorizer.authorizeAny(...question),
    })
    log.forEach((record, offset) => {
      this.#replay(record, offset)
    })
    this.shard.loaded()
  }

  run<T>(operation: (now: number) => Decision<MetadataRecord, T>): T {
    const { records, reply, onCommitted, onFailed } = operation(this.now)
    const base = this.log.length
    records.forEach((record, at) => {
      this.#replay(record, base + at)
    })
    if (this.failNext) {
      this.failNext = false
      this.shard.timeline.revertTo(base)
      const error = new AppendError(41, 'not the leader')
      onFailed?.(error)
      throw error
    }
    this.log.push(...records)
    this.shard.timeline.commitTo(this.log.length)
    onCommitted?.()
    return reply
  }

  advance(ms: number): void {
    const end = this.now + ms
    for (;;) {
      const due = [...this.#timers].filter(([, { at }]) => at <= end).sort(([, a], [, b]) => a.at - b.at)[0]
      if (due === undefined) break
      this.#timers.delete(due[0])
      this.now = due[1].at
      this.run(due[1].operation)
    }
    this.now = end
  }

  /** Returns the records from offset `from` on, without empty ones. */
  since(from: number): MetadataRecord[] {
    return this.log.slice(from).filter(({ type }) => type !== 'NoOpRecord')
  }

  /** Registers a broker and unfences it. Returns its epoch. */
  async join(id: number, changes: { rack?: string; incarnation?: string; previous?: number } = {}): Promise<number> {
    const { brokerEpoch, errorCode } = await this.controller.send(
      BrokerRegistrationRequestType,
      registration(id, changes),
    )
    if (errorCode !== 0) throw new Error(`registration of ${id}: ${errorCode}`)
    await this.heartbeat(id, brokerEpoch)
    return brokerEpoch
  }

  heartbeat(id: number, brokerEpoch: number, changes: object = {}): Promise<BrokerHeartbeatResponse> {
    const fields = { brokerId: id, brokerEpoch, currentMetadataOffset: this.log.length - 1, cordonedLogDirs: [] }
    return this.controller.send(BrokerHeartbeatRequestType, createBrokerHeartbeatRequest({ ...fields, ...changes }))
  }

  #replay(record: MetadataRecord, offset: number): void {
    this.shard.timeline.advance(offset)
    this.shard.replay(offset, record)
  }
}

/** A quorum for tests that only need to know the leader. Requests to it throw an error. */
export function quorumLedBy(leaderId: () => number): ControllerQuorum {
  const unexpected = (): never => {
    throw new Error('this quorum has only a leader')
  }
  return {
    get leader() {
      return { leaderId: leaderId(), epoch: 1 }
    },
    describe: () => ({ leaderId: leaderId(), epoch: 1, highWatermark: 0, voters: [], observers: [], kraftVersion: 1 }),
    handle: unexpected,
    upgradeKRaftVersion: unexpected,
  }
}

/** Sends requests to a controller, like a broker in the same process. */
export function requestsTo(controller: Controller, authorizer: Authorizer = allowEverything): ActiveController {
  const services = {
    nodeId: 1,
    clusterId: CLUSTER_ID,
    configs: controller.shard.configs.resolver,
    authorizer,
    activeController: () => controller,
    quorum: quorumLedBy(() => 1),
    image: () => MetadataImage.EMPTY,
    onNodeContact: () => {},
  }
  return new LocalController(services)
}

/** Creates a host that has written the bootstrap records. */
export async function activated(options: Partial<ControllerOptions> = {}): Promise<TestHost> {
  const host = new TestHost(options)
  await host.active.activate()
  return host
}

export function registration(
  id: number,
  changes: { rack?: string; incarnation?: string; previous?: number } = {},
): ReturnType<typeof createBrokerRegistrationRequest> {
  return createBrokerRegistrationRequest({
    brokerId: id,
    clusterId: CLUSTER_ID,
    incarnationId: changes.incarnation ?? `xL15UVuURUa7vH7MgUJw${id}A`,
    listeners: [{ name: 'PLAINTEXT', host: '127.0.0.1', port: 32800, securityProtocol: 0, unknownTags: null }],
    features: supportedFeatures
      .filter(({ listener }) => listener === 'broker')
      .map(({ name, min, max }) => ({
        name,
        minSupportedVersion: min,
        maxSupportedVersion: max,
        unknownTags: null,
      })),
    rack: changes.rack ?? null,
    logDirs: [id === 1 ? DIRECTORY : `ZuH1bTDpQdGRAxe4S5-${id}dw`],
    previousBrokerEpoch: changes.previous ?? -1,
  })
}
