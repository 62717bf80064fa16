/** Previews the changes that delete a topic's records. */
import { countBefore, countOf, describeRecords, fetchPositions, planTopicDeletion } from '@ottla/platform'
import { ApiError, type Call, type Preview } from '../http/route.ts'
import type { PlannedSetting } from '../plan-types.ts'

/** The id distinguishes a topic from a later one with the same name. */
export async function fetchTopicId({ kafka, path, signal }: Call): Promise<string> {
  return (await kafka.admin().topics.describe(path['topic']!, { signal }))[0]!.id
}

async function readerWarnings({ watcher, path }: Call): Promise<string[]> {
  const { groups } = await watcher.latest()
  const readers = [...groups.values()].filter(({ topics }) => topics.includes(path['topic']!))
  if (readers.length === 0) return []
  const behind = readers.filter(({ lag }) => lag?.some(({ topic, lag: records }) => topic === path['topic'] && records))
  const names =
    behind.length === 0 ? '' : ` These have unread records: ${behind.map(({ groupId }) => groupId).join(', ')}`
  return [`The topic is read by ${countOf(readers.length, 'group')}.${names}`]
}

export async function planDeletion(call: Call): Promise<Preview> {
  const { kafka, path, signal } = call
  const plan = await planTopicDeletion(kafka, path['topic']!, { signal })
  return { ...plan, warnings: await readerWarnings(call), confirmation: path['topic']! }
}

/** The first offset to keep in each partition. Without `only`, the purge covers all present records. */
export async function purgeBounds(call: Call, only: { partition: number; before: number } | null): Promise<number[]> {
  const { kafka, path, ends, signal } = call
  if (only === null) return [...(ends ?? (await fetchPositions(kafka, path['topic']!, 'end', { signal })))]
  const { partition, before } = only
  const [end] = await kafka.admin().offsets.list({ topic: path['topic']!, partition }, 'end')
  if (before <= end!.offset) return [...Array<number>(partition).fill(0), before]
  const message = `Partition ${partition} ends at offset ${end!.offset}, so nothing was deleted.`
  throw new ApiError(400, 'OFFSET_OUT_OF_RANGE', message)
}

export async function planPurge(call: Call, ends: readonly number[]): Promise<Preview> {
  const { kafka, path, signal } = call
  const name = path['topic']!
  const [id, records, described] = await Promise.all([
    fetchTopicId(call),
    countBefore(kafka, name, [...ends], { signal }),
    // A user may be allowed to delete records, but not to read the settings.
    kafka
      .admin()
      .configs.describe({ type: 'topic', name }, { keys: ['cleanup.policy'], signal })
      .catch(() => null),
  ])
  if (described?.[0]?.entries[0]?.value === 'compact') return { warnings: ['A compacted topic cannot be purged.'] }
  if (records === 0) return { warnings: ['There are no records to delete.'] }
  const effects = [`Deletes ${describeRecords(records)}. Records written after this preview are kept.`]
  return { effects, warnings: await readerWarnings(call), confirmation: name, basis: id, ends }
}

/** The settings of topics, and the brokers' defaults for them. */
const RETENTION_LIMIT = /^(?:log\.)?retention\.(?:ms|bytes)$/
const CLEANUP_POLICY = /^(?:log\.)?cleanup\.policy$/

/** A negative limit is none. The default that a reset restores is unknown, so it may be lower. */
function mayDelete({ name, before, after }: PlannedSetting): boolean {
  if (CLEANUP_POLICY.test(name)) return after?.split(',').some((policy) => !before?.includes(policy.trim())) ?? true
  const limitOf = (value: string | null): number => (!value || Number(value) < 0 ? Infinity : Number(value))
  return RETENTION_LIMIT.test(name) && (after === null || limitOf(after) < limitOf(before))
}

/** Describes the records that new settings of a topic or broker let the brokers delete. null if there are none. */
export async function describeRetentionLoss(
  call: Call,
  settings: readonly PlannedSetting[],
  cleanupPolicy: string | null,
): Promise<string | null> {
  const [first, ...others] = settings.filter(mayDelete)
  if (first === undefined) return null
  if (call.path['topic'] === undefined) return 'This can delete records of every topic that uses the default.'
  if (others.length === 0 && RETENTION_LIMIT.test(first.name) && cleanupPolicy === 'compact') return null
  const isAge = others.length === 0 && first.name === 'retention.ms' && first.after !== null
  const bound = isAge ? Math.max(0, call.clock.now() - Number(first.after)) : 'end'
  // A topic with an unavailable partition can still be reconfigured.
  const records = await countBefore(call.kafka, call.path['topic'], bound, { signal: call.signal }).catch(() => null)
  if (records === 0) return null
  return isAge
    ? `This deletes ${describeRecords(records)} that the new retention no longer covers.`
    : `This can delete some or all of the topic's records.`
}
