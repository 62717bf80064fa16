/**
 * Compares the state of a shard that has just been loaded with a replay of all its committed batches. The cleaner has
 * removed none of those.
 */
import { type GroupShard, groupRecordCodec, STATE_LOSS_RECORD, transactionRecordCodec } from '@ottla/coordinator'
import type { TransactionShard } from '@ottla/coordinator/simulation'
import type { Batch } from './committed-batches.ts'
import { partitionsOf, ReplayedGroups, setOrDelete } from './replayed-groups.ts'
import { formatState, stateAfterLoss, type TransactionState } from './transaction-rules.ts'

export const transactionCodec: ReturnType<typeof transactionRecordCodec> = transactionRecordCodec(() => 2)

/** The first difference as a text, or null. */
export function differenceOfGroups({ state }: Pick<GroupShard, 'state'>, batches: readonly Batch[]): string | null {
  const log = new ReplayedGroups()
  for (const { producerId, marker, records } of batches) {
    if (marker !== null) log.endTransaction(producerId, marker.committed)
    for (const { key, value } of records) log.replay(groupRecordCodec.decode(key, value)!, producerId)
  }
  const inLog = [
    ...[...log.offsets].map(([key, { offset }]) => `offset ${key} ${offset}`),
    ...[...log.pending.values()].flatMap((offsets) => [...offsets.keys()].map((key) => `open offset ${key}`)),
    ...describeClassicGroup(log.classic),
    ...[...log.consumer].flatMap(([groupId, { epoch, targetEpoch, members, targets, assignments }]) => [
      `${groupId} ${epoch} ${targetEpoch ?? 0} ${joinSorted(members.keys())}`,
      ...[...targets].map(([memberId, partitions]) => `target ${memberId} ${joinSorted(partitions)}`),
      ...[...assignments].map(
        ([memberId, member]) =>
          `member ${memberId} ${member.memberEpoch} ${joinSorted(partitionsOf(member.assignedPartitions))}`,
      ),
    ]),
  ]
  const loaded = [
    ...[...state.offsets.entries()].map(
      (commit) => `offset ${commit.group} ${commit.topic}-${commit.partition} ${commit.committed.value.offset}`,
    ),
    ...[...state.pendingOffsets()].map(({ group, topic, partition }) => `open offset ${group} ${topic}-${partition}`),
    ...describeClassicGroup(state.classic),
    ...[...state.consumer].flatMap(([groupId, { epoch, assignmentEpoch, members, targets, assignments }]) => [
      `${groupId} ${epoch} ${assignmentEpoch} ${joinSorted(members.keys())}`,
      ...[...targets].map(([memberId, partitions]) => `target ${memberId} ${joinSorted(partitions)}`),
      ...[...assignments].map(
        ([memberId, assignment]) => `member ${memberId} ${assignment.epoch} ${joinSorted(assignment.assigned.keys())}`,
      ),
    ]),
  ]
  return differenceOf(loaded, inLog)
}

/** The first difference as a text, or null. */
export function differenceOfTransactions(
  { transactions }: { readonly transactions: Pick<TransactionShard['transactions'], 'entries'> },
  batches: readonly Batch[],
): string | null {
  const description = (steps: Iterable<[string, TransactionState]>): string[] =>
    Array.from(steps, ([id, step]) => `${id} ${formatState(step)}`)
  return differenceOf(description(transactions.entries()), description(replayTransactions(batches)))
}

/** By transactional id. */
export function replayTransactions(batches: readonly Batch[]): Map<string, TransactionState> {
  const states = new Map<string, TransactionState>()
  for (const { key, value } of batches.flatMap(({ records }) => records)) {
    const record = transactionCodec.decode(key, value)!
    if (record.transactionalId === STATE_LOSS_RECORD.transactionalId) {
      for (const [id, state] of states) states.set(id, stateAfterLoss(state))
    }
    setOrDelete(states, record.transactionalId, record.value)
  }
  return states
}

type Generation = { readonly generation: number; readonly members: readonly { readonly memberId: string }[] }

/** A group that has only offsets has no generation. */
function describeClassicGroup(groups: Iterable<[string, Generation | null]>): string[] {
  return [...groups].flatMap(([groupId, value]) =>
    value === null
      ? []
      : [`classic ${groupId} ${value.generation} ${joinSorted(value.members.map(({ memberId }) => memberId))}`],
  )
}

function differenceOf(loaded: readonly string[], inLog: readonly string[]): string | null {
  const extra = loaded.find((fact) => !inLog.includes(fact))
  const missing = inLog.find((fact) => !loaded.includes(fact))
  if (extra === undefined && missing === undefined) return null
  return `the coordinator has "${extra ?? 'nothing'}", and the log has "${missing ?? 'nothing'}"`
}

function joinSorted(texts: Iterable<string>): string {
  return [...texts].sort().join()
}
