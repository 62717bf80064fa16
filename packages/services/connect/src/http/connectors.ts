/** The connector operations of the REST API, with Apache Kafka's names and messages. */

import type { MetricRegistry } from '@ottla/base'
import { HIDDEN } from '@ottla/base'
import { anyObject, HttpError, validateInput } from '@ottla/http'
import type { Props } from '../config/read.ts'
import type { Diagnosis } from '../connector.ts'
import { settingsOf } from '../data/values.ts'
import { ConfigError } from '../errors.ts'
import type { ConfigRecord, TargetState } from '../worker/config-records.ts'
import type { StoredConnector } from '../worker/config-store.ts'
import { isTableMode } from '../worker/connector-config.ts'
import { findRivalSink, isTableCopy, targetOf } from '../worker/copy-target.ts'
import type { RunState, TaskNumber } from '../worker/status-store.ts'
import { sinkGroupId } from '../worker/task-clients.ts'
import type { Worker } from '../worker/worker.ts'
import { Diagnostics } from './diagnostics.ts'
import { type ConnectorOffset, OffsetsBody, SinkPartition, TaskConfigs } from './requests.ts'
import { type ResyncOptions, resyncStatus, storeResyncRequest } from './resync.ts'
import { withoutSecrets, withStoredSecrets } from './secrets.ts'
import { type Validation, validateConnector } from './validate.ts'

interface ConnectorInfo {
  readonly name: string
  readonly config: Props
  readonly tasks: readonly { readonly connector: string; readonly task: number }[]
  readonly type: 'source' | 'sink' | 'unknown'
}

export class Connectors {
  readonly #worker: Worker
  readonly #diagnostics: Diagnostics

  constructor(worker: Worker) {
    this.#worker = worker
    this.#diagnostics = new Diagnostics(worker)
  }

  diagnostics(name: string): Promise<Diagnosis> {
    return this.#diagnostics.of(this.#get(name).config)
  }

  metrics(): Promise<MetricRegistry> {
    return this.#diagnostics.metrics()
  }

  get names(): string[] {
    return this.#worker.configs.connectors.map(({ name }) => name)
  }

  info(name: string): ConnectorInfo {
    const { config, tasks } = this.#get(name)
    return {
      name,
      config: withoutSecrets(this.#worker.plugins, config),
      tasks: [...tasks.keys()].map((task) => ({ connector: name, task })),
      type: this.#typeOf(config),
    }
  }

  taskConfigs(name: string): object[] {
    const { plugins } = this.#worker
    return this.#get(name).tasks.map((config, task) => ({
      id: { connector: name, task },
      config: withoutSecrets(plugins, config),
    }))
  }

  async validate(props: Props): Promise<Validation> {
    return await validateConnector(this.#worker, this.#withSecrets(props))
  }

  /** With `restart`, the affected connector and tasks are reported as RESTARTING. */
  status(name: string, restart?: { readonly includeTasks: boolean; readonly onlyFailed: boolean }): object {
    const { config, tasks } = this.#get(name)
    const stateOf = (task: TaskNumber): object => {
      const now = this.#state(name, task)
      const isChosen = restart !== undefined && (task === null || restart.includeTasks)
      return isChosen && (!restart.onlyFailed || now.state === 'FAILED') ? { ...now, state: 'RESTARTING' } : now
    }
    return {
      name,
      connector: stateOf(null),
      tasks: [...tasks.keys()].map((task) => ({ id: task, ...stateOf(task) })),
      type: this.#typeOf(config),
    }
  }

  taskStatus(name: string, task: number): object {
    if (this.#get(name).tasks[task] === undefined) throw new HttpError(404, `No status found for task ${name}-${task}`)
    return { id: task, ...this.#state(name, task) }
  }

  /** Returns true if the connector is new. */
  async put(name: string, given: Props, state: TargetState | null, mayExist: boolean): Promise<boolean> {
    const config = this.#withSecrets(configOf(name, given))
    const previous = this.#worker.configs.get(name)?.config
    const isKnown = previous !== undefined
    if (isKnown && !mayExist) throw new HttpError(409, `Connector ${name} already exists`)
    await this.#check(config)
    if (isTableCopy(config) && (!isKnown || targetOf(previous) !== targetOf(config))) this.#checkRivals(name, config)
    // Offsets that a mirror or a deleted connector has left say nothing about the target.
    if (isTableCopy(config) && !isKnown) {
      await storeResyncRequest(this.#worker.host, config, { tables: [], keepsRows: true })
    }
    const records: ConfigRecord[] = [{ type: 'connector', connector: name, config }]
    if (state !== null) records.unshift({ type: 'target-state', connector: name, state })
    await this.#worker.configs.write(...records)
    return !isKnown
  }

  /** Merges `change` into the stored config. A null value removes a setting. */
  async patch(name: string, change: unknown): Promise<void> {
    const changed = validateInput(anyObject, change)
    await this.put(name, settingsOf({ ...this.#get(name).config, ...changed }), null, true)
  }

  /** Apache Kafka workers send the tasks of their connectors to the leader of the group. */
  async putTasks(name: string, given: unknown): Promise<void> {
    this.#get(name)
    const tasks = validateInput(TaskConfigs, given).map((config, task) => ({
      type: 'task' as const,
      connector: name,
      task,
      config: config as Props,
    }))
    await this.#worker.configs.write(...tasks, { type: 'commit', connector: name, tasks: tasks.length })
  }

  async delete(name: string): Promise<void> {
    const { config } = this.#get(name)
    await this.#worker.configs.write(
      { type: 'connector', connector: name, config: null },
      { type: 'target-state', connector: name, state: null },
    )
    await this.#worker.forget(name, isTableMode(config))
  }

  async setState(name: string, state: TargetState): Promise<void> {
    this.#get(name)
    await this.#worker.configs.write({ type: 'target-state', connector: name, state })
  }

  async restart(name: string, includeTasks: boolean, onlyFailed: boolean): Promise<void> {
    this.#get(name)
    await this.#worker.configs.write({ type: 'restart', connector: name, includeTasks, onlyFailed })
  }

  /** Also starts a connector that is stopped, paused or failed. */
  async resync(name: string, options: ResyncOptions): Promise<void> {
    const { config, targetState } = this.#get(name)
    await storeResyncRequest(this.#worker.host, { ...config, name }, options)
    await (targetState === 'STARTED' ? this.restart(name, true, false) : this.setState(name, 'STARTED'))
  }

  resyncStatus(name: string): Promise<object> {
    return resyncStatus(this.#worker.host, { ...this.#get(name).config, name })
  }

  /** The request reaches another worker through the config topic, so user credentials are never forwarded. */
  async restartTask(name: string, task: number): Promise<void> {
    if (this.#get(name).tasks[task] === undefined) throw new HttpError(404, `Unknown task: ${name}-${task}`)
    if (this.#worker.owns(name, task)) {
      await this.#worker.restart(name, task)
      return
    }
    const owner = this.#worker.host.statuses.get(name, task)?.worker
    if (owner === undefined) {
      throw new HttpError(409, `Task ${name}-${task} is not currently assigned to a worker. Try again`)
    }
    await this.#worker.configs.write({ type: 'restart-task', connector: name, task })
  }

  async offsets(name: string): Promise<ConnectorOffset[]> {
    const { host } = this.#worker
    const config = await this.#resolveOffsetSettings(name)
    if (this.#typeOf(config) === 'source') {
      const stored = await host.offsets.using(host, config, (store) => store.offsetsOf(name))
      return stored.map(({ partition, offset }) => ({ partition, offset }))
    }
    const committed = await host.kafka.admin().groups.committed(sinkGroupId(host, config))
    return committed.map(({ topic, partition, offset }) => ({
      partition: { kafka_topic: topic, kafka_partition: partition },
      offset: { kafka_offset: offset },
    }))
  }

  /** A null offset resets its partition. */
  async alterOffsets(name: string, given: unknown): Promise<void> {
    this.#checkStopped(name)
    const { offsets } = validateInput(OffsetsBody, given)
    const { host } = this.#worker
    const config = await this.#resolveOffsetSettings(name)
    if (this.#typeOf(config) === 'source') {
      await host.offsets.using(host, config, (store) => store.write(name, offsets))
      return
    }
    const { groups } = host.kafka.admin()
    const set = offsets.flatMap(({ partition, offset }) =>
      offset === null ? [] : [{ ...validateInput(SinkPartition, partition), offset: Number(offset['kafka_offset']) }],
    )
    const removed = offsets.flatMap(({ partition, offset }) =>
      offset === null ? [validateInput(SinkPartition, partition)] : [],
    )
    if (set.length > 0) await groups.commit(sinkGroupId(host, config), set)
    if (removed.length > 0) await groups.deleteOffsets(sinkGroupId(host, config), removed)
  }

  async resetOffsets(name: string): Promise<void> {
    this.#checkStopped(name)
    const offsets = await this.offsets(name)
    if (offsets.length === 0) return
    await this.alterOffsets(name, { offsets: offsets.map(({ partition }) => ({ partition, offset: null })) })
  }

  topics(name: string): object {
    this.#checkTracking()
    return { [name]: { topics: this.#worker.host.statuses.topicsOf(name) } }
  }

  async resetTopics(name: string): Promise<void> {
    this.#checkTracking()
    const { worker, statuses } = this.#worker.host
    if (!worker['topic.tracking.allow.reset']) throw new HttpError(403, 'Topic tracking reset is disabled.')
    await statuses.resetTopics(name)
  }

  #checkRivals(name: string, config: Props): void {
    const others = new Map(this.#worker.configs.connectors.map((other) => [other.name, other.config]))
    const rivalry = findRivalSink(name, config, others)
    if (rivalry !== null) throw new HttpError(400, `${rivalry}. Choose another target`)
  }

  #checkTracking(): void {
    if (!this.#worker.host.worker['topic.tracking.enable']) throw new HttpError(403, 'Topic tracking is disabled.')
  }

  /** Resolves only the settings that locate the offsets, so that a broken reference elsewhere cannot block access. */
  async #resolveOffsetSettings(name: string): Promise<Props> {
    const { config } = this.#get(name)
    const offsetSettings = Object.entries(config).filter(([key]) =>
      /^(offsets\.storage\.topic|.*\.group\.id)$/.test(key),
    )
    return { ...config, ...(await this.#worker.resolve(Object.fromEntries(offsetSettings))), name }
  }

  #get(name: string): StoredConnector {
    const found = this.#worker.configs.get(name)
    if (found === undefined) throw new HttpError(404, `Connector ${name} not found`)
    return found
  }

  #withSecrets(props: Props): Props {
    const { plugins, configs } = this.#worker
    return withStoredSecrets(plugins, props, configs.get(props['name'] ?? '')?.config)
  }

  #checkStopped(name: string): void {
    const { targetState, tasks } = this.#get(name)
    if (targetState === 'STOPPED' && tasks.length === 0) return
    throw new HttpError(
      400,
      "Connectors must be in the STOPPED state before their offsets can be modified. This can be done for the specified connector by issuing a 'PUT' request to the '/connectors/" +
        `${name}/stop' endpoint`,
    )
  }

  #state(name: string, task: TaskNumber): { state: RunState; worker_id: string; version?: string; trace?: string } {
    const { worker, ...status } = this.#worker.statusOf(name, task)
    return { ...status, worker_id: worker }
  }

  #typeOf(config: Props): ConnectorInfo['type'] {
    try {
      return this.#worker.plugins.connector(config['connector.class'] ?? '').type
    } catch {
      // Another worker of the group may have this connector.
      return 'unknown'
    }
  }

  async #check(config: Props): Promise<void> {
    const hidden = Object.keys(config).find((name) => config[name]!.includes(HIDDEN))
    if (hidden !== undefined) {
      throw new HttpError(
        400,
        `${hidden} contains the placeholder ${HIDDEN}, but does not match the connector's stored setting. Provide the actual secret`,
      )
    }
    const problems = (await validateConnector(this.#worker, config)).configs.flatMap(({ value }) => value.errors)
    if (problems.length === 0) return
    const list = problems.join('\n')
    throw new HttpError(
      400,
      `Connector configuration is invalid and contains the following ${problems.length} error(s):\n${list}\nYou can also find the above list of errors at the endpoint \`/connector-plugins/{connectorType}/config/validate\``,
    )
  }
}

function configOf(name: string, config: Props): Props {
  if (config['name'] !== undefined && config['name'] !== name) {
    throw new HttpError(
      400,
      `Connector name configuration (${config['name']}) doesn't match connector name in the URL (${name})`,
    )
  }
  return { ...config, name }
}

export function failureOf(error: unknown): { status: number; message: string } {
  if (error instanceof HttpError) return { status: error.status, message: error.message }
  return {
    status: error instanceof ConfigError ? 400 : 500,
    message: error instanceof Error ? error.message : String(error),
  }
}
