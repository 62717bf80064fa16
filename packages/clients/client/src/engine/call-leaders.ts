import { addToGroup } from '@ottla/base'
import { ErrorCode, type RequestType } from '@ottla/protocol'
import { brokerError, KafkaError } from '../errors.ts'
import { type Deadline, isExhausted } from './deadline.ts'
import { broker } from './destination.ts'
import type { CallOptions, Engine } from './engine.ts'
import { DEFAULT_MISSING_TOPIC_TIMEOUT_MS } from './options.ts'

export interface TopicPartition {
  readonly topic: string
  readonly partition: number
}

/** Builds a request for many partitions, and finds the results of the partitions in its response. */
export interface PartitionRequest<Q, R, P extends TopicPartition, A extends { readonly errorCode: number }> {
  /** Builds the request for one leader. `topics` has its partitions by topic. */
  readonly body: (topics: ReadonlyMap<string, readonly P[]>, version: number) => Q
  readonly partitionResponses: (response: R) => Iterable<TopicPartition & { readonly partitionResponse: A }>
}

/**
 * Sends a request to the leaders of partitions, with one request for each broker. This is for ListOffsets,
 * DeleteRecords and OffsetForLeaderEpoch. Repeats the request for partitions with a retriable error. Resolves to a
 * result or an error for each partition, in the same order.
 */
export async function callLeaders<Q, R, P extends TopicPartition, A extends { readonly errorCode: number }>(
  engine: Engine,
  type: RequestType<Q, R>,
  partitions: readonly P[],
  request: PartitionRequest<Q, R, P, A>,
  options: CallOptions<R> = {},
): Promise<(A | KafkaError)[]> {
  const deadline = engine.deadline(options.totalTimeoutMs, options.signal)
  const results = new Map<P, A | KafkaError>()
  const { missingTopicTimeoutMs = DEFAULT_MISSING_TOPIC_TIMEOUT_MS } = engine.options
  const startMs = engine.world.clock.monotonic()
  for (let pending = partitions; ;) {
    const groups = await groupByLeader(engine, pending, deadline, results)
    const limited = { ...options, deadline }
    await Promise.all([...groups].map(([id, group]) => callLeader(engine, type, id, group, request, limited, results)))
    const elapsedMs = engine.world.clock.monotonic() - startMs
    const withLeader = new Set([...groups.values()].flat())
    pending = pending.filter((partition) => {
      const result = results.get(partition)
      if (!(result instanceof KafkaError) || !result.retriable) return false
      if (result.errorCode !== ErrorCode.UNKNOWN_TOPIC_OR_PARTITION || elapsedMs < missingTopicTimeoutMs) return true
      // While the metadata names a leader, the topic is not missing: that leader has yet to learn of it.
      return withLeader.has(partition) && elapsedMs < DEFAULT_MISSING_TOPIC_TIMEOUT_MS
    })
    if (pending.length === 0 || !(await deadline.backOff(results.get(pending[0]!) as KafkaError))) break
    const topics = [...new Set(pending.map(({ topic }) => topic))]
    // Refresh errors are not reported: the per-partition errors are more specific.
    const refreshError = await deadline.within(engine.refresh(topics).catch((error: unknown) => error))
    if (isExhausted(refreshError)) break
  }
  return partitions.map((partition) => results.get(partition)!)
}

async function groupByLeader<P extends TopicPartition, A>(
  engine: Engine,
  partitions: readonly P[],
  deadline: Deadline,
  results: Map<P, A | KafkaError>,
): Promise<Map<number, P[]>> {
  const groups = new Map<number, P[]>()
  const topics = new Map<string, KafkaError | null>()
  for (const { topic } of partitions) topics.set(topic, null)
  const limit = { totalTimeoutMs: deadline.leftMs, ...(deadline.signal && { signal: deadline.signal }) }
  await Promise.all(
    Array.from(topics.keys(), async (topic) => {
      try {
        await engine.topics([topic], limit)
      } catch (error) {
        if (!(error instanceof KafkaError) || error.code === 'ABORTED') throw error
        topics.set(topic, error)
      }
    }),
  )
  for (const partition of partitions) {
    const { topic, partition: index } = partition
    const leader = engine.metadata.leader(topic, index)
    if (leader !== null) {
      addToGroup(groups, leader.leader, partition)
      continue
    }
    const exists = index < (engine.metadata.topic(topic)?.partitions.length ?? 0)
    const errorCode = exists ? ErrorCode.LEADER_NOT_AVAILABLE : ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
    results.set(partition, topics.get(topic) ?? brokerError(errorCode, null, { topic, partition: index }))
  }
  return groups
}

async function callLeader<Q, R, P extends TopicPartition, A extends { readonly errorCode: number }>(
  engine: Engine,
  type: RequestType<Q, R>,
  brokerId: number,
  partitions: readonly P[],
  request: PartitionRequest<Q, R, P, A>,
  { deadline, ...options }: CallOptions<R> & { readonly deadline: Deadline },
  results: Map<P, A | KafkaError>,
): Promise<void> {
  const topics = Map.groupBy(partitions, ({ topic }) => topic)
  const details = { request: type.name.replace(/Request$/, '') }
  try {
    const attempt = engine.attempt(type, (version) => request.body(topics, version), broker(brokerId), {
      errorOf: () => ErrorCode.NONE,
      ...options,
    })
    // An earlier attempt's error is more informative than a timeout.
    const earlier = results.get(partitions[0]!)
    const response = await deadline.within(attempt, () => (earlier instanceof KafkaError ? earlier : null))
    const responses = new Map<string, A>()
    for (const { topic, partition, partitionResponse } of request.partitionResponses(response)) {
      responses.set(`${topic}/${partition}`, partitionResponse)
    }
    for (const requested of partitions) {
      const { topic, partition } = requested
      const partitionResponse = responses.get(`${topic}/${partition}`)
      const errorCode = partitionResponse?.errorCode ?? ErrorCode.UNKNOWN_SERVER_ERROR
      const failed = partitionResponse === undefined || errorCode !== ErrorCode.NONE
      results.set(
        requested,
        failed ? brokerError(errorCode, null, { ...details, topic, partition }) : partitionResponse,
      )
    }
  } catch (error) {
    if (!(error instanceof KafkaError) || error.code === 'ABORTED') throw error
    for (const partition of partitions) results.set(partition, error)
  }
}
