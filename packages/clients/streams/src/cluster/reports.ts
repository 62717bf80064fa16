// Each thread publishes its topology and metrics to a topic, so the console needs no connection to the application.
import { coalescedMs, type Timer } from '@ottla/base'
import type { ConsumerLag, Kafka, Producer } from '@ottla/client'
import { reportTopic } from '@ottla/platform/manifest'
import type { StepCounts } from '../runtime/task.ts'
import { topicName } from '../runtime/topic-names.ts'
import type { Topology, TopologyNode } from '../topology/topology.ts'

export const REPORT_CONFIGS: Readonly<Record<string, string>> = {
  'cleanup.policy': 'delete',
  'retention.ms': '3600000',
  'segment.ms': '3600000',
}

interface StepReport {
  readonly name: string
  readonly type: TopologyNode['type']
  readonly subTopology: number
  readonly parents: readonly string[]
  /** The real names of the topics that a source reads, or that a sink writes. */
  readonly topics: readonly string[]
  readonly stores: readonly string[]
  /** The records that the step has received. */
  readonly records: number
  /** Records per second since the previous report. */
  readonly rate: number
  readonly dropped: number
  /**
   * For a source, the records in its topics that are not processed. For other steps, the records that wait for an async
   * function.
   */
  readonly lag: number
  /** True if the real lag may be higher, because no broker has recently confirmed the end of a partition. */
  readonly isLagStale: boolean
}

/**
 * The value of a record in the topic, as JSON. The key is the id of the thread. When a thread stops, it writes the
 * value null.
 */
export interface TopologyReport {
  readonly version: 1
  readonly intervalMs: number
  /** For example `0_2`: the sub-topology and the partition. */
  readonly tasks: readonly string[]
  readonly steps: readonly StepReport[]
}

export interface ReportOptions {
  readonly kafka: Kafka
  readonly applicationId: string
  readonly topology: Topology
  readonly threadId: string
  /** 0: no reports. */
  readonly intervalMs: number
  readonly counts: ReadonlyMap<string, StepCounts>
  readonly tasks: () => readonly { readonly id: string; readonly waiting: (step: string) => number }[]
  readonly lags: () => readonly ConsumerLag[]
}

export class Reports {
  readonly #options: ReportOptions
  readonly #producer: Producer
  #timer: Timer | null = null
  #previousReport: { readonly time: number; readonly steps: readonly StepReport[] } | null = null
  #hasFailed = false

  constructor(options: ReportOptions) {
    this.#options = options
    this.#producer = options.kafka.producer({ traced: 'none', acks: 1, allowAutoTopicCreation: false })
  }

  start(): void {
    const { kafka, intervalMs } = this.#options
    if (intervalMs === 0) return
    this.#send(JSON.stringify(this.#report()))
    const { clock } = kafka.engine.world
    this.#timer = clock.schedule(coalescedMs(clock, intervalMs), () => this.start())
  }

  async close(): Promise<void> {
    this.#timer?.cancel()
    if (this.#timer !== null) this.#send(null)
    await this.#producer.close({ timeoutMs: 1000 })
  }

  #report(): TopologyReport {
    const { kafka, applicationId, topology, intervalMs, counts } = this.#options
    const time = kafka.engine.world.clock.monotonic()
    const seconds = (time - (this.#previousReport?.time ?? time)) / 1000
    const [tasks, lags] = [this.#options.tasks(), this.#options.lags()]
    const steps = topology.subTopologies().flatMap(({ id, nodes }) =>
      nodes.map((node): StepReport => {
        const { name, type, parents } = node
        const { records, dropped } = counts.get(name) ?? { records: 0, dropped: 0 }
        const added = records - (this.#previousReport?.steps.find((step) => step.name === name)?.records ?? 0)
        const topics = topicsOf(node).map((topic) => topicName(applicationId, topology, topic))
        const inputs = type === 'source' ? lags.filter(({ topic }) => topics.includes(topic)) : []
        const isLagStale = inputs.some(({ isStale }) => isStale)
        const behind =
          type === 'source' ? inputs.map((input) => input.records ?? 0) : tasks.map((task) => task.waiting(name))
        const lag = behind.reduce((sum, count) => sum + count, 0)
        const stores = node.type === 'processor' ? [...node.stores] : []
        const rate = seconds > 0 ? added / seconds : 0
        return { name, type, subTopology: id, parents, topics, stores, records, rate, dropped, lag, isLagStale }
      }),
    )
    this.#previousReport = { time, steps }
    return { version: 1, intervalMs, tasks: tasks.map(({ id }) => id), steps }
  }

  #send(value: string | null): void {
    const { kafka, applicationId, threadId } = this.#options
    this.#producer.send(reportTopic(applicationId), { key: threadId, value }).catch((error: unknown) => {
      if (this.#hasFailed) return
      this.#hasFailed = true
      const message = "failed to store the application's status report, so the console cannot show it"
      kafka.engine.world.logger.log('warn', message, { applicationId, reason: String(error) })
    })
  }
}

export function topicsOf(node: TopologyNode): readonly string[] {
  if (node.type === 'source') return node.topics
  return node.type === 'sink' && typeof node.topic === 'string' ? [node.topic] : []
}
