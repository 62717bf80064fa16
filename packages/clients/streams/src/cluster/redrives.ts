/**
 * Passes redriven dead letters to their tasks. They arrive in the group's own redrive topic, as a consumer's do, so no
 * other reader of the input sees them again. That topic is not part of the topology, which all members must agree on.
 * Instead, each task commits its position there in the metadata of its offsets, and so within its transaction.
 */
import { sleep } from '@ottla/base'
import { minOf, pushAll } from '@ottla/base/arrays'
import { type ConsumerRecord, type Kafka, KafkaError, type PartitionOffset, readRanges } from '@ottla/client'
import { redriveTopicOf } from '@ottla/client/dead-letter-headers'
import { type Redriven, readRedriven } from '../runtime/dead-letters.ts'
import { carriesTableUpdates } from '../runtime/table-updates.ts'
import type { Task } from '../runtime/task.ts'
import { topicName } from '../runtime/topic-names.ts'
import type { SubTopology } from '../topology/sub-topologies.ts'
import { matches, type Topology, type TopologyNode } from '../topology/topology.ts'
import type { ActiveTask } from './active-task.ts'
import type { DeadLetterTopic } from './dead-letter-topic.ts'
import { taskId } from './member-info.ts'

const POLL_INTERVAL_MS = 1000
const MAX_RECORDS_PER_POLL = 1000

const positionKey = (partition: number): string => `redriven ${partition}`

export interface RedriveOptions {
  readonly kafka: Kafka
  readonly applicationId: string
  readonly topology: Topology
  readonly deadLetterTopic: DeadLetterTopic
  readonly subTopologies: readonly (SubTopology & { readonly topics: readonly string[] })[]
  /** A live view. */
  readonly tasks: ReadonlyMap<string, ActiveTask>
}

export class Redrives {
  readonly #options: RedriveOptions
  readonly #topic: string
  #isAvailable: Promise<boolean> | undefined

  constructor(options: RedriveOptions) {
    this.#options = options
    this.#topic = redriveTopicOf(options.applicationId)
  }

  /**
   * Call once the committed metadata is loaded. A task without a position is new or has been reset. It processes the
   * originals of the earlier redrives itself, so it skips those.
   */
  async open({ offsetMetadata }: Task): Promise<void> {
    const isAvailable = await (this.#isAvailable ??= this.#prepareTopic())
    // If the topic is created later, all its records are new.
    for (const { partition, offset } of isAvailable ? await this.#list('end') : [{ partition: 0, offset: 0 }]) {
      const committed = offsetMetadata.get(positionKey(partition))
      if (committed === undefined) offsetMetadata.set(positionKey(partition), offset)
    }
  }

  /** Calls `onQueued` after it has given work to the tasks. */
  async run(signal: AbortSignal, onQueued: () => void): Promise<void> {
    const { kafka, tasks } = this.#options
    const { clock, logger } = kafka.engine.world
    while (!signal.aborted) {
      await sleep(clock, POLL_INTERVAL_MS, signal)
      if (tasks.size === 0 || signal.aborted || !(await this.#isAvailable)) continue
      try {
        for (const end of await this.#list('end')) {
          if (await this.#queue(end, signal)) onQueued()
        }
      } catch (error) {
        if (!(error instanceof KafkaError)) throw error
        if (!signal.aborted) logger.log('warn', 'failed to read redriven records', { reason: error.message })
      }
    }
  }

  #list(position: 'start' | 'end'): Promise<PartitionOffset[]> {
    return this.#options.kafka.admin().offsets.list(this.#topic, position, { isolation: 'committed' })
  }

  async #prepareTopic(): Promise<boolean> {
    const { kafka, applicationId, deadLetterTopic } = this.#options
    const problem = await deadLetterTopic.createRedriveTopic(applicationId)
    if (problem === null) return true
    if (problem.retriable && problem.code !== 'UNKNOWN_TOPIC_OR_PARTITION') throw problem
    const message = `dead letters cannot be redriven to this application. Create topic "${this.#topic}", and allow it to read it`
    kafka.engine.world.logger.log('warn', message, { applicationId, reason: problem.message })
    return false
  }

  /** Resolves to false if the tasks have nothing new to do. */
  async #queue({ topic, partition, offset: end }: PartitionOffset, signal: AbortSignal): Promise<boolean> {
    const { kafka, tasks } = this.#options
    const key = positionKey(partition)
    const positionOf = ({ task }: ActiveTask): number => {
      const position = task.offsetMetadata.get(key) ?? 0
      // The topic has been recreated.
      return position > end ? 0 : position
    }
    const behind = [...tasks.values()].filter(({ task, redrives }) => {
      return redrives.length === 0 && task.offsetMetadata.get(key) !== end
    })
    if (behind.length === 0) return false
    const start = (await this.#list('start')).find((each) => each.partition === partition)!.offset
    const records: ConsumerRecord[] = []
    const collect = async (batch: readonly ConsumerRecord[]): Promise<ConsumerRecord | null> => {
      pushAll(records, batch)
      return records.length < MAX_RECORDS_PER_POLL ? null : batch.at(-1)!
    }
    const range = { topic, partition, from: Math.max(start, minOf(behind.map(positionOf))), to: end }
    await readRanges(kafka, [range], collect, { isolationLevel: 'read_committed', signal })
    if (signal.aborted) return false
    const next = records.length < MAX_RECORDS_PER_POLL ? end : records.at(-1)!.offset + 1
    const routed = records.map((record) => ({ record, ...this.#route(record) }))
    for (const active of behind) {
      const { id, task, redrives } = active
      const position = positionOf(active)
      for (const { record, owner, redriven } of routed) {
        if (owner !== id || record.offset < position) continue
        redrives.push(() => {
          task.offsetMetadata.set(key, record.offset + 1)
          if (typeof redriven === 'string') task.refuseRedrive(record, redriven)
          else task.redrive(redriven)
        })
      }
      redrives.push(() => task.offsetMetadata.set(key, Math.max(position, next)))
    }
    return true
  }

  /** The first task receives the records that belong to none, with the reason. */
  #route(record: ConsumerRecord): { readonly owner: string; readonly redriven: Redriven | string } {
    const { kafka, applicationId, topology, deadLetterTopic, subTopologies } = this.#options
    const redriven = readRedriven(record, topology, deadLetterTopic.name)
    const firstTask = taskId(subTopologies[0]!.id, 0)
    if (typeof redriven === 'string') return { owner: firstTask, redriven }
    const { input, stepInput } = redriven
    const { partition } = stepInput ?? input
    const part = subTopologies.find(({ nodes, topics }) =>
      stepInput === null ? topics.includes(input.topic) : nodes.some(({ name }) => name === stepInput.step),
    )
    const hasPartition = (topic: string): boolean =>
      kafka.engine.metadata.topic(topic)?.partitions.some(({ index }) => index === partition) === true
    if (part?.topics.some(hasPartition) !== true) {
      return { owner: firstTask, redriven: `the application does not read partition ${partition} of "${input.topic}"` }
    }
    const readsInput = (node: TopologyNode): boolean =>
      node.type === 'source' &&
      (matches(node, input.topic) ||
        node.topics.some((topic) => topicName(applicationId, topology, topic) === input.topic))
    const starts = part.nodes.filter((node) => (stepInput === null ? readsInput(node) : node.name === stepInput.step))
    const owner = taskId(part.id, partition)
    if (!starts.some((node) => carriesTableUpdates(topology, node))) return { owner, redriven }
    const advice = `To include it, run \`ottla streams rebuild ${applicationId}\``
    return { owner, redriven: `it is an update of a table, and could overwrite a newer one. ${advice}` }
  }
}
