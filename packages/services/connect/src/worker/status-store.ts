/** The states of connectors and tasks, from a compacted topic that all workers share. */
import { TopicLog } from '@ottla/platform'
import { topicConfigsOf } from './settings.ts'
import type { WorkerContext } from './task.ts'

export type RunState = 'UNASSIGNED' | 'RUNNING' | 'PAUSED' | 'STOPPED' | 'FAILED' | 'RESTARTING'

export interface Status {
  readonly state: RunState
  /** The address of the worker. */
  readonly worker: string
  /** The version of the connector. */
  readonly version?: string
  /** The reason for a failure. */
  readonly trace?: string
}

/** The number of a task, or null for the connector itself. */
export type TaskNumber = number | null

const TOPIC_KEY_PATTERN = /^status-topic-(.*):connector-(.*)$/s

export class StatusStore {
  readonly #statuses = new Map<string, Status>()
  readonly #topics = new Map<string, Set<string>>()
  #log: TopicLog | null = null

  static async open({ kafka, worker: config, workerProps }: WorkerContext): Promise<StatusStore> {
    const store = new StatusStore()
    store.#log = await TopicLog.open(kafka, {
      topic: config['status.storage.topic'],
      partitions: config['status.storage.partitions'],
      replicationFactor: config['status.storage.replication.factor'],
      configs: topicConfigsOf(workerProps, 'status'),
      apply: (key, value) => store.#apply(key, value),
      // Keep known statuses if the topic is recreated, because running tasks do not report them again.
      reset: () => {},
    })
    return store
  }

  get(connector: string, task: TaskNumber): Status | undefined {
    return this.#statuses.get(keyOf(connector, task))
  }

  /** The task numbers that have a status, with null for the connector itself. */
  parts(connector: string): TaskNumber[] {
    const isKnown = (task: TaskNumber): boolean => this.#statuses.has(keyOf(connector, task))
    const tasks: TaskNumber[] = []
    while (isKnown(tasks.length)) tasks.push(tasks.length)
    return isKnown(null) ? [null, ...tasks] : tasks
  }

  /** The topics that a connector has used. */
  topicsOf(connector: string): string[] {
    return [...(this.#topics.get(connector) ?? [])].sort()
  }

  /** null removes the status. */
  async set(connector: string, task: TaskNumber, status: Status | null, generation: number = 0): Promise<void> {
    const key = keyOf(connector, task)
    const value =
      status === null
        ? null
        : JSON.stringify({
            state: status.state,
            trace: status.trace ?? null,
            worker_id: status.worker,
            generation,
            version: status.version ?? null,
          })
    await this.#log!.append([[key, value]])
  }

  async addTopic(connector: string, task: number, topic: string, now: number): Promise<void> {
    if (this.#topics.get(connector)?.has(topic) === true) return
    this.#topicsOf(connector).add(topic)
    const value = { topic: { name: topic, connector, task, discoverTimestamp: now } }
    await this.#log!.append([[`status-topic-${topic}:connector-${connector}`, JSON.stringify(value)]])
  }

  async resetTopics(connector: string): Promise<void> {
    const topics = this.topicsOf(connector)
    await this.#log!.append(topics.map((topic) => [`status-topic-${topic}:connector-${connector}`, null]))
  }

  /** See `TopicLog`. */
  get problem(): string | null {
    return this.#log!.problem
  }

  async close(): Promise<void> {
    await this.#log?.close()
  }

  #topicsOf(connector: string): Set<string> {
    let topics = this.#topics.get(connector)
    if (topics === undefined) this.#topics.set(connector, (topics = new Set()))
    return topics
  }

  #apply(key: string, value: string | null): void {
    const [, topic, connector] = TOPIC_KEY_PATTERN.exec(key) ?? []
    if (topic !== undefined) {
      if (value === null) this.#topicsOf(connector!).delete(topic)
      else this.#topicsOf(connector!).add(topic)
      return
    }
    if (value === null) {
      this.#statuses.delete(key)
      return
    }
    const stored = JSON.parse(value) as Record<'state' | 'trace' | 'worker_id' | 'version', string | null>
    const known = Object.entries({ trace: stored.trace, version: stored.version }).filter(
      ([, text]) => (text ?? null) !== null,
    )
    const status = { state: stored.state as RunState, worker: stored.worker_id!, ...Object.fromEntries(known) }
    this.#statuses.set(key, status)
  }
}

function keyOf(connector: string, task: TaskNumber): string {
  return task === null ? `status-connector-${connector}` : `status-task-${connector}-${task}`
}
