/** Detects records that wait in retry topics after the option that reads them was removed. */
import { fetchCommittedOffsets } from '../admin/committed.ts'
import { Offsets } from '../admin/offsets.ts'
import { partial } from '../admin/partial.ts'
import { partitionName } from '../admin/partitions.ts'
import { redriveTopicOf } from '../dead-letters/headers.ts'
import type { Engine } from '../engine/engine.ts'
import { KafkaError, toError } from '../errors.ts'

const METADATA_PREFIX = 'retries-of:'
/** Keeps the metadata below the broker's default limit of 4,096 bytes. */
const MAX_SOURCE_TOPICS = 16
const LOOKUP = { totalTimeoutMs: 5000 }

/**
 * The metadata of commits in a retry topic. It tells such a topic from an application's own topic with a similar name,
 * and exempts members of the group that read unrelated topics.
 */
export function retryCommitMetadata(sourceTopics: readonly string[]): string {
  return METADATA_PREFIX + sourceTopics.slice(0, MAX_SOURCE_TOPICS).join(',')
}

function sourceTopicsOf(metadata: string): string[] {
  return metadata.startsWith(METADATA_PREFIX) ? metadata.slice(METADATA_PREFIX.length).split(',') : []
}

/**
 * Returns an error if retries of the `subscribed` topics wait in a topic that is not among them. Never rejects, because
 * a failed check must not stop a consumer that may never have used `retry`.
 */
export async function checkStrandedRetries(
  engine: Engine,
  groupId: string,
  subscribed: readonly string[],
): Promise<KafkaError | null> {
  const topics = await findStrandedTopics(engine, groupId, new Set(subscribed)).catch((error: unknown): string[] => {
    const reason = toError(error).message
    engine.world.logger.log('info', 'failed to check for unread retry topics', { groupId, reason })
    return []
  })
  if (topics.length === 0) return null
  const remedy = topics.includes(redriveTopicOf(groupId))
    ? 'Restore the previous `retry` option'
    : 'Set `retry: {}`, or restore the previous `retry` option,'
  const message =
    `group "${groupId}" has unprocessed records in "${topics.join('", "')}", which this consumer no longer reads. ` +
    `${remedy} until they are processed. To discard them, delete the group's offsets for these topics`
  return new KafkaError('INVALID_ARGUMENT', message, { topic: topics[0] })
}

async function findStrandedTopics(engine: Engine, groupId: string, subscribed: ReadonlySet<string>): Promise<string[]> {
  // The broker omits topics that this user may not describe, so no further ACL is needed.
  const { succeeded: committed } = await partial(fetchCommittedOffsets(engine, groupId, LOOKUP))
  const unread = committed.filter(
    ({ topic, metadata }) => !subscribed.has(topic) && sourceTopicsOf(metadata).some((name) => subscribed.has(name)),
  )
  if (unread.length === 0) return []
  const list = async (position: 'start' | 'end'): Promise<Map<string, number>> => {
    const { succeeded } = await partial(
      new Offsets(engine).list(unread, position, { ...LOOKUP, isolation: 'committed' }),
    )
    return new Map(succeeded.map((found) => [partitionName(found), found.offset]))
  }
  const [starts, ends] = await Promise.all([list('start'), list('end')])
  const lagging = unread.filter((commit) => {
    const name = partitionName(commit)
    return (ends.get(name) ?? 0) > Math.max(commit.offset, starts.get(name) ?? 0)
  })
  return [...new Set(lagging.map(({ topic }) => topic))]
}
