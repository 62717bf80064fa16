import { createListOffsetsRequest, ErrorCode, ListOffsetsRequestType } from '@ottla/protocol'
import { callLeaders } from '../engine/call-leaders.ts'
import type { Engine } from '../engine/engine.ts'
import { KafkaError } from '../errors.ts'
import type { AssignedPartition } from './assigned-partition.ts'
import { type FetchSettings, resetPolicyOf, type StartOffset } from './options.ts'

const LATEST = -1n
const EARLIEST = -2n

/**
 * Finds the offsets for `earliest`, `latest` and times, and sets the partitions to them. Returns the partitions that
 * failed with a retriable error.
 */
export async function resolveOffsets(
  engine: Engine,
  partitions: readonly AssignedPartition[],
  settings: FetchSettings,
): Promise<AssignedPartition[]> {
  const requested = partitions.map((assigned) => {
    const { topic, partition, progress } = assigned
    return { assigned, topic, partition, version: progress.version, timestamp: timestampOf(assigned, settings) }
  })
  const found = await listOffsets(engine, requested, settings.isolationLevel)
  // There is no record with this time or a later one, so begin with the next new record.
  const atEnd = requested.filter((_, i) => isFound(found[i]!) && found[i].offset < 0)
  const ends = await listOffsets(
    engine,
    atEnd.map((partition) => ({ ...partition, timestamp: LATEST })),
    settings.isolationLevel,
  )
  const endOf = new Map(atEnd.map((partition, i) => [partition, ends[i]!]))
  const failed: AssignedPartition[] = []
  for (const [i, entry] of requested.entries()) {
    const result = endOf.get(entry) ?? found[i]!
    if (!entry.assigned.progress.isCurrent(entry.version)) continue
    if (isFound(result)) seekToResolved(engine, entry.assigned, result.offset)
    else if (result.retriable) failed.push(entry.assigned)
    else throw result
  }
  return failed
}

function seekToResolved(engine: Engine, assigned: AssignedPartition, to: number): void {
  const { topic, partition, outOfRange: from } = assigned
  assigned.seek(to)
  if (from < 0) return
  const effect = to > from ? `skips ${to - from} offsets` : 'may read records again'
  const message = `the consumer's offset is out of range, so it applies \`autoOffsetReset\` and ${effect}`
  engine.world.logger.log('warn', message, { topic, partition, from, to })
}

/** Returns offsets by time. The special times -1 and -2 mean the end and the start. */
export function listOffsets(
  engine: Engine,
  partitions: readonly { readonly topic: string; readonly partition: number; readonly timestamp: bigint }[],
  isolationLevel: FetchSettings['isolationLevel'],
): Promise<({ readonly errorCode: number; readonly offset: number; readonly timestamp: bigint } | KafkaError)[]> {
  if (partitions.length === 0) return Promise.resolve([])
  return callLeaders(engine, ListOffsetsRequestType, partitions, {
    body: (topics) =>
      createListOffsetsRequest({
        replicaId: -1,
        isolationLevel: isolationLevel === 'read_committed' ? 1 : 0,
        topics: Array.from(topics, ([name, requested]) => ({
          name,
          partitions: requested.map(({ partition, timestamp }) => ({
            partitionIndex: partition,
            currentLeaderEpoch: -1,
            timestamp,
            unknownTags: null,
          })),
          unknownTags: null,
        })),
      }),
    *partitionResponses(response) {
      for (const { name, partitions } of response.topics) {
        for (const entry of partitions) yield { topic: name, partition: entry.partitionIndex, partitionResponse: entry }
      }
    },
  })
}

function timestampOf({ start, topic, partition }: AssignedPartition, settings: FetchSettings): bigint {
  const position = start === 'reset' ? resetPolicyOf(settings, topic) : (start as Exclude<StartOffset, number>)
  if (position === 'earliest') return EARLIEST
  if (position === 'latest') return LATEST
  if (typeof position === 'object') return BigInt(position.timestamp)
  const message =
    `topic "${topic}" partition ${partition}: there is no committed offset, or it is out of range, and \`autoOffsetReset\` ` +
    'is `none`. Seek to an offset, or set `autoOffsetReset` to `earliest` or `latest`.'
  throw new KafkaError('OFFSET_OUT_OF_RANGE', message, { errorCode: ErrorCode.OFFSET_OUT_OF_RANGE, topic, partition })
}

function isFound<A extends { readonly offset: number }>(result: A | KafkaError): result is A {
  return !(result instanceof KafkaError)
}
