/** The configurations of all connectors, from a compacted topic that all workers share. */

import { TopicLog } from '@ottla/platform'
import { PeerAuthenticator } from '@ottla/service-kit'
import type { Props } from '../config/read.ts'
import { type ConfigRecord, readConfig, type TargetState, writeConfig } from './config-records.ts'
import { topicConfigsOf } from './settings.ts'
import type { WorkerContext } from './task.ts'

export interface StoredConnector {
  readonly name: string
  readonly config: Props
  readonly targetState: TargetState
  /** One configuration for each task. */
  readonly tasks: readonly Props[]
  /** These increase with each new connector config and each new set of task configs. They are local to a worker. */
  readonly version: number
  readonly tasksVersion: number
}

/** A one-off command to the running workers. */
export type Request = Extract<ConfigRecord, { type: 'restart' | 'restart-task' | 'log-level' }>

export class ConfigStore {
  readonly peerAuthenticator: PeerAuthenticator
  readonly #connectors = new Map<string, StoredConnector>()
  /** Task configurations that wait for their commit. */
  readonly #uncommittedTasks = new Map<string, Map<number, Props>>()
  readonly #states = new Map<string, TargetState>()
  readonly #onChange: (request: Request | null) => void
  #log: TopicLog | null = null
  /** The offset after the last record. Workers of a group compare it. */
  offset = 0
  /** Keeps versions unique when offsets are reused after a truncation. */
  #versionBase = 0

  private constructor(onChange: (request: Request | null) => void) {
    this.peerAuthenticator = new PeerAuthenticator({
      write: (hashes) => this.write(...hashes.map((hash) => ({ type: 'proof' as const, hash }))),
      catchUp: () => this.catchUp(),
    })
    this.#onChange = onChange
  }

  /** `onChange` is called after every change by any worker, with the command if the record is one. */
  static async open(
    { kafka, worker: config, workerProps }: WorkerContext,
    onChange: (request: Request | null) => void,
  ): Promise<ConfigStore> {
    let isLoaded = false
    const store = new ConfigStore((request) => {
      if (isLoaded) onChange(request)
    })
    const topic = config['config.storage.topic']
    store.#log = await TopicLog.open(kafka, {
      topic,
      replicationFactor: config['config.storage.replication.factor'],
      configs: topicConfigsOf(workerProps, 'config'),
      apply: (key, value, { offset }) => {
        store.offset = offset + 1
        const record = readConfig(key, value)
        if (record !== null) store.#apply(record)
      },
      replace: (replay) => {
        const wasLoaded = isLoaded
        isLoaded = false
        for (const map of [store.#connectors, store.#uncommittedTasks, store.#states]) map.clear()
        store.#versionBase += store.offset
        store.offset = 0
        replay()
        isLoaded = wasLoaded
        store.#onChange(null)
      },
    })
    isLoaded = true
    return store
  }

  get connectors(): readonly StoredConnector[] {
    return [...this.#connectors.values()].sort((a, b) => (a.name < b.name ? -1 : 1))
  }

  get(name: string): StoredConnector | undefined {
    return this.#connectors.get(name)
  }

  /** Writes records in order, and resolves when they have been read back. */
  async write(...records: readonly ConfigRecord[]): Promise<void> {
    await this.#log!.append(records.map(writeConfig))
  }

  /** Reads to the end of the config topic. */
  async catchUp(): Promise<void> {
    await this.#log!.catchUp()
  }

  /** See `TopicLog`. */
  get problem(): string | null {
    return this.#log!.problem
  }

  async close(): Promise<void> {
    await this.#log?.close()
  }

  #apply(record: ConfigRecord): void {
    switch (record.type) {
      case 'connector':
        this.#applyConnector(record.connector, record.config)
        break
      case 'task': {
        const waiting = this.#uncommittedTasks.get(record.connector) ?? new Map<number, Props>()
        this.#uncommittedTasks.set(record.connector, waiting.set(record.task, record.config))
        return
      }
      case 'commit':
        this.#applyTasks(record.connector, record.tasks)
        break
      case 'target-state':
        if (record.state === null) this.#states.delete(record.connector)
        else this.#states.set(record.connector, record.state)
        this.#change(record.connector, { targetState: record.state ?? 'STARTED' })
        break
      case 'proof':
        this.peerAuthenticator.add(record.hash)
        return
      case 'restart':
      case 'restart-task':
      case 'log-level':
        this.#onChange(record)
        return
      case 'session-key':
        return
    }
    this.#onChange(null)
  }

  #applyConnector(name: string, config: Props | null): void {
    if (config === null) {
      this.#connectors.delete(name)
      this.#uncommittedTasks.delete(name)
      return
    }
    const known = this.#connectors.get(name)
    this.#connectors.set(name, {
      name,
      config,
      targetState: this.#states.get(name) ?? 'STARTED',
      tasks: known?.tasks ?? [],
      version: this.#versionBase + this.offset,
      tasksVersion: known?.tasksVersion ?? 0,
    })
  }

  /**
   * Compaction can remove some task configurations and leave the commit. Then the connector has no tasks here, and its
   * worker writes all of them again.
   */
  #applyTasks(name: string, count: number): void {
    const waiting = this.#uncommittedTasks.get(name) ?? new Map<number, Props>()
    const known = this.#connectors.get(name)?.tasks ?? []
    const tasks = Array.from({ length: count }, (_, task) => waiting.get(task) ?? known[task])
    this.#uncommittedTasks.delete(name)
    const isWhole = tasks.every((task) => task !== undefined)
    this.#change(name, {
      tasks: isWhole ? (tasks as readonly Props[]) : [],
      tasksVersion: this.#versionBase + this.offset,
    })
  }

  #change(name: string, change: Partial<StoredConnector>): void {
    const known = this.#connectors.get(name)
    if (known !== undefined) this.#connectors.set(name, { ...known, ...change })
  }
}
