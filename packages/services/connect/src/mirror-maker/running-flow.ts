/** Runs the worker of one flow whenever its target responds. */

import { hostname } from 'node:os'
import { isDeepStrictEqual } from 'node:util'
import { backoffMs, hidePasswords, type Logger, settledWithin, silentLogger, sleep } from '@ottla/base'
import { Kafka, type KafkaOptions } from '@ottla/client'
import { type ServiceContext, serviceContext } from '@ottla/service-kit'
import { disconnect } from '../connectors/mirror/clusters.ts'
import { Plugins } from '../worker/plugins.ts'
import { Worker } from '../worker/worker.ts'
import { CONNECTORS, type Flow, localProps, propsOf, withoutSecrets } from './flows.ts'

const PROBE_INTERVAL_MS = 5000
/** After this timeout the target counts as unreachable, and the worker stops so as not to flood the log. */
const PROBE_TIMEOUT_MS = 30_000
const BACKOFF_RANGE_MS = [500, 10_000] as const
const STOP_TIMEOUT_MS = 10_000

export class RunningFlow {
  readonly flow: Flow
  /** Why the flow does not run. null if it runs, or has just started. */
  problem: string | null = null
  /** Resolves once `signal` has aborted and the flow has stopped. */
  readonly done: Promise<void>
  readonly #target: KafkaOptions
  readonly #logger: Logger
  readonly #signal: AbortSignal
  #retries = 0

  constructor(flow: Flow, target: KafkaOptions, logger: Logger, signal: AbortSignal) {
    this.flow = flow
    this.#target = target
    this.#logger = logger
    this.#signal = signal
    this.done = this.#supervise()
  }

  async #supervise(): Promise<void> {
    const loggedErrors = new Set<string>()
    // A separate, silent client: failures are logged once here, and probes do not queue behind records.
    await using prober = new Kafka({ ...this.#target, logger: silentLogger, tracing: false })
    while (!this.#signal.aborted) {
      const kafka = new Kafka({ ...this.#target, logger: this.#logger, tracing: false })
      const context = serviceContext(kafka)
      try {
        await this.#run(context, prober)
      } catch (error) {
        if (this.#signal.aborted) return
        if (this.problem === null) loggedErrors.clear()
        this.problem = hidePasswords((error as Error).message)
        // Log each kind of error once per outage, which may last for days.
        const kind = (error as { code?: string }).code ?? this.problem
        if (!loggedErrors.has(kind)) {
          this.#logger.log('warn', 'a replication flow is waiting for its target cluster', {
            flow: this.flow.name,
            reason: this.problem,
          })
        }
        loggedErrors.add(kind)
      } finally {
        await disconnect(kafka)
      }
      await sleep(context.clock, backoffMs(this.#retries++, ...BACKOFF_RANGE_MS), this.#signal)
    }
  }

  async #run(context: ServiceContext, prober: Kafka): Promise<void> {
    const { flow } = this
    const signal = this.#signal
    const { kafka, clock } = context
    const probe = (): Promise<unknown> => prober.admin().cluster.describe({ totalTimeoutMs: PROBE_TIMEOUT_MS, signal })
    await probe()
    const giveUp = (): void => kafka.engine.close()
    signal.addEventListener('abort', giveUp)
    const worker = await Worker.start({
      ...context,
      props: flow.worker,
      plugins: new Plugins(),
      address: `${hostname()}:${process.pid % 65_536}`,
      restartsTasks: true,
      trustsLogins: true,
      resolve: async (stored) => localProps(flow, stored),
    }).finally(() => signal.removeEventListener('abort', giveUp))
    try {
      await this.#configure(worker)
      ;[this.problem, this.#retries] = [null, 0]
      this.#logger.log(
        'info',
        flow.isEnabled ? 'a replication flow is running' : 'a replication flow is emitting only heartbeats',
        { flow: flow.name },
      )
      while (!signal.aborted) {
        await probe()
        await sleep(clock, PROBE_INTERVAL_MS, signal)
      }
    } finally {
      await settledWithin(
        clock,
        STOP_TIMEOUT_MS,
        worker.close().catch(() => {}),
      )
    }
  }

  async #configure({ configs }: Worker): Promise<void> {
    for (const connector of CONNECTORS) {
      const config = withoutSecrets(propsOf(this.flow, connector))
      const name = config['name']!
      if (!isDeepStrictEqual({ ...configs.get(name)?.config }, config)) {
        await configs.write({ type: 'connector', connector: name, config })
      }
    }
  }
}
