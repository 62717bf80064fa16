/**
 * One machine with one node: the real KafkaNode on a simulated clock, disk and network. At any time, also during a
 * start, it can be killed, lose its power, or be stopped. Then it can start again on the same disk.
 */

import { type Clock, type Disk, type Logger, MetricRegistry, type Uuid, ZERO_UUID } from '@ottla/base'
import type { SimRandom } from '@ottla/io-sim'
import { type PowerCutOptions, ProcessClock, type SimDisk, type SimHost, SimSummarizer } from '@ottla/io-sim'
import { BrokerConfig } from '@ottla/metadata'
import type { QuorumWatcher } from '@ottla/raft'
import { schemaRules } from '@ottla/registry/enforcement'
import type { KafkaNodeOptions } from '@ottla/server'
import { devProperties, KafkaNode, nodeSecurity } from '@ottla/server'
import { CONSUMER_SESSION_MS } from './consumer-ops.ts'
import { simCryptography } from './cryptography.ts'
import { BROKER_PORT, CONTROLLER_PORT, hostOf, type Roles, SASL_PORT } from './shapes.ts'
import type { World } from './world.ts'

export const LOG_DIR = '/kafka'

/** Virtual ms that a start or a clean stop may take with a working disk and enough other nodes. */
const START_TIMEOUT_MS = 60_000
const STOP_TIMEOUT_MS = 60_000

export interface NodeProcessOptions {
  readonly id: number
  readonly roles: Roles
  readonly config?: Readonly<Record<string, string>>
  /** Changes the disk that the node gets, for planted bugs. */
  readonly wrapDisk?: (disk: Disk) => Disk
  /** Changes the clock that the node gets, for planted bugs. */
  readonly wrapClock?: (clock: Clock) => Clock
  /** Called when the node begins to serve clients, for planted bugs. */
  readonly onUp?: (node: KafkaNode) => void
  readonly onLine?: (line: string) => void
  /** Called for each start. */
  readonly watch?: (node: NodeProcess) => QuorumWatcher
}

export type StartResult = 'up' | 'killed'

export class NodeProcess {
  readonly id: number
  readonly roles: Roles
  /** The name of its machine. */
  readonly host: string
  /** `Cluster` replaces it when it is lost. */
  disk: SimDisk
  /** The id of its log directory. */
  directoryId: Uuid = ZERO_UUID
  /** ms by which its wall clock is ahead of the others. Restarts do not change it. */
  wallSkewMs = 0
  /** The number of successful starts. */
  starts = 0
  /** The number of requested shutdowns. */
  stops = 0
  /** The error with which the node gave up, or null. */
  fatal: Error | null = null
  readonly #world: World
  readonly #options: NodeProcessOptions
  readonly #network: SimHost
  #clock: ProcessClock | null = null
  #node: KafkaNode | null = null
  #incarnation = 0
  #onKilled: (() => void) | null = null

  constructor(world: World, options: NodeProcessOptions) {
    this.#world = world
    this.#options = options
    this.id = options.id
    this.roles = options.roles
    this.host = hostOf(options.id)
    this.disk = world.newDisk(this.host)
    this.#network = world.network.host(this.host)
  }

  get up(): boolean {
    return this.#node !== null
  }

  /** null while it is down and while it starts. */
  get running(): KafkaNode | null {
    return this.#node
  }

  /** Incremented whenever the process exits. */
  get incarnation(): number {
    return this.#incarnation
  }

  /** Resolves when the node is serving or has been killed. Rejects if startup fails or times out. */
  async start(): Promise<StartResult> {
    const { clock, trace } = this.#world
    trace.event('start', this.id, this.#incarnation)
    this.fatal = null
    const process = new ProcessClock(clock)
    process.wallSkewMs = this.wallSkewMs
    this.#clock = process
    const killed = new Promise<'killed'>((resolve) => {
      this.#onKilled = () => resolve('killed')
    })
    const timeout = new Promise<never>((_, reject) => {
      process.schedule(START_TIMEOUT_MS, () =>
        reject(new Error(`node ${this.id} did not start within ${START_TIMEOUT_MS} ms`)),
      )
    })
    const started = await Promise.race([this.#launch(process), killed, timeout])
    if (started === 'killed') return 'killed'
    this.#node = started
    this.#options.onUp?.(started)
    this.starts++
    trace.event('started', this.id, this.#incarnation)
    return 'up'
  }

  /** SIGKILL. All written data stays in the machine's memory. */
  kill(): void {
    this.#die()
    this.disk.kill()
  }

  /** The machine loses its power. Unflushed data may be lost, torn, or out of order. */
  powerCut(options: PowerCutOptions = {}): void {
    this.#die()
    this.disk.powerCut(options)
  }

  /** SIGSTOP: the process pauses, and its connections stay open. */
  pause(): void {
    this.#clock?.pause()
    this.#network.pause()
    this.disk.pause()
  }

  /** SIGCONT. */
  resume(): void {
    this.disk.resume()
    this.#clock?.resume()
    this.#network.resume()
  }

  /** SIGTERM. Resolves when the process has ended. Rejects if it takes too long. */
  async stop(): Promise<void> {
    const node = this.#node
    if (node === null) return
    this.#world.trace.event('stop', this.id, this.#incarnation)
    const incarnation = this.#incarnation
    this.stops++
    const stopped = node.stop()
    await new Promise<void>((resolve, reject) => {
      this.#world.clock.schedule(STOP_TIMEOUT_MS, () =>
        reject(new Error(`node ${this.id} did not stop within ${STOP_TIMEOUT_MS} ms`)),
      )
      stopped.then(resolve, reject)
    })
    if (incarnation === this.#incarnation) this.kill()
  }

  jumpWall(deltaMs: number): void {
    this.wallSkewMs += deltaMs
    if (this.#clock !== null) this.#clock.wallSkewMs = this.wallSkewMs
  }

  #die(): void {
    this.#incarnation++
    this.#clock?.kill()
    this.#clock = null
    this.#node = null
    this.#network.kill()
    this.#onKilled?.()
    this.#onKilled = null
  }

  async #launch(clock: ProcessClock): Promise<KafkaNode> {
    const random = this.#world.random.fork(`${this.host} ${this.#incarnation}`)
    const mounted = this.disk.mount()
    const incarnation = this.#incarnation
    const logger = this.#logger()
    const { watch } = this.#options
    const config = new BrokerConfig(propertiesOf(this.#options, this.#world.replicationFactor))
    return await KafkaNode.start({
      recordRules: schemaRules,
      config,
      world: {
        clock: this.#options.wrapClock?.(clock) ?? clock,
        random,
        disk: this.#options.wrapDisk?.(mounted) ?? mounted,
        network: this.#network,
        logger,
        security: { ...nodeSecurity(config, clock, logger), cryptography: simCryptography },
        summarizer: new SimSummarizer(clock, random),
        objectStore: () => this.#world.tiering!.bucket.connect(clock),
      },
      metrics: new MetricRegistry(),
      logsAtStart: 0,
      ...drawLogLimits(random.fork('log limits')),
      ...(watch === undefined ? {} : { quorumWatcher: watch(this) }),
      onFatal: (error) => {
        if (incarnation === this.#incarnation) this.fatal = error
      },
    })
  }

  /** Adds the node's log to the trace, without details that differ between versions of Node. */
  #logger(): Logger {
    const { trace, clock } = this.#world
    const { onLine } = this.#options
    const logger: Logger = {
      enabled: () => true,
      log: (level, message, fields) => {
        trace.event('log', this.id, level, message)
        onLine?.(`${clock.monotonic().toFixed(1)} ${this.host} ${level} ${message} ${formatFields(fields)}`)
      },
      child: () => logger,
    }
    return logger
  }
}

function formatFields(fields: Readonly<Record<string, unknown>> | undefined): string {
  return Object.entries(fields ?? {})
    .map(([name, value]) => `${name}=${value instanceof Error ? (value.stack ?? value.message) : String(value)}`)
    .join(' ')
}

/** Disables all expiry, because the wall clock jumps by days and would otherwise delete data unpredictably. */
function propertiesOf({ id, roles, config = {} }: NodeProcessOptions, replicationFactor: number): Map<string, string> {
  const listeners = [
    ...(roles === 'controller' ? [] : [`PLAINTEXT://${hostOf(id)}:${BROKER_PORT}`]),
    ...(roles !== 'controller' && 'sasl.enabled.mechanisms' in config
      ? [`SASL_PLAINTEXT://${hostOf(id)}:${SASL_PORT}`]
      : []),
    ...(roles === 'broker' ? [] : [`CONTROLLER://${hostOf(id)}:${CONTROLLER_PORT}`]),
  ]
  return devProperties({
    logDir: LOG_DIR,
    kafkaPort: BROKER_PORT,
    replicationFactor,
    config: {
      'process.roles': roles,
      'node.id': String(id),
      listeners: listeners.join(','),
      'ottla.allow.remote.plaintext': 'true',
      'auto.create.topics.enable': 'false',
      'log.retention.ms': '-1',
      'offsets.retention.minutes': '2000000000',
      'offsets.retention.check.interval.ms': '9223372036854775807',
      'group.min.session.timeout.ms': '100',
      'group.consumer.min.session.timeout.ms': '100',
      'group.consumer.session.timeout.ms': String(CONSUMER_SESSION_MS),
      'group.share.min.heartbeat.interval.ms': '100',
      'group.share.heartbeat.interval.ms': '1000',
      'group.share.min.session.timeout.ms': '1000',
      'group.share.session.timeout.ms': '3000',
      'group.share.min.record.lock.duration.ms': '1000',
      'group.share.record.lock.duration.ms': '2000',
      'producer.id.expiration.ms': '2147483647',
      'transactional.id.expiration.ms': '2147483647',
      'log.cleaner.backoff.ms': '200',
      'log.message.timestamp.before.max.ms': '9223372036854775807',
      'log.message.timestamp.after.max.ms': '9223372036854775807',
      ...config,
    },
  })
}

/** A run writes too little to reach the default limits, so most starts get smaller ones. */
function drawLogLimits(random: SimRandom): Pick<KafkaNodeOptions, 'tailBytes' | 'walLimits'> {
  if (random.chance(0.25)) return {}
  return {
    tailBytes: random.pick([20_000, 1_000_000]),
    walLimits: {
      directWriteBytes: random.pick([200, 2000, 50_000]),
      commitBytes: random.pick([500, 1_000_000]),
      writeBackBytes: random.pick([500, 100_000]),
      deferredBytes: random.pick([5000, 1_000_000]),
      fileBytes: random.pick([2000, 20_000, 1_000_000]),
      rolledFiles: random.pick([2, 8]),
      checkpointIntervalMs: random.pick([2000, 30_000]),
    },
  }
}
