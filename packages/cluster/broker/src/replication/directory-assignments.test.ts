import {
  DIRECTORY_INCOMPLETE,
  DIRECTORY_LOST,
  DIRECTORY_UNVERIFIED,
  LEADER_NONE,
  type MetadataDelta,
  type PartitionRegistration,
  type TopicsDelta,
} from '@ottla/metadata'
import {
  type AssignReplicasToDirsRequest,
  ErrorCode,
  encodeReplicaCondition,
  encodeReplicaLogEnd,
} from '@ottla/protocol'
import { expect, it, vi } from 'vitest'
import { TestNode } from '../handler.test-support.ts'
import { append, makeTopic, partitionOf } from '../topics.test-support.ts'
import { DirectoryAssignments } from './directory-assignments.ts'
import { batch, EPOCH, registration, TOPIC } from './partition.test-support.ts'

const OWN = 'own-directory-00000000'
const OTHER = 'other-directory-000000'
const LEADERLESS = { leader: LEADER_NONE, isr: [] }

/** Broker 1 has one record, and follows broker 2. `directory` is what the metadata says about its replica. */
async function setUp(directory: string, changes: Partial<PartitionRegistration> = {}, missing: string[] = []) {
  const node = await TestNode.start()
  await makeTopic(node, TOPIC)
  await append(node, TOPIC, batch(['a']))
  const partition = partitionOf(node, TOPIC)
  const following = { replicas: [1, 2], directories: [directory, OTHER], leader: 2, isr: [1, 2], partitionEpoch: 9 }
  partition.becomeFollower(registration({ ...following, ...changes }))
  const reports: AssignReplicasToDirsRequest['directories'][number][] = []
  vi.spyOn(node.broker.controller, 'send').mockImplementation(async (_type, request) => {
    reports.push(...(request as AssignReplicasToDirsRequest).directories)
    return { errorCode: ErrorCode.NONE }
  })
  const assignments = new DirectoryAssignments(node.broker, () => OWN, missing)
  return {
    node,
    log: partition.log!,
    assignments,
    register: () => node.clock.drive(assignments.registered()),
    async update(later: Partial<PartitionRegistration>): Promise<void> {
      partition.becomeFollower({ ...partition.registration, ...later })
      assignments.changed({ topic: TOPIC, partition: 0 })
      await node.clock.settle()
    },
    directories: () => reports.map(({ id }) => id),
    lastTags: () => reports.at(-1)?.topics[0]!.partitions[0]!.unknownTags,
  }
}

it.for([
  ['nothing about a healthy replica', 'online', OWN, {}, []],
  ['a full disk', 'full', OWN, {}, [DIRECTORY_LOST]],
  ['an unreadable log, even without a peer', 'corrupt', OWN, { ...LEADERLESS, isr: [1] }, [DIRECTORY_LOST]],
  ['a lost replica only once', 'full', DIRECTORY_LOST, { isr: [2] }, []],
  ['a lost replica again if the leader has added it to the ISR', 'full', DIRECTORY_LOST, {}, [DIRECTORY_LOST]],
] as const)('reports %s', async ([, state, directory, changes, expected]) => {
  const t = await setUp(directory, changes)
  vi.spyOn(t.log, 'state', 'get').mockReturnValue(state)
  await t.register()
  expect(t.directories()).toEqual(expected)
})

it('reports a demoted replica as lost, but never hides that it is incomplete', async () => {
  const t = await setUp(DIRECTORY_INCOMPLETE, { isr: [2] })
  vi.spyOn(t.node.broker.slowDisks, 'isDemoted').mockReturnValue(true)
  await t.register()
  expect(t.directories()).toEqual([])
  await t.update({ isr: [1, 2] })
  await t.assignments.allChanged()
  expect(t.directories()).toEqual([DIRECTORY_LOST, DIRECTORY_LOST])
})

it('reports a missing log once the broker is registered, and remembers it until then', async () => {
  const t = await setUp(OWN, {}, [`${TOPIC}-0`])
  await t.update({})
  expect([t.directories(), t.assignments.hasUnreportedLoss]).toEqual([[], true])
  await t.register()
  expect([t.directories(), t.assignments.hasUnreportedLoss]).toEqual([[DIRECTORY_INCOMPLETE], false])
})

it('remembers a missing log if a shutdown interrupts the report', async () => {
  const t = await setUp(OWN, {}, [`${TOPIC}-0`])
  t.assignments.close()
  expect([await t.register(), t.assignments.hasUnreportedLoss]).toEqual([false, true])
})

it.for([{ isr: [1, 2] }, { isr: [2], elr: [1] }])(
  'reports a log that was lost again until it leaves %o',
  async (changes) => {
    const t = await setUp(DIRECTORY_INCOMPLETE, changes, [`${TOPIC}-0`])
    await t.register()
    expect([t.directories(), t.assignments.hasUnreportedLoss]).toEqual([[DIRECTORY_INCOMPLETE], true])
    await t.update({ isr: [2], elr: [] })
    expect([t.directories(), t.assignments.hasUnreportedLoss]).toEqual([[DIRECTORY_INCOMPLETE], false])
  },
)

it('repeats its log end during a comparison, and counts the wait from the start of each leader epoch', async () => {
  const t = await setUp(OWN, { ...LEADERLESS, directories: [OWN, DIRECTORY_UNVERIFIED], lastKnownElr: [2] })
  const tags = (currentLeaderEpoch: number, waitedMs: number) => [
    encodeReplicaLogEnd({ currentLeaderEpoch, lastEpoch: 0, endOffset: 1, waitedMs }),
  ]
  await t.register()
  await t.node.clock.runFor(4001)
  expect(t.lastTags()).toEqual(tags(EPOCH, 4000))
  await t.update({ leaderEpoch: EPOCH + 1 })
  expect(t.lastTags()).toEqual(tags(EPOCH + 1, 0))
})

it('reports a damaged log as lost', async () => {
  const t = await setUp(OWN)
  vi.spyOn(t.log, 'damage', 'get').mockReturnValue('a bad checksum')
  await t.register()
  expect(t.directories()).toEqual([DIRECTORY_LOST])
})

it('reports an empty log on a new disk as incomplete', async () => {
  const t = await setUp('gone-directory-0000000')
  await t.node.clock.drive(t.log.truncateTo(0))
  await t.register()
  expect(t.directories()).toEqual([DIRECTORY_INCOMPLETE])
})

it('reports the checkpointed end of an unreadable log, so that a shorter one does not look complete', async () => {
  const t = await setUp(OWN)
  vi.spyOn(t.log, 'state', 'get').mockReturnValue('corrupt')
  vi.spyOn(t.log, 'damage', 'get').mockReturnValue('a missing segment')
  vi.spyOn(t.node.broker.replicas.logs, 'knownEndOffset').mockReturnValue(50)
  await t.register()
  expect(t.lastTags()).toEqual([
    encodeReplicaLogEnd({ currentLeaderEpoch: EPOCH, lastEpoch: 0, endOffset: 50, waitedMs: 0 }),
    encodeReplicaCondition('damaged'),
  ])
})

it('does not put a replica online because of metadata from before the registration', async () => {
  const t = await setUp(DIRECTORY_INCOMPLETE)
  const replica = partitionOf(t.node, TOPIC)
  const followers = [{ topic: TOPIC, topicId: replica.topicId, partition: 0, registration: replica.registration }]
  const topics: Partial<TopicsDelta> = { localChanges: () => ({ deletes: [], leaders: [], followers }) }
  t.assignments.onMetadataUpdate({ cluster: null, topics } as MetadataDelta)
  await t.node.clock.settle()
  expect(t.directories()).toEqual([])
})
