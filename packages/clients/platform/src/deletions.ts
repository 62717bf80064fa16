/** Previews deletions, so that the console and the command line ask the same questions. */
import { type AdminCallOptions, type Kafka, KafkaError, type OffsetPosition } from '@ottla/client'

/** A partition without a leader must not keep the user waiting. */
const TIMEOUT_MS = 5000

export interface DeletionPlan {
  /** Empty if the deletion is impossible. `warnings` then gives the reason. */
  readonly effects: readonly string[]
  readonly warnings: readonly string[]
  /** The facts that must be the same when the plan is confirmed, as JSON. */
  readonly basis: unknown
}

/** `1,819 records`. A plan never rounds. */
export function countOf(amount: number, noun: string): string {
  return `${amount.toLocaleString('en')} ${noun}${amount === 1 ? '' : 's'}`
}

/** A count of offsets is an upper bound, because transaction markers and compacted records also occupy them. */
export function describeRecords(count: number | null): string {
  return count === null ? 'an unknown number of records' : `${count > 1 ? 'up to ' : ''}${countOf(count, 'record')}`
}

/** Indexed by partition. */
export async function fetchPositions(
  kafka: Kafka,
  topic: string,
  position: OffsetPosition,
  options: AdminCallOptions,
): Promise<number[]> {
  const found = await kafka.admin().offsets.list(topic, position, { ...options, totalTimeoutMs: TIMEOUT_MS })
  return found.sort((a, b) => a.partition - b.partition).map(({ offset }) => offset)
}

/** The number of offsets before a position, or before the offsets in a list that is indexed by partition. */
export async function countBefore(
  kafka: Kafka,
  topic: string,
  bound: OffsetPosition | number[],
  options: AdminCallOptions,
): Promise<number> {
  const ends = Array.isArray(bound) ? bound : await fetchPositions(kafka, topic, bound, options)
  const starts = await fetchPositions(kafka, topic, 'start', options)
  return starts.reduce((sum, start, index) => sum + Math.max(0, (ends[index] ?? 0) - start), 0)
}

export async function planTopicDeletion(
  kafka: Kafka,
  topic: string,
  options: AdminCallOptions = {},
): Promise<DeletionPlan> {
  const [[described], records] = await Promise.all([
    kafka.admin().topics.describe(topic, options),
    // A topic with an unavailable partition can still be deleted.
    countBefore(kafka, topic, 'end', options).catch(() => null),
  ])
  // The count of a busy topic changes all the time, so only its first record invalidates the plan.
  const basis = [described!.id, records === 0]
  return { effects: [`Deletes the topic and ${describeRecords(records)}.`], warnings: [], basis }
}

export async function planGroupDeletion(
  kafka: Kafka,
  groupId: string,
  options: AdminCallOptions = {},
): Promise<DeletionPlan> {
  const { groups } = kafka.admin()
  const { members } = (await groups.describe(groupId, options))[0]!
  if (members.length > 0) {
    return { effects: [], warnings: [`Stop its ${countOf(members.length, 'member')} first.`], basis: null }
  }
  const topics = [...new Set((await groups.committed(groupId, options)).map(({ topic }) => topic))].sort()
  const effects = [`Deletes the group and its offsets in ${countOf(topics.length, 'topic')}.`]
  return { effects, warnings: [], basis: topics }
}

/** Rejects with RESOURCE_NOT_FOUND. */
export async function planUserDeletion(kafka: Kafka, name: string): Promise<DeletionPlan> {
  const found = (await kafka.admin().users.list()).find((user) => user.name === name)
  if (found === undefined) throw new KafkaError('RESOURCE_NOT_FOUND', `user "${name}" does not exist`)
  const mechanisms = found.credentials.map(({ mechanism }) => mechanism.toUpperCase()).sort()
  return {
    effects: [`Deletes the password for ${mechanisms.join(' and ')}.`],
    warnings: ['Its ACLs and quotas remain, and apply to any new user with this name.'],
    basis: mechanisms,
  }
}
