import { option } from '@ottla/base'
import {
  decodeOffsetTag,
  ErrorCode,
  encodeOffsetTag,
  ListOffsetsRequestType,
  PURGE_OFFSET_TAG,
  type UnknownTag,
} from '@ottla/protocol'
import { checkOptions } from '../check-options.ts'
import { callLeaders, type TopicPartition } from '../engine/call-leaders.ts'
import type { Engine } from '../engine/engine.ts'
import { findTruncation } from '../engine/truncation.ts'
import { KafkaError } from '../errors.ts'
import type { LogPosition } from '../log-position.ts'
import { CALL_OPTIONS } from './option-names.ts'
import { type AdminCallOptions, Outcomes } from './partial.ts'
import { type PartitionSelection, partitionName, resolvePartitions } from './partitions.ts'

/**
 * A position in a partition.
 * - `start`: the first record.
 * - `end`: after the last record that consumers can read.
 * - `max-timestamp`: the record with the latest timestamp. Needs brokers from 3.0 on.
 * - `local-start`, `last-tiered`: the first local record and the last remote one, with tiered storage.
 * - A Date or ms since the epoch: the first record at this time or later. If there is none, the end.
 */
export type OffsetPosition = keyof typeof POSITIONS | Date | number

const POSITIONS = {
  end: { timestamp: -1n, since: 0 },
  start: { timestamp: -2n, since: 0 },
  'max-timestamp': { timestamp: -3n, since: 7 },
  'local-start': { timestamp: -4n, since: 8 },
  'last-tiered': { timestamp: -5n, since: 9 },
} as const
const TAGS_SINCE = 6

export interface PartitionOffset extends TopicPartition {
  readonly offset: number
  /**
   * The timestamp of the record at this offset, in ms. null if the broker does not return it, for example for `start`
   * and `end`.
   */
  readonly timestamp: number | null
}

/** The offsets from `from` (inclusive) to `to` (exclusive). */
export interface OffsetRange extends TopicPartition {
  readonly from: number
  readonly to: number
}

export interface ListOffsetsOptions extends AdminCallOptions {
  /** With `committed`, the end is before the first open transaction. Default `uncommitted`. */
  readonly isolation?: 'committed' | 'uncommitted'
}

/** `admin.offsets`: finds offsets in partitions. */
export class Offsets {
  readonly #engine: Engine

  /** @internal */
  constructor(engine: Engine) {
    this.#engine = engine
  }

  /**
   * Returns the offset of a position in each partition. Throws PartialError, for example with
   * UNKNOWN_TOPIC_OR_PARTITION for a missing partition.
   */
  async list(
    selection: PartitionSelection,
    position: OffsetPosition,
    options: ListOffsetsOptions = {},
  ): Promise<PartitionOffset[]> {
    checkOptions('`offsets.list`', options, {
      ...CALL_OPTIONS,
      isolation: option.knownAs(option.oneOf('committed', 'uncommitted'), 'isolationLevel'),
    })
    const partitions = await resolvePartitions(this.#engine, selection, options)
    const found = await this.#listOffsets(partitions, position, options)
    const isTime = typeof position !== 'string'
    const after = isTime ? partitions.filter((_, index) => hasNoOffset(found[index]!)) : []
    const ends = after.length === 0 ? [] : await this.#listOffsets(after, 'end', options)
    const outcomes = new Outcomes<PartitionOffset>()
    for (const [index, { topic, partition }] of partitions.entries()) {
      const first = found[index]!
      const result = isTime && hasNoOffset(first) ? ends.shift()! : first
      if (result instanceof KafkaError) {
        outcomes.fail(partitionName({ topic, partition }), result)
        continue
      }
      const timestamp = result.timestamp < 0n ? null : Number(result.timestamp)
      outcomes.add({ topic, partition, offset: result.offset, timestamp })
    }
    return outcomes.settle()
  }

  /**
   * Returns the offsets that a `read_committed` consumer can read now, for each partition. Pass them to `readRanges`.
   * Throws like `list`.
   */
  async ranges(topic: string, options: AdminCallOptions = {}): Promise<OffsetRange[]> {
    checkOptions('`offsets.ranges`', options, CALL_OPTIONS)
    const [starts, ends] = await Promise.all([
      this.list(topic, 'start', options),
      this.list(topic, 'end', { ...options, isolation: 'committed' }),
    ])
    return ends.map(({ partition, offset: to }) => {
      const from = starts.find((start) => start.partition === partition)!.offset
      return { topic, partition, from, to }
    })
  }

  /**
   * Checks whether the log was truncated below a position that you stored outside Kafka (KIP-320). `leaderEpoch` is the
   * epoch of the record before `offset`. With `isObservedEpoch`, it may be any later epoch in which the position was
   * valid. Resolves to the offset at which the log diverges, or null if no truncation is detectable.
   */
  async findTruncation(
    topic: string,
    position: Pick<LogPosition, 'partition' | 'offset' | 'leaderEpoch'>,
    options: AdminCallOptions & { readonly isObservedEpoch?: boolean } = {},
  ): Promise<number | null> {
    checkOptions('`offsets.findTruncation`', options, { ...CALL_OPTIONS, isObservedEpoch: option.boolean })
    return await findTruncation(this.#engine, topic, position, options)
  }

  /** @internal The end offsets, each with the leader epoch in which it was observed, or -1. Throws PartialError. */
  async listEnds(
    selection: PartitionSelection,
    options: ListOffsetsOptions = {},
  ): Promise<(PartitionOffset & { readonly leaderEpoch: number })[]> {
    const partitions = await resolvePartitions(this.#engine, selection, options)
    const found = await this.#listOffsets(partitions, 'end', options)
    const outcomes = new Outcomes<PartitionOffset & { leaderEpoch: number }>()
    for (const [index, { topic, partition }] of partitions.entries()) {
      const end = found[index]!
      if (end instanceof KafkaError) outcomes.fail(partitionName({ topic, partition }), end)
      else outcomes.add({ topic, partition, offset: end.offset, timestamp: null, leaderEpoch: end.leaderEpoch })
    }
    return outcomes.settle()
  }

  /** @internal For each partition, the offset from which it has all its tombstones, or null if that is unknown. */
  async listPurgeOffsets(partitions: readonly TopicPartition[]): Promise<(number | null)[]> {
    const found = await this.#listOffsets(partitions, 'start', {}, [encodeOffsetTag(PURGE_OFFSET_TAG, 0)])
    return found.map((result) => {
      if (result instanceof KafkaError) throw result
      return decodeOffsetTag(result.unknownTags, PURGE_OFFSET_TAG)
    })
  }

  async #listOffsets(
    partitions: readonly TopicPartition[],
    position: OffsetPosition,
    { isolation, ...call }: ListOffsetsOptions,
    tags: UnknownTag[] | null = null,
  ): Promise<(FoundOffset | KafkaError)[]> {
    const { timestamp, since } =
      typeof position === 'string' ? POSITIONS[position] : { timestamp: BigInt(Number(position)), since: 0 }
    const request = {
      body: (topics: ReadonlyMap<string, readonly TopicPartition[]>, version: number) => {
        if (version < since) throw unsupportedPositionError(position)
        return ListOffsetsRequestType.create({
          replicaId: -1,
          isolationLevel: isolation === 'committed' ? 1 : 0,
          topics: Array.from(topics, ([name, list]) => ({
            name,
            partitions: list.map(({ partition }) => ({
              partitionIndex: partition,
              currentLeaderEpoch: -1,
              timestamp,
              unknownTags: version < TAGS_SINCE ? null : tags,
            })),
            unknownTags: null,
          })),
          timeoutMs: 30_000,
        })
      },
      partitionResponses: (response: { topics: readonly { name: string; partitions: readonly FoundOffset[] }[] }) =>
        response.topics.flatMap(({ name, partitions: list }) =>
          list.map((entry) => ({ topic: name, partition: entry.partitionIndex, partitionResponse: entry })),
        ),
    }
    return await callLeaders(this.#engine, ListOffsetsRequestType, partitions, request, call)
  }
}

interface FoundOffset {
  readonly partitionIndex: number
  readonly errorCode: number
  readonly offset: number
  readonly timestamp: bigint
  readonly leaderEpoch: number
  readonly unknownTags: readonly UnknownTag[] | null
}

function hasNoOffset(result: FoundOffset | KafkaError): boolean {
  return !(result instanceof KafkaError) && result.offset < 0
}

function unsupportedPositionError(position: OffsetPosition): KafkaError {
  return new KafkaError(
    'UNSUPPORTED_VERSION',
    `the broker version does not support looking up the offset "${String(position)}"`,
    {
      errorCode: ErrorCode.UNSUPPORTED_VERSION,
      request: 'ListOffsets',
    },
  )
}
