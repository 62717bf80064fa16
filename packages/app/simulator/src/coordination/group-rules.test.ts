/** Each rule gets correct and broken logs. This proves that it can fail. */
import { type GroupRecord, groupRecordCodec } from '@ottla/coordinator'
import { GroupState } from '@ottla/coordinator/simulation'
import {
  createConsumerGroupCurrentMemberAssignmentValue,
  createConsumerGroupMemberMetadataValue,
  createGroupMetadataValue,
  createGroupMetadataValueMemberMetadata,
  createOffsetCommitValue,
} from '@ottla/protocol'
import { expect, it } from 'vitest'
import { RuleViolations } from '../broken-rules.ts'
import type { Batch } from './committed-batches.ts'
import { COORDINATION_RULES } from './coordination-rules.ts'
import { GroupRules } from './group-rules.ts'
import { differenceOfGroups, differenceOfTransactions, transactionCodec } from './loaded-state.ts'

/** The topic `t` has two partitions. */
const TOPIC_ID = 'AAAAAAAAAAAAAAAAAAAAAQ'

function consumer(type: string, memberId: string, value: object | null): GroupRecord {
  const record = { type: `ConsumerGroup${type}`, key: { groupId: 'g', memberId }, version: 0, value }
  return { kind: 'consumer', group: 'g', record } as GroupRecord
}

const epochs = (epoch: number, assignmentEpoch = epoch): GroupRecord[] => [
  consumer('Metadata', '', { epoch }),
  consumer('TargetAssignmentMetadata', '', { assignmentEpoch }),
]

const member = (id: string, instanceId: string | null = null, topic = 't'): GroupRecord =>
  consumer('MemberMetadata', id, createConsumerGroupMemberMetadataValue({ instanceId, subscribedTopicNames: [topic] }))

const target = (id: string, ...partitions: number[]): GroupRecord =>
  consumer('TargetAssignmentMember', id, { topicPartitions: [{ topicId: TOPIC_ID, partitions }] })

function has(id: string, memberEpoch: number, partitions: number[], since = 1): GroupRecord {
  const topic = { topicId: TOPIC_ID, partitions, assignmentEpochs: partitions.map(() => since), unknownTags: null }
  const value = createConsumerGroupCurrentMemberAssignmentValue({ memberEpoch, assignedPartitions: [topic] })
  return consumer('CurrentMemberAssignment', id, value)
}

const isDeleting = (id: string): GroupRecord => consumer('MemberMetadata', id, null)

function offset(topic: string, committed: bigint | null): GroupRecord {
  const value = committed === null ? null : createOffsetCommitValue({ offset: committed })
  return { kind: 'offset', group: 'g', topic, partition: 0, value }
}

function generation(number: number, leader: string): GroupRecord {
  const members = ['a', 'b'].map((memberId) => createGroupMetadataValueMemberMetadata({ memberId }))
  return { kind: 'classic', group: 'g', value: createGroupMetadataValue({ generation: number, leader, members }) }
}

/** The names of the rules that the batch breaks in a group with the members `a` and `b`. */
function brokenBy(batch: readonly GroupRecord[]): string[] {
  const broken = new RuleViolations(COORDINATION_RULES)
  const rules = new GroupRules(broken, () => ({ topic: 't', partitions: 2 }))
  rules.onStateCommitted([member('a'), member('b'), target('a', 0), target('b', 1), ...epochs(2)])
  rules.onStateCommitted(batch)
  return broken.violations.map(({ invariant }) => invariant)
}

it.each([
  [
    'G3',
    'a generation has two leaders',
    [generation(1, 'a'), generation(2, 'b')],
    [generation(1, 'a'), generation(1, 'b')],
  ],
  ['G3', 'the leader is no member', [generation(1, 'a')], [generation(1, 'c')]],
  ['G4', 'two members have a partition', [has('a', 1, [0]), has('b', 2, [1])], [has('a', 1, [1]), has('b', 2, [1])]],
  ['G5', 'the target has a partition twice', epochs(3), [target('a', 0, 1), ...epochs(3)]],
  ['G5', 'the target lacks a partition', [target('b', 1, 2), ...epochs(3)], [target('b'), ...epochs(3)]],
  ['G5', 'a member gets another topic', [member('a', null, 'u')], [member('a', null, 'u'), ...epochs(3)]],
  ['G6', 'the target is ahead of the group', epochs(4, 3), epochs(3, 4)],
  ['G6', 'a member is ahead of the target', [has('a', 2, [0])], [has('a', 3, [0])]],
  ['G6', 'a partition is ahead of its member', [has('a', 1, [0], 1)], [has('a', 1, [0], 2)]],
  ['G6', 'a stable member lacks its target', [has('a', 1, [])], [has('a', 2, [])]],
  ['G7', 'an instance id has two members', [member('a', 'i'), member('b', 'j')], [member('a', 'i'), member('b', 'i')]],
  ['G8', 'a member is removed twice', [isDeleting('a')], [isDeleting('a'), isDeleting('a')]],
  ['G11', 'the offset of a topic in use expires', [offset('u', null)], [offset('t', null)]],
  [
    'G11',
    'a group with members is deleted',
    [isDeleting('a'), isDeleting('b')],
    [isDeleting('a'), isDeleting('b'), consumer('Metadata', '', null)],
  ],
])('%s finds that %s', (rule, _, sound, broken) => {
  expect(brokenBy(sound)).toEqual([])
  expect(brokenBy(broken)).toContain(rule)
})

function batchOf(records: Batch['records']): Batch {
  return { baseOffset: 0, endOffset: records.length, producerId: -1, producerEpoch: -1, marker: null, records }
}

it('G9 finds that a coordinator has missed a tombstone', () => {
  const records = [offset('t', 7n), offset('t', null)]
  const log = [batchOf(records.map((record) => groupRecordCodec.encode(record)))]
  const state = new GroupState()
  state.replay(0, records[0]!, -1)
  expect(differenceOfGroups({ state }, log)).toContain('offset g t-0 7')
  state.replay(1, records[1]!, -1)
  expect(differenceOfGroups({ state }, log)).toBeNull()
})

it('T12 finds that a coordinator has loaded an old state', () => {
  const ids = { producerId: 1, previousProducerId: 1, nextProducerId: -1, lastProducerEpoch: -1 }
  const rest = { timeoutMs: 1, partitions: new Map(), startMs: -1, lastUpdateMs: 0, clientVersion: 2 }
  const [old, next] = [0, 1].map((producerEpoch) => ({ status: 'Empty' as const, producerEpoch, ...ids, ...rest }))
  const log = [batchOf([old!, next!].map((value) => transactionCodec.encode({ transactionalId: 'id', value })))]
  expect(differenceOfTransactions({ transactions: new Map([['id', next!]]) }, log)).toBeNull()
  expect(differenceOfTransactions({ transactions: new Map([['id', old!]]) }, log)).toContain('Empty 1/0')
})
