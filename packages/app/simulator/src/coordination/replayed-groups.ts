/**
 * The groups and offsets in one partition of `__consumer_offsets`. This is a slow and obvious replay that shares no
 * code with the coordinator.
 */
import type { GroupRecord } from '@ottla/coordinator'
import type {
  ConsumerGroupCurrentMemberAssignmentValue,
  ConsumerGroupMemberMetadataValue,
  GroupMetadataValue,
} from '@ottla/protocol'

export interface ConsumerGroup {
  epoch: number | null
  targetEpoch: number | null
  readonly members: Map<string, ConsumerGroupMemberMetadataValue>
  /** By member id. A partition is the string `topic id/partition`. */
  readonly targets: Map<string, readonly string[]>
  readonly assignments: Map<string, ConsumerGroupCurrentMemberAssignmentValue>
  /** The topics that match each pattern. */
  readonly patterns: Map<string, readonly string[]>
}

interface Offset {
  readonly offset: bigint
  /** Increases with the record's offset in the log. */
  readonly logOrder: number
}

export class ReplayedGroups {
  readonly classic: Map<string, GroupMetadataValue> = new Map()
  readonly consumer: Map<string, ConsumerGroup> = new Map()
  /** By the string `group topic-partition`. */
  readonly offsets: Map<string, Offset> = new Map()
  /** The offsets in open transactions, by producer id. */
  readonly pending: Map<number, Map<string, Offset>> = new Map()
  #nextSequence = 0

  /** `producerId` is -1 outside a transaction. Ignores share groups and streams groups. */
  replay(record: GroupRecord, producerId: number): void {
    if (record.kind === 'classic') {
      setOrDelete(this.classic, record.group, record.value)
    } else if (record.kind === 'consumer') {
      this.#replayConsumer(record)
    } else if (record.kind === 'offset') {
      const key = `${record.group} ${record.topic}-${record.partition}`
      if (record.value === null) {
        for (const table of [this.offsets, ...this.pending.values()]) table.delete(key)
        return
      }
      if (producerId >= 0 && !this.pending.has(producerId)) this.pending.set(producerId, new Map())
      const table = this.pending.get(producerId) ?? this.offsets
      table.set(key, { offset: record.value.offset, logOrder: this.#nextSequence++ })
    }
  }

  endTransaction(producerId: number, committed: boolean): void {
    for (const [key, offset] of this.pending.get(producerId) ?? []) {
      if (committed && offset.logOrder > (this.offsets.get(key)?.logOrder ?? -1)) this.offsets.set(key, offset)
    }
    this.pending.delete(producerId)
  }

  #replayConsumer({ group: groupId, record }: Extract<GroupRecord, { kind: 'consumer' }>): void {
    const group: ConsumerGroup = this.consumer.get(groupId) ?? {
      epoch: null,
      targetEpoch: null,
      members: new Map(),
      targets: new Map(),
      assignments: new Map(),
      patterns: new Map(),
    }
    this.consumer.set(groupId, group)
    switch (record.type) {
      case 'ConsumerGroupMetadata':
        group.epoch = record.value?.epoch ?? null
        if (record.value === null) this.consumer.delete(groupId)
        return
      case 'ConsumerGroupTargetAssignmentMetadata':
        group.targetEpoch = record.value?.assignmentEpoch ?? null
        return
      case 'ConsumerGroupMemberMetadata':
        return setOrDelete(group.members, record.key.memberId, record.value)
      case 'ConsumerGroupTargetAssignmentMember':
        return setOrDelete(
          group.targets,
          record.key.memberId,
          record.value && partitionsOf(record.value.topicPartitions),
        )
      case 'ConsumerGroupCurrentMemberAssignment':
        return setOrDelete(group.assignments, record.key.memberId, record.value)
      case 'ConsumerGroupRegularExpression':
        return setOrDelete(group.patterns, record.key.regularExpression, record.value?.topics ?? null)
      case 'ConsumerGroupPartitionMetadata':
        return
    }
  }
}

/** The strings `topic id/partition`. */
export function partitionsOf(
  topics: readonly { readonly topicId: string; readonly partitions: readonly number[] }[],
): string[] {
  return topics.flatMap(({ topicId, partitions }) => partitions.map((partition) => `${topicId}/${partition}`))
}

/** The names of the topics that a member subscribes to. */
export function topicsOf({ patterns }: ConsumerGroup, member: ConsumerGroupMemberMetadataValue): string[] {
  return [...member.subscribedTopicNames, ...(patterns.get(member.subscribedTopicRegex ?? '') ?? [])]
}

export function setOrDelete<V>(map: Map<string, V>, key: string, value: V | null): void {
  if (value === null) map.delete(key)
  else map.set(key, value)
}
