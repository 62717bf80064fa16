/**
 * Kafka's BrokerTopicMetrics: each meter exists for all topics together and for each topic. Meters are looked up once
 * and kept.
 */
import { type Meter, MetricRegistry, type Metrics } from '@ottla/base'
import { type PartitionRegistration } from '@ottla/metadata'
import { ErrorCode } from '@ottla/protocol'

const MBEAN = { group: 'kafka.server', type: 'BrokerTopicMetrics' }
const METER_NAMES = [
  'MessagesInPerSec',
  'BytesInPerSec',
  'BytesOutPerSec',
  'BytesRejectedPerSec',
  'TotalProduceRequestsPerSec',
  'TotalFetchRequestsPerSec',
  'FailedProduceRequestsPerSec',
  'FailedFetchRequestsPerSec',
] as const

/** Clients routinely receive these after a leader change, a topic deletion or retention. */
const ROUTINE_ERRORS: ReadonlySet<number> = new Set([
  ErrorCode.NOT_LEADER_OR_FOLLOWER,
  ErrorCode.FENCED_LEADER_EPOCH,
  ErrorCode.UNKNOWN_LEADER_EPOCH,
  ErrorCode.REPLICA_NOT_AVAILABLE,
  ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
  ErrorCode.UNKNOWN_TOPIC_ID,
  ErrorCode.INCONSISTENT_TOPIC_ID,
  ErrorCode.OFFSET_OUT_OF_RANGE,
  ErrorCode.OFFSET_MOVED_TO_TIERED_STORAGE,
])

/**
 * As in Kafka, routine errors are not failures, so that a rolling restart triggers no alerts. Unlike in Kafka, errors
 * that need attention always are, such as storage errors and oversized batches.
 */
export function countsAsFailure(errorCode: number): boolean {
  return errorCode !== ErrorCode.NONE && !ROUTINE_ERRORS.has(errorCode)
}

export type TopicMeters = Readonly<Record<(typeof METER_NAMES)[number], Meter>>

export class TopicMetrics {
  readonly all: TopicMeters
  readonly #replication: Readonly<Record<'in' | 'out', { readonly all: Meter; readonly reassignment: Meter }>>
  /**
   * The node's registry drops a topic's metrics with its last local replica. These last as long as the topic, because
   * requests also reach brokers that have no replica.
   */
  readonly #perTopic = new MetricRegistry()
  readonly #byTopic = new Map<string, TopicMeters>()

  constructor(metrics: Metrics) {
    metrics.source(() => this.#perTopic.samples())
    this.all = createMeters(metrics, null)
    const meter = (name: string): Meter => metrics.meter({ ...MBEAN, name })
    this.#replication = {
      in: { all: meter('ReplicationBytesInPerSec'), reassignment: meter('ReassignmentBytesInPerSec') },
      out: { all: meter('ReplicationBytesOutPerSec'), reassignment: meter('ReassignmentBytesOutPerSec') },
    }
  }

  /** As in Kafka, replicated bytes are excluded from BytesInPerSec and BytesOutPerSec, and not counted per topic. */
  markReplicated(direction: 'in' | 'out', partition: PartitionRegistration, followerId: number, bytes: number): void {
    const { all, reassignment } = this.#replication[direction]
    all.mark(bytes)
    if (partition.addingReplicas.includes(followerId)) reassignment.mark(bytes)
  }

  of(topic: string): TopicMeters {
    let meters = this.#byTopic.get(topic)
    if (meters === undefined) this.#byTopic.set(topic, (meters = createMeters(this.#perTopic, topic)))
    return meters
  }

  mark(topic: string, name: (typeof METER_NAMES)[number], count: number): void {
    this.all[name].mark(count)
    this.of(topic)[name].mark(count)
  }

  forget(topic: string): void {
    this.#byTopic.delete(topic)
    this.#perTopic.remove({ topic })
  }
}

function createMeters(metrics: Metrics, topic: string | null): TopicMeters {
  const meter = (name: string): Meter =>
    metrics.meter({
      ...MBEAN,
      name,
      ...(topic === null ? {} : { tags: { topic } }),
    })
  return Object.fromEntries(METER_NAMES.map((name) => [name, meter(name)])) as unknown as TopicMeters
}
