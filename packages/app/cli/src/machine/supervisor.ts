/** `ottla start --brokers N`: runs each broker of a machine in a child process. See docs/design/cluster.md. */
import { totalmem } from 'node:os'
import { type Logger, MetricRegistry, runToEnd, settledWithin } from '@ottla/base'
import { type Remote, SupervisedProcess } from '@ottla/host'
import { CliError, ignoreOutputErrors, ShutdownSignal } from '@ottla/host/process'
import { configuredHeapBytes } from '@ottla/io-node'
import type { BrokerConfig } from '@ottla/metadata'
import { SHARED_REPLICAS_ADVICE, SHARED_REPLICAS_KEY } from '@ottla/protocol'
import { joinFamilies, lineLogger, NodeClock, NodeDisk, readFlag, renderFamilies } from '@ottla/server'
import { formatBrokerDirs } from './directories.ts'
import type { BrokerFunctions, StartedBroker, SupervisorFunctions } from './messages.ts'

const MIB = 1024 * 1024
const MIN_HEAP_MIB = 128
/** A broker that hangs must not block the probes, or the metrics of the others. */
const RESPONSE_TIMEOUT_MS = 4000

interface Broker {
  readonly config: BrokerConfig
  readonly process: SupervisedProcess<BrokerFunctions, StartedBroker>
}

export class MachineSupervisor {
  readonly #clock = new NodeClock()
  readonly #logger: Logger = lineLogger(this.#clock, 'info', (line) => process.stderr.write(line))
  readonly #brokers: readonly Broker[]
  readonly #othersStopped = Promise.withResolvers<void>()

  constructor(configs: readonly BrokerConfig[], configPath: string) {
    const heapMib = heapMibOf(configs.length)
    const functions: SupervisorFunctions = {
      notHealthy: () => this.#firstProblem('notHealthy'),
      notReady: () => this.#firstProblem('notReady'),
      scrape: () => this.#scrape(),
      othersStopped: () => this.#othersStopped.promise,
    }
    this.#brokers = configs.map((config, index) => {
      const isFirst = index === 0
      let starts = 0
      const child = new SupervisedProcess<BrokerFunctions, StartedBroker>({
        description: `broker ${config.nodeId}`,
        clock: this.#clock,
        logger: this.#logger,
        code: process.argv[1]!,
        args: ['supervised-broker', String(config.nodeId)],
        execArgv: [...process.execArgv, `--max-old-space-size=${heapMib}`],
        functions,
        // At a restart, an empty directory can only be a disk that has gone.
        open: (remote) =>
          remote.open({ properties: config.properties, configPath, isFirst, formatIfEmpty: isFirst && starts++ === 0 }),
      })
      return { config, process: child }
    })
  }

  /** Resolves to the exit code when all brokers have stopped. If one cannot start, it stops the rest, and throws. */
  async run(onReady?: () => void): Promise<number> {
    ignoreOutputErrors()
    using shutdown = new ShutdownSignal()
    const serving = this.#start().then((started) => {
      process.stdout.write(started.map(({ readyLine }) => readyLine).join(''))
      onReady?.()
      return shutdown.requested
    })
    const why = await Promise.race([serving, shutdown.requested]).catch(async (error: unknown) => {
      await this.#stop('another broker of this machine failed to start')
      throw error
    })
    return await this.#stop(why)
  }

  /** The first broker goes ahead, because it verifies the disks, and may be the only controller. */
  async #start(): Promise<StartedBroker[]> {
    const [first, ...others] = this.#brokers as [Broker, ...Broker[]]
    const started = await first.process.open()
    if (!started.hasRegisteredMachine && !readFlag(first.config, SHARED_REPLICAS_KEY)) {
      throw new CliError(
        `the active controller cannot keep replicas on different machines, because it runs Apache Kafka or an earlier release of Ottla: upgrade all controllers first. ${SHARED_REPLICAS_ADVICE}`,
      )
    }
    const disk = new NodeDisk()
    for (const { config } of others) await formatBrokerDirs(disk, first.config, config.nodeId, started.clusterId)
    return [started, ...(await Promise.all(others.map((broker) => broker.process.open())))]
  }

  /** All brokers ask to stop at once, because a safe shutdown of the whole cluster waits for every request. */
  async #stop(why: string): Promise<number> {
    let exitCode = 0
    const [first, ...others] = this.#brokers.map(({ process: child }) => {
      // A broker that is still starting exits without a response.
      const codeWithoutResponse = child.downReason === null ? 1 : 0
      return child.close(async (remote) => {
        const code = await remote.close(why).catch(() => codeWithoutResponse)
        exitCode ||= code
      })
    })
    await Promise.all(others)
    this.#othersStopped.resolve()
    await first
    return exitCode
  }

  /** A broker that is down is not ready, but it is no reason to restart the whole machine. */
  async #firstProblem(probe: 'notHealthy' | 'notReady'): Promise<string | null> {
    const problems = this.#brokers.map(async (broker) => {
      const { remote, downReason } = broker.process
      const isDown = remote === null || downReason !== null
      if (isDown && probe === 'notHealthy') return null
      const problem = isDown ? (downReason ?? 'starting') : await this.#ask(broker, (child) => child[probe]())
      return problem === null ? null : `broker ${broker.config.nodeId}: ${problem ?? 'not responding'}`
    })
    return (await Promise.all(problems)).find((problem) => problem !== null) ?? null
  }

  async #scrape(): Promise<Buffer[]> {
    const scraped = await Promise.all(this.#brokers.map((broker) => this.#ask(broker, (child) => child.metrics())))
    const own = new MetricRegistry()
    for (const [index, { config, process: child }] of this.#brokers.entries()) {
      const isUp = scraped[index] !== undefined && child.downReason === null
      const tags = { broker_id: String(config.nodeId) }
      own.gauge({ group: 'ottla', type: 'machine', name: 'broker_up', tags }, () => Number(isUp))
    }
    return joinFamilies([runToEnd(renderFamilies(own)), ...scraped.filter((families) => families !== undefined)])
  }

  /** Resolves to undefined if the broker does not respond. */
  async #ask<T>(
    { process: { remote } }: Broker,
    call: (child: Remote<BrokerFunctions>) => Promise<T>,
  ): Promise<T | undefined> {
    let response: T | undefined
    if (remote === null) return undefined
    await settledWithin(
      this.#clock,
      RESPONSE_TIMEOUT_MS,
      call(remote).then((result) => (response = result)),
    )
    return response
  }
}

/** The brokers share this process's heap limit, or else half of the memory. The rest is for buffers and page cache. */
function heapMibOf(brokers: number): number {
  const totalBytes = configuredHeapBytes() ?? Math.min(totalmem(), process.constrainedMemory() || Infinity) / 2
  const heapMib = Math.floor(totalBytes / brokers / MIB)
  if (heapMib >= MIN_HEAP_MIB) return heapMib
  throw new CliError(
    `${brokers} brokers would have a heap of only ${heapMib} MiB each, and need ${MIN_HEAP_MIB}: run fewer brokers, or add memory`,
  )
}
