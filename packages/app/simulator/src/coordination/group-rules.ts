/**
 * Checks the committed records of the group coordinators, batch by batch. A coordinator writes all records of one
 * decision in one batch.
 */

import { maxOf, pushAll } from '@ottla/base/arrays'
import type { GroupRecord } from '@ottla/coordinator'
import type { GroupMetadataValue } from '@ottla/protocol'
import type { CoordinationRules } from './coordination-rules.ts'
import { type ConsumerGroup, partitionsOf, ReplayedGroups, topicsOf } from './replayed-groups.ts'

/** The name of a topic, and the number of partitions with which it was created. */
export type FindTopic = (topicId: string) => { readonly topic: string; readonly partitions: number } | undefined

const STABLE = 0

export class GroupRules {
  readonly #rules: CoordinationRules
  readonly #findTopic: FindTopic
  readonly #groups = new ReplayedGroups()

  /** Members with the consumer protocol must read only topics that nobody deletes. */
  constructor(rules: CoordinationRules, findTopic: FindTopic) {
    this.#rules = rules
    this.#findTopic = findTopic
  }

  onStateCommitted(records: readonly GroupRecord[]): void {
    for (const record of records) {
      this.#checkChange(record, records)
      this.#groups.replay(record, -1)
    }
    for (const groupId of new Set(records.flatMap(({ kind, group }) => (kind === 'consumer' ? [group] : [])))) {
      const group = this.#groups.consumer.get(groupId)
      if (group === undefined) continue
      this.#checkMembers(groupId, group)
      // A classic group that changes its protocol keeps the assignment of its leader.
      const isUpgrade = records.some(({ kind }) => kind === 'classic')
      const hasNewTarget = records.some(
        (record) => record.kind === 'consumer' && record.record.type === 'ConsumerGroupTargetAssignmentMetadata',
      )
      if (hasNewTarget && !isUpgrade) this.#checkTarget(groupId, group)
    }
  }

  #checkChange(record: GroupRecord, batch: readonly GroupRecord[]): void {
    const { group: groupId } = record
    const group = this.#groups.consumer.get(groupId)
    if (record.kind === 'classic' && record.value !== null) this.#checkGeneration(groupId, record.value)
    if (record.kind === 'offset' && record.value === null && group !== undefined) {
      const isRead = [...group.members.values()].some((member) => topicsOf(group, member).includes(record.topic))
      this.#rules.must('G11', !isRead, () => `${groupId} loses its offset for ${record.topic}-${record.partition}`)
    }
    if (record.kind !== 'consumer' || record.record.value !== null) return
    const { type, key } = record.record
    if (type !== 'ConsumerGroupMemberMetadata') return
    const text = (): string => `${groupId} removes ${key.memberId}`
    this.#rules.must('G8', group?.members.has(key.memberId) === true, () => `${text()}, which is no member`)
    // A consumer group also ends when it becomes a classic group.
    const isDeletion =
      batch.some(
        (record) =>
          record.kind === 'consumer' &&
          record.group === groupId &&
          record.record.type === 'ConsumerGroupMetadata' &&
          record.record.value === null,
      ) && !batch.some((record) => record.kind === 'classic' && record.value !== null)
    this.#rules.must('G11', !isDeletion, () => `${text()}, because the group is deleted`)
  }

  #checkGeneration(groupId: string, next: GroupMetadataValue): void {
    const { generation, leader, members } = next
    const text = (): string => `generation ${generation} of ${groupId} has the leader ${leader}`
    this.#rules.must('G3', members.length === 0 || leaderOf(next) !== undefined, text)
    const before = this.#groups.classic.get(groupId)
    if (before?.generation === generation && before.members.length > 0) {
      this.#rules.must('G3', leaderOf(before) === leaderOf(next), () => `${text()}, after ${before.leader}`)
    }
    this.#checkInstances(
      groupId,
      members.map(({ groupInstanceId }) => groupInstanceId),
    )
  }

  #checkInstances(groupId: string, instanceIds: readonly (string | null)[]): void {
    const duplicate = findDuplicate(instanceIds.filter((id) => id !== null))
    this.#rules.must('G7', duplicate === undefined, () => `${groupId} has two members with ${duplicate}`)
  }

  #checkMembers(groupId: string, { epoch, targetEpoch, members, assignments, targets }: ConsumerGroup): void {
    this.#checkInstances(
      groupId,
      [...members.values()].map(({ instanceId }) => instanceId),
    )
    const epochs = (): string => `${groupId} has the epoch ${epoch} and the target epoch ${targetEpoch}`
    this.#rules.must('G6', (targetEpoch ?? 0) <= (epoch ?? 0), epochs)
    const owned: string[] = []
    for (const [memberId, { memberEpoch, state, assignedPartitions, partitionsPendingRevocation }] of assignments) {
      const held = [...assignedPartitions, ...partitionsPendingRevocation]
      pushAll(owned, partitionsOf(held))
      const text = (): string => `${epochs()}, and ${memberId} has the epoch ${memberEpoch}`
      this.#rules.must('G6', members.has(memberId) && memberEpoch <= (targetEpoch ?? 0), text)
      // A static member that is away has a negative epoch, and has its partitions since epoch 0.
      const latestAssignmentEpoch = Math.max(0, maxOf(held.flatMap(({ assignmentEpochs }) => assignmentEpochs ?? [])))
      this.#rules.must(
        'G6',
        latestAssignmentEpoch <= Math.max(0, memberEpoch),
        () => `${text()} and a partition since ${latestAssignmentEpoch}`,
      )
      if (state !== STABLE || memberEpoch !== epoch) continue
      const [actual, target] = [partitionsOf(held).sort().join(), (targets.get(memberId) ?? []).toSorted().join()]
      this.#rules.must('G6', actual === target, () => `${text()} and is stable with [${actual}] instead of [${target}]`)
    }
    const duplicate = findDuplicate(owned)
    this.#rules.must('G4', duplicate === undefined, () => `two members of ${groupId} have ${duplicate}`)
  }

  /**
   * The coordinator may not know the newest topics and partitions yet. So a topic is missing as a whole, or has at
   * least its first partitions.
   */
  #checkTarget(groupId: string, group: ConsumerGroup): void {
    const text = (): string => `target ${group.targetEpoch} of ${groupId}`
    const all = [...group.targets.values()].flat()
    const duplicate = findDuplicate(all)
    this.#rules.must('G5', duplicate === undefined, () => `${text()} has ${duplicate} twice`)
    for (const [topicId, partitions] of Map.groupBy(all, topicIdOf)) {
      const count = Math.max(partitions.length, this.#findTopic(topicId)?.partitions ?? 0)
      const missing = Array.from({ length: count }, (_, n) => `${topicId}/${n}`).find(
        (partition) => !all.includes(partition),
      )
      this.#rules.must('G5', missing === undefined, () => `${text()} lacks ${missing}`)
    }
    for (const [memberId, partitions] of group.targets) {
      const member = group.members.get(memberId)
      const topics = member === undefined ? [] : topicsOf(group, member)
      const other = partitions.find((partition) => !topics.includes(this.#findTopic(topicIdOf(partition))?.topic ?? ''))
      this.#rules.must('G5', other === undefined, () => `${text()} gives ${other} to ${memberId}`)
    }
  }
}

/** A static member that comes back with another member id is the same leader. */
function leaderOf({ leader, members }: GroupMetadataValue): string | undefined {
  const member = members.find(({ memberId }) => memberId === leader)
  return member?.groupInstanceId ?? member?.memberId
}

function topicIdOf(partition: string): string {
  return partition.split('/')[0]!
}

function findDuplicate(texts: readonly string[]): string | undefined {
  return texts.find((text, index) => texts.indexOf(text) !== index)
}
