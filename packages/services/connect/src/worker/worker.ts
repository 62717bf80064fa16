/** Runs the connectors and tasks that belong to this process. */

import { isDeepStrictEqual } from 'node:util'
import { backoffMs, hidePasswords, Pump, settledWithin, sleep } from '@ottla/base'
import { fetchTopicRights } from '@ottla/platform'
import type { ServiceContext } from '@ottla/service-kit'
import { type Props, readConfig } from '../config/read.ts'
import { redactingLogger, resolveConnectorProps } from '../config/references.ts'
import type { WorkUnit } from '../group/messages.ts'
import { WorkerGroup } from '../group/worker-group.ts'
import { Allowlist } from './allowlist.ts'
import { checkConnectorConfig, checkWorkerConfig } from './check-config.ts'
import { planOf } from './cluster-source.ts'
import { ConfigStore, type Request, type StoredConnector } from './config-store.ts'
import { JobRunner } from './job-runner.ts'
import { Loggers } from './loggers.ts'
import { OffsetStore } from './offset-store.ts'
import type { Plugins } from './plugins.ts'
import { type PlanJob, runPlan } from './run-plan.ts'
import { workerConfig } from './settings.ts'
import { runSink } from './sink-task.ts'
import { runSource } from './source-task.ts'
import { type RunState, type Status, StatusStore, type TaskNumber } from './status-store.ts'
import { storeTasks } from './store-tasks.ts'
import { TableDescriptors } from './table-descriptors.ts'
import type { Task, TaskHost } from './task.ts'
import { generateTaskConfigs } from './task-configs.ts'

export interface WorkerOptions extends ServiceContext {
  readonly props: Props
  readonly plugins: Plugins
  /** The `host:port` of the REST API, which is also the worker id in statuses. */
  readonly address: string
  /** True if the REST API has TLS. Default: false. */
  readonly hasTls?: boolean
  /** False: the worker stays out of its group, so users can repair a connector that would crash it. Default: true. */
  readonly runsConnectors?: boolean
  /** Whether failed tasks restart after a backoff. Default: false, as in Apache Kafka. */
  readonly restartsTasks?: boolean
  /** Allows connectors any Kafka login. Only safe if `resolve` takes all connection settings from a local file. */
  readonly trustsLogins?: boolean
  /**
   * Whether users must authenticate. If so, the worker authenticates peers and restricts connectors. Default: false.
   */
  readonly hasAuthentication?: boolean
  /**
   * Resolves references such as `${env:PASSWORD}`. It may throw a ConfigError. Default: the config
   * providers that `props` declares.
   */
  readonly resolve?: (props: Props) => Promise<Props>
}

/** The host of one connector or task. Its logger redacts the resolved values of references. */
interface ConnectorHost extends TaskHost {
  readonly hasReferences: boolean
}

const RESTART_BACKOFF_RANGE_MS = [1000, 60_000] as const
const RIGHTS_TIMEOUT_MS = 2000
const HIDDEN_TRACE = "See the worker's log for the reason, which could reveal a value from a config provider."

/** The name of a connector, or of one of its tasks. */
export function unitName(connector: string, task: TaskNumber): string {
  return task === null ? connector : `${connector}-${task}`
}

export class Worker {
  readonly address: string
  readonly plugins: Plugins
  /** The result contains secrets, and must never be stored or shown. */
  readonly resolve: (props: Props) => Promise<Props>
  /** All connector code runs within this allowlist. */
  readonly allowlist: Allowlist
  readonly host: TaskHost
  readonly configs: ConfigStore
  readonly loggers: Loggers
  readonly #tasks: JobRunner
  readonly #plans: JobRunner
  readonly #restartsTasks: boolean
  readonly #runsConnectors: boolean
  /** The config version for which each connector's task configs were generated. */
  readonly #configuredVersions = new Map<string, string>()
  readonly #pump: Pump
  readonly #group: WorkerGroup
  /** The connectors and tasks assigned to this worker. */
  #ownedUnits: ReadonlySet<string> = new Set()
  /** All connectors and tasks as of the last rebalance. */
  #lastUnits = ''
  /** The statuses of this worker's connectors and tasks that it has yet to store. */
  readonly #unstored = new Map<string, Status>()
  #statusFailure: string | null = null
  readonly #closing = new AbortController()

  private constructor(options: WorkerOptions, host: TaskHost, configs: ConfigStore, allowlist: Allowlist) {
    this.allowlist = allowlist
    this.address = options.address
    this.plugins = options.plugins
    this.resolve = options.resolve ?? ((props) => resolveConnectorProps(options.props, props))
    this.host = host
    this.loggers = new Loggers(host.logger, host.clock)
    this.#runsConnectors = options.runsConnectors ?? true
    this.#tasks = new JobRunner(host.clock, host.worker['task.shutdown.graceful.timeout.ms'])
    this.#plans = new JobRunner(host.clock, host.worker['task.shutdown.graceful.timeout.ms'])
    this.#restartsTasks = options.restartsTasks ?? false
    this.#pump = new Pump(() => this.#reconcile())
    this.configs = configs
    this.#group = new WorkerGroup({
      kafka: host.kafka,
      clock: host.clock,
      logger: options.logger,
      groupId: host.worker['group.id'],
      times: {
        sessionTimeoutMs: host.worker['session.timeout.ms'],
        heartbeatIntervalMs: host.worker['heartbeat.interval.ms'],
        rebalanceTimeoutMs: host.worker['rebalance.timeout.ms'],
      },
      peerAuthenticator: options.hasAuthentication === true ? configs.peerAuthenticator : null,
      url: `${options.hasTls === true ? 'https' : 'http'}://${options.address}/`,
      allUnits: async () => {
        await configs.catchUp()
        return this.#units()
      },
      configOffset: () => configs.offset,
      run: async (parts) => {
        this.#ownedUnits = new Set(parts.map(({ connector, task }) => unitName(connector, task)))
        this.#pump.pump()
        await this.#pump.whenIdle()
      },
      failed: (error) =>
        host.logger.log('error', 'this worker is not a member of its group, and is trying to join', {
          error: error.message,
        }),
    })
  }

  /** Resolves once the configs are loaded; connectors start afterwards. Throws a ConfigError. */
  static async start(options: WorkerOptions): Promise<Worker> {
    const { kafka, props } = options
    const config = readConfig(workerConfig, props)
    const logger = options.logger.child('connect')
    const cluster = { kafka, worker: config, workerProps: props }
    for (const warning of checkWorkerConfig(cluster)) {
      logger.log('warn', 'a worker setting has no effect', { warning })
    }
    const allowlist = new Allowlist(
      config,
      options.hasAuthentication ?? false,
      kafka.engine.world.network,
      options.trustsLogins,
    )
    let worker: Worker | null = null
    const [configs, offsets, statuses] = await Promise.all([
      ConfigStore.open(cluster, (request) => worker?.changed(request)),
      OffsetStore.open(cluster),
      StatusStore.open(cluster),
    ])
    const tables = new TableDescriptors(kafka, options.clock, logger)
    const host = { ...cluster, offsets, statuses, tables, logger, clock: options.clock }
    worker = new Worker(options, host, configs, allowlist)
    worker.#lastUnits = JSON.stringify(worker.#units())
    if (worker.#runsConnectors) worker.#group.start()
    return worker
  }

  changed(request: Request | null): void {
    if (request === null) {
      this.#pump.pump()
      const known = JSON.stringify(this.#units())
      if (known !== this.#lastUnits) this.#group.changed()
      this.#lastUnits = known
    } else if (request.type === 'log-level') {
      this.loggers.set(request.logger, request.level)
    } else if (request.type === 'restart-task') {
      void this.restart(request.connector, request.task)
    } else {
      void this.restart(request.connector, request.includeTasks ? 'all' : null, request.onlyFailed)
    }
  }

  /** null if the worker can run connectors, follow their configs and report their states. Otherwise the reason. */
  notReady(): string | null {
    return this.#whyIdle() ?? this.configs.problem ?? this.host.statuses.problem ?? this.#statusFailure
  }

  /** Also asks for a permission that workers usually share, because one that cannot store a status cannot say so. */
  async problem(): Promise<string | null> {
    const { kafka, clock, worker } = this.host
    const topic = worker['status.storage.topic']
    let problem = this.notReady()
    const check = async (): Promise<void> => {
      if ((await fetchTopicRights(kafka, topic)).mayWrite) return
      problem = `this worker may not write to topic ${topic}, so the statuses may be out of date`
    }
    if (problem === null) await settledWithin(clock, RIGHTS_TIMEOUT_MS, check())
    return problem
  }

  #whyIdle(): string | null {
    const problem = this.#runsConnectors ? this.#group.problem : 'it was started with --no-connectors'
    return problem === null ? null : `this worker is not running any connectors, because ${problem}`
  }

  /** Whether the connector or task is assigned to this worker. */
  owns(connector: string, task: TaskNumber): boolean {
    return this.#ownedUnits.has(unitName(connector, task))
  }

  /** The stored status, unless this worker knows better about its own connector or task. */
  statusOf(connector: string, task: TaskNumber): Status {
    const unstored = this.owns(connector, task) ? this.#unstored.get(unitName(connector, task)) : undefined
    const status = unstored ?? this.host.statuses.get(connector, task) ?? { state: 'UNASSIGNED', worker: this.address }
    const trace = status.state === 'RUNNING' && status.worker === this.address ? this.#whyIdle() : null
    return trace === null || this.owns(connector, task) ? status : { ...status, state: 'UNASSIGNED', trace }
  }

  /** Restarts the connector (null), one task, or `all`, if they run on this worker. */
  async restart(connector: string, part: TaskNumber | 'all', onlyFailed: boolean = false): Promise<void> {
    const shouldRestart = (task: TaskNumber): boolean =>
      !onlyFailed || this.statusOf(connector, task).state === 'FAILED'
    if ((part === null || part === 'all') && shouldRestart(null)) this.#configuredVersions.delete(connector)
    const tasks = this.configs.get(connector)?.tasks ?? []
    const chosen = [...tasks.keys()].filter((task) => (part === 'all' || part === task) && shouldRestart(task))
    await this.#tasks.stop(chosen.map((task) => unitName(connector, task)))
    this.#pump.pump()
  }

  /** Removes what a deleted connector has declared. Its offsets remain, so a new one of the same name resumes. */
  async forget(connector: string, hasTables: boolean): Promise<void> {
    const { statuses, tables } = this.host
    await this.#pump.whenIdle()
    await Promise.all(statuses.parts(connector).map((task) => statuses.set(connector, task, null)))
    await statuses.resetTopics(connector)
    if (!hasTables) return
    for (const topic of (await tables.of(connector)).keys()) await tables.publish(topic, null)
  }

  async close(): Promise<void> {
    await this.#group.leave()
    this.#closing.abort()
    await this.#pump.whenIdle()
    await this.#plans.stop(this.#plans.names)
    await Promise.all([this.configs.close(), this.host.offsets.close(), this.host.statuses.close()])
  }

  /** Reconciles the running connectors and tasks with the configs. */
  async #reconcile(): Promise<boolean> {
    if (this.#closing.signal.aborted) return false
    try {
      for (const connector of this.configs.connectors) {
        if (this.owns(connector.name, null)) await this.#configureTasks(connector)
      }
      for (const name of this.#configuredVersions.keys()) {
        if (this.configs.get(name) === undefined || !this.owns(name, null)) this.#configuredVersions.delete(name)
      }
      await this.#plans.stop(this.#plans.names.filter((name) => !this.#configuredVersions.has(name)))
      await this.#startTasks()
    } catch (error) {
      this.host.logger.log('error', 'failed to start or stop connectors on this worker', { error: String(error) })
    }
    return false
  }

  /** Computes the tasks of a connector, and stores their configurations if they have changed. */
  async #configureTasks({ name, config, version, targetState }: StoredConnector): Promise<void> {
    const desired = `${version} ${targetState}`
    if (this.#configuredVersions.get(name) === desired) return
    this.#configuredVersions.set(name, desired)
    await this.#plans.stop([name])
    let resolved = config
    let host = this.#hostFor(config, resolved)
    try {
      const connector = this.plugins.connector(config['connector.class']!)
      if (targetState !== 'STOPPED') {
        resolved = await this.resolve(config)
        host = this.#hostFor(config, resolved)
        for (const warning of checkConnectorConfig(this.host, connector, resolved)) {
          host.logger.log('warn', 'a connector setting has no effect', { connector: name, warning })
        }
      }
      const taskConfigs =
        targetState === 'STOPPED'
          ? []
          : await this.allowlist.run(() => generateTaskConfigs(connector, config, resolved))
      await this.#reportStatus(name, null, targetState === 'STARTED' ? 'RUNNING' : targetState)
      const about = { name, connector, resolved }
      if (planOf(connector) === undefined || targetState === 'STOPPED') {
        await storeTasks(this.host, this.configs, { ...about, tasks: taskConfigs })
      } else if (targetState === 'STARTED') {
        this.#plans.start(name, desired, (signal) => this.#runPlan({ ...about, props: config, signal }))
      }
    } catch (error) {
      await this.#fail(name, null, error, host)
    }
  }

  #hostFor(written: Props, resolved: Props): ConnectorHost {
    const hasReferences = !isDeepStrictEqual(resolved, written)
    const logger = hasReferences ? redactingLogger(this.host.logger, written, resolved) : this.host.logger
    return { ...this.host, logger, hasReferences }
  }

  async #runPlan(planned: Omit<PlanJob, 'reportRetry'>): Promise<void> {
    const { name, signal } = planned
    const host = this.#hostFor(planned.props, planned.resolved)
    const { reportRetry } = this.#reporters(name, null, signal, host)
    try {
      await this.allowlist.run((refused) =>
        runPlan(host, this.configs, { ...planned, reportRetry, signal: AbortSignal.any([signal, refused]) }),
      )
    } catch (error) {
      if (!signal.aborted) await this.#fail(name, null, error, host)
    }
  }

  async #startTasks(): Promise<void> {
    const desired = new Map<string, { connector: StoredConnector; task: number }>()
    for (const connector of this.configs.connectors) {
      for (const task of connector.tasks.keys()) {
        if (!this.owns(connector.name, task)) continue
        if (connector.targetState === 'STARTED') desired.set(unitName(connector.name, task), { connector, task })
        else if (connector.targetState === 'PAUSED') await this.#pause(connector.name, task)
      }
    }
    const isUpToDate = (name: string): boolean =>
      this.#tasks.version(name) === String(desired.get(name)?.connector.tasksVersion)
    await this.#tasks.stop(this.#tasks.names.filter((name) => !isUpToDate(name)))
    for (const [name, { connector, task }] of desired) {
      if (this.#tasks.version(name) !== undefined) continue
      this.#tasks.start(name, String(connector.tasksVersion), (signal) => this.#supervise(connector, task, signal))
    }
  }

  #units(): WorkUnit[] {
    return this.configs.connectors.flatMap(({ name, tasks }) => [
      { connector: name, task: null },
      ...Array.from(tasks.keys(), (task) => ({ connector: name, task })),
    ])
  }

  async #pause(connector: string, task: number): Promise<void> {
    if (this.host.statuses.get(connector, task)?.state === 'PAUSED') return
    await this.#tasks.stop([unitName(connector, task)])
    await this.#reportStatus(connector, task, 'PAUSED')
  }

  async #supervise(connector: StoredConnector, task: number, signal: AbortSignal): Promise<void> {
    const { clock } = this.host
    for (let retries = 0; !signal.aborted; retries++) {
      const startMs = clock.monotonic()
      await this.#runTask(connector, task, signal)
      if (!this.#restartsTasks) return
      if (clock.monotonic() - startMs > RESTART_BACKOFF_RANGE_MS[1]) retries = 0
      await sleep(clock, backoffMs(retries, ...RESTART_BACKOFF_RANGE_MS), signal)
    }
  }

  #reporters(
    name: string,
    task: TaskNumber,
    signal: AbortSignal,
    host: ConnectorHost,
  ): Pick<Task, 'reportRetry' | 'reportFailure'> {
    const reasons: Record<'retry' | 'failure', string | null> = { retry: null, failure: null }
    const shown = (reason: string): string => (host.hasReferences ? HIDDEN_TRACE : reason)
    const reporter =
      (kind: keyof typeof reasons, level: 'warn' | 'error', message: string) => (reason: string | null) => {
        if (reason === reasons[kind] || signal.aborted) return
        reasons[kind] = reason
        if (reason !== null) host.logger.log(level, message, { connector: name, reason: hidePasswords(reason) })
        const { retry, failure } = reasons
        if (failure !== null) void this.#reportStatus(name, task, 'FAILED', shown(failure))
        else void this.#reportStatus(name, task, 'RUNNING', retry === null ? null : `retries: ${shown(retry)}`)
      }
    return {
      reportRetry: reporter('retry', 'warn', 'a connector is retrying after a failure'),
      reportFailure: reporter('failure', 'error', 'a part of a connector has stopped'),
    }
  }

  async #runTask(
    { name, config, tasks, tasksVersion }: StoredConnector,
    task: number,
    signal: AbortSignal,
  ): Promise<void> {
    // A Java connector does not necessarily copy framework settings into its task configs.
    const given = { ...config, ...tasks[task] }
    let host = this.#hostFor(given, given)
    const isCurrent = async (): Promise<boolean> => {
      await this.configs.catchUp()
      return this.configs.get(name)?.tasksVersion === tasksVersion
    }
    try {
      await this.#reportStatus(name, task, 'RUNNING')
      const props = await this.resolve(given)
      host = this.#hostFor(given, props)
      const connector = this.plugins.connector(props['connector.class']!)
      // An Apache Kafka worker may have accepted these settings, and stored the tasks.
      checkConnectorConfig(this.host, connector, props)
      await this.allowlist.run((refused) => {
        const spec = {
          connector: name,
          task,
          props,
          writtenProps: { ...config, name },
          signal: AbortSignal.any([signal, refused]),
          isCurrent,
          ...this.#reporters(name, task, signal, host),
        }
        return connector.type === 'sink' ? runSink(host, connector, spec) : runSource(host, connector, spec)
      })
    } catch (error) {
      if (!signal.aborted) await this.#fail(name, task, error, host)
    }
  }

  /** An error may contain a resolved secret in any form, so the status omits the trace if the config has references. */
  async #fail(connector: string, task: TaskNumber, why: unknown, host: ConnectorHost): Promise<void> {
    const { message, stack = message } = why instanceof Error ? why : { message: String(why) }
    host.logger.log('error', 'a connector failed', {
      connector: unitName(connector, task),
      error: hidePasswords(message),
    })
    await this.#reportStatus(connector, task, 'FAILED', host.hasReferences ? HIDDEN_TRACE : stack)
  }

  async #reportStatus(connector: string, task: TaskNumber, state: RunState, why: string | null = null): Promise<void> {
    const trace = why === null ? {} : { trace: hidePasswords(why) }
    const status = { state, worker: this.address, ...this.#versionOf(connector), ...trace }
    this.#unstored.set(unitName(connector, task), status)
    await this.#storeStatus(connector, task, status, 0)
  }

  /** Resolves after one attempt, and retries in the background until the status is stored or outdated. */
  async #storeStatus(connector: string, task: TaskNumber, status: Status, retries: number): Promise<void> {
    const { clock, logger, statuses } = this.host
    const { signal } = this.#closing
    const name = unitName(connector, task)
    const isLatest = (): boolean => this.#unstored.get(name) === status
    try {
      const isOutdated = signal.aborted || !this.owns(connector, task) || this.configs.get(connector) === undefined
      if (retries === 0 || !isOutdated) await statuses.set(connector, task, status)
      if (isLatest()) this.#unstored.delete(name)
      if (this.#unstored.size === 0) this.#statusFailure = null
    } catch (error) {
      this.#statusFailure = `this worker cannot store the status of its connectors: ${(error as Error).message}`
      logger.log('warn', 'failed to store a connector status', { connector, error: String(error) })
      void sleep(clock, backoffMs(retries, ...RESTART_BACKOFF_RANGE_MS), signal).then(async () => {
        if (isLatest()) await this.#storeStatus(connector, task, status, retries + 1)
      })
    }
  }

  #versionOf(connector: string): { version?: string } {
    const name = this.configs.get(connector)?.config['connector.class']
    const found = name === undefined ? null : this.plugins.find(name)
    return found === null ? {} : { version: found.version }
  }
}
