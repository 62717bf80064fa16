/** The state of the old source that refers to the records that a failback removes. */

import { randomUuid } from '@ottla/base'
import { minOf } from '@ottla/base/arrays'
import { type CommittedOffset, type Kafka, type OffsetRange, partial, type TopicPartition } from '@ottla/client'
import { ledgerTopicOf } from '@ottla/client/dead-letter-headers'
import { fetchBatches, isLedger, partitionName, transactionCoordinator } from '@ottla/client/internal'
import {
  AclOperation,
  batchBaseOffset,
  batchNextOffset,
  batchProducerId,
  InitProducerIdRequestType,
} from '@ottla/protocol'
import { ledgerHandoverRecord } from '../switch-records.ts'
import { isAllowedOnCluster } from '../topic-rights.ts'
import { readBatches } from './verify.ts'

/** The offsets at which the logs diverge, by topic and partition. */
export type Truncations = ReadonlyMap<string, { readonly truncateTo?: readonly number[] }>

/** Enough for the abort markers that a failover appends to one partition. */
const MARKER_FETCH_BYTES = 1 << 20

export interface GroupRewind {
  readonly groupId: string
  readonly isShareGroup: boolean
  /** Members can commit a removed offset at any time, so they must stop first. */
  readonly hasMembers: boolean
  readonly offsets: readonly CommittedOffset[]
}

/** Finds the groups that would skip the records that replace the `removed` ones. */
export async function planGroupRewinds(
  old: Kafka,
  removed: readonly OffsetRange[],
  truncations: Truncations,
): Promise<GroupRewind[]> {
  if (removed.length === 0) return []
  const { groups } = old.admin()
  const names = new Set(removed.map(partitionName))
  const isTruncated = (partition: TopicPartition): boolean => names.has(partitionName(partition))
  const rewinds: GroupRewind[] = []
  for (const { groupId, type, state } of await groups.list()) {
    const isShareGroup = type.toLowerCase() === 'share'
    const members = state === 'Empty' ? [] : (await groups.describe(groupId))[0]!.members
    const committed = (await groups.committed(groupId)).filter(isTruncated)
    const offsets = committed.flatMap((entry) => {
      const offset = Math.min(entry.offset, truncations.get(entry.topic)!.truncateTo![entry.partition]!)
      // A share group may have acknowledged removed records beyond its start offset. A reset clears that state.
      return offset < entry.offset || isShareGroup ? { ...entry, offset } : []
    })
    const hasMembers = members.some(({ assignment }) => committed.length > 0 || assignment.some(isTruncated))
    if (hasMembers || offsets.length > 0) rewinds.push({ groupId, isShareGroup, hasMembers, offsets })
  }
  return rewinds
}

export async function rewindGroups(old: Kafka, rewinds: readonly GroupRewind[]): Promise<void> {
  for (const { groupId, isShareGroup, offsets } of rewinds) {
    await old.admin().groups.commit(groupId, offsets, { isShareGroup })
  }
}

/** Returns the transactional ids with an open transaction in one of the topics. */
export async function findOpenTransactions(old: Kafka, topics: Truncations): Promise<string[]> {
  const { transactions } = old.admin()
  const ids: string[] = []
  for (const { transactionalId } of await transactions.list({ states: ['Ongoing'] })) {
    const { partitions } = await transactions.describe(transactionalId)
    if (partitions.some(({ topic }) => topics.has(topic))) ids.push(transactionalId)
  }
  return ids
}

/** Brokers silently omit the groups and transactions that the caller may not describe, so a failback misses them. */
export async function describeUnchecked(
  old: Kafka,
  removed: readonly OffsetRange[],
  topics: Truncations,
): Promise<string[]> {
  const lines: string[] = []
  if (removed.length > 0 && (await isAllowedOnCluster(old, AclOperation.DESCRIBE)) === false) {
    lines.push(
      'groups that you are not authorized to describe are not rewound, and may skip records. You need DESCRIBE on the cluster to list all groups',
    )
  }
  if (topics.size === 0) return lines
  const { transactions } = old.admin()
  const { succeeded, failed } = await partial(transactions.producers([...topics.keys()]))
  for (const [name, { code }] of failed) lines.push(`${name}: its open transactions cannot be listed (${code})`)
  const visible = new Set((await transactions.list()).map(({ producerId }) => producerId))
  for (const producer of succeeded) {
    if (producer.openSince === null || visible.has(producer.producerId)) continue
    lines.push(
      `${partitionName(producer)}: producer ${producer.producerId} has an open transaction and is not fenced, ` +
        'so its commit would be lost. Stop it, or obtain WRITE on its transactional id',
    )
  }
  return lines
}

/** Aborts the transactions. A read-only topic discards markers, so their commits would be acknowledged and lost. */
export async function fenceProducers(old: Kafka, transactionalIds: readonly string[]): Promise<void> {
  for (const transactionalId of transactionalIds) {
    const request = InitProducerIdRequestType.create({ transactionalId, transactionTimeoutMs: 1 })
    await old.engine.call(InitProducerIdRequestType, request, transactionCoordinator(transactionalId))
  }
}

/**
 * Finds the copied batches of the transactions that the failover aborted. Their commits may be among the `removed`
 * offsets, in which case the failback loses these records too.
 */
export async function findAbortedBatches(
  current: Kafka,
  old: Kafka,
  removed: readonly OffsetRange[],
): Promise<OffsetRange[]> {
  const batches: OffsetRange[] = []
  for (const { topic, partition, from: stoppedAt } of removed) {
    const at = { topic, partition }
    const offsetOf = async (kafka: Kafka, position: 'start' | 'end'): Promise<number> =>
      (await kafka.admin().offsets.list(at, position))[0]!.offset
    if (stoppedAt < (await offsetOf(current, 'start')) || stoppedAt >= (await offsetOf(current, 'end'))) continue
    const { aborted } = await fetchBatches(current.engine, at, stoppedAt, MARKER_FETCH_BYTES, { isCommitted: true })
    const cut = aborted.filter(({ firstOffset }) => firstOffset < stoppedAt)
    const starts = new Map(cut.map(({ producerId, firstOffset }) => [Number(producerId), firstOffset]))
    const from = Math.max(await offsetOf(old, 'start'), Math.min(stoppedAt, minOf(starts.values())))
    for await (const batch of readBatches(old, { ...at, from, to: stoppedAt })) {
      const baseOffset = batchBaseOffset(batch, 0)
      if (baseOffset >= (starts.get(batchProducerId(batch, 0)) ?? Infinity)) {
        batches.push({ ...at, from: baseOffset, to: batchNextOffset(batch, 0) })
      }
    }
  }
  return batches
}

/** A dead letter ledger that was never mirrored is not truncated, so it must forget the removed offsets. */
export async function trimLocalLedgers(old: Kafka, truncations: Truncations): Promise<void> {
  const ids = new Map((await old.admin().topics.list()).map(({ name, id }) => [name, id]))
  for (const [topic, { truncateTo: ends = [] }] of truncations) {
    const ledger = ledgerTopicOf(topic)
    if (!ids.has(ledger) || truncations.has(ledger) || !(await isLedger(old.engine, ledger))) continue
    const id = ids.get(topic)!
    await using producer = old.producer()
    await producer.send(ledger, {
      partition: 0,
      ...ledgerHandoverRecord(randomUuid(old.engine.world.random), { from: id, to: id, ends }),
    })
  }
}
