// Groups with and without members, and transactions.
import { type ConsumerOptions, partial } from '@ottla/client'
import { expect } from 'vitest'
import { until } from '../../harness/process.ts'
import { expectPartial, fill, refused, type Stage, type StagedChecks } from './stage.ts'

const LIMIT_MS = 40_000

/** Describes and removes a static member. The member runs on, so it joins again. */
async function staticMember(stage: Stage, groupId: string, options: ConsumerOptions, assignor: string): Promise<void> {
  const { admin, kafka } = stage
  await admin.topics.create({ name: groupId, partitions: 2 })
  await fill(kafka, groupId, 5)
  const topics = [groupId]
  const rest = { heartbeatIntervalMs: 300, groupInstanceId: 'worker-1', autoOffsetReset: 'earliest' } as const
  const consumer = kafka.consumer({ groupId, topics, ...rest, ...options })
  const running = consumer.run({ eachRecord: () => {} })
  // The end of this function reports the error.
  running.catch(() => {})
  try {
    const isStable = async (): Promise<true | undefined> => {
      const { succeeded } = await partial(admin.groups.describe(groupId))
      return succeeded[0]?.state === 'Stable' && succeeded[0].members[0]?.assignment.length === 2 ? true : undefined
    }
    await Promise.race([running, until('the group is stable', LIMIT_MS, isStable)])
    const [group] = await admin.groups.describe(groupId)
    const type = options.groupProtocol ?? 'classic'
    expectPartial(group, { groupId, type, state: 'Stable', protocolType: 'consumer', assignor })
    expectPartial(group!.members, [{ instanceId: 'worker-1', clientId: 'ottla' }])
    expectPartial(group!.members[0]!.assignment, [{ topic: groupId, partition: 0 }, { partition: 1 }])
    await consumer.commit()
    await until('all records are committed', LIMIT_MS, async () => {
      const [first] = await admin.groups.lag(groupId, { time: true })
      if (first?.lag !== 0) await consumer.commit()
      return first?.lag === 0 && first.member?.instanceId === 'worker-1' ? true : undefined
    })
    await refused(admin.groups.delete(groupId), 'NON_EMPTY_GROUP')
    await refused(admin.groups.deleteOffsets(groupId, groupId), 'GROUP_SUBSCRIBED_TO_TOPIC')
    expectPartial(await admin.groups.removeMembers(groupId, 'worker-1'), ['worker-1'])
    await refused(admin.groups.removeMembers(groupId, 'nobody'), 'UNKNOWN_MEMBER_ID')
    await until('the member is back', LIMIT_MS, isStable)
  } finally {
    await consumer.close()
    await running
  }
  // A static member does not leave when it closes.
  await partial(admin.groups.removeMembers(groupId, 'worker-1'))
  expectPartial(await admin.groups.delete(groupId), [groupId])
}

export const groupChecks: StagedChecks = {
  'offsets of a group are committed, reset and deleted': async ({ admin, kafka }) => {
    const { groups, topics } = admin
    await topics.create({ name: 'read', partitions: 2 })
    await fill(kafka, 'read', 10)
    await groups.commit('billing', { topic: 'read', partition: 0, offset: 4, metadata: 'hello' })
    expectPartial(await groups.committed('billing'), [{ topic: 'read', partition: 0, offset: 4, metadata: 'hello' }])
    expectPartial(await groups.positions('billing'), [{ topic: 'read', partition: 0, offset: 4 }])
    const listed = (await groups.list()).filter(({ groupId }) => groupId === 'billing')
    expectPartial(listed, [{ state: 'Empty', coordinator: 1 }])
    expectPartial(await groups.describe('billing'), [{ state: 'Empty', type: 'classic' }])
    const [lag] = await groups.lag('billing', { time: true })
    expectPartial(lag, { committed: 4, start: 0, end: 10, lag: 6, member: null })
    if (Math.abs(Date.now() - 1_000_004 - lag!.lagMs!) > 60_000) throw new Error(`${lag!.lagMs} ms behind`)
    const plan = await groups.planReset('billing', 'read', { shift: -3 })
    expectPartial(plan, [
      { before: 4, offset: 1 },
      { before: null, offset: 0 },
    ])
    await groups.commit('billing', plan)
    expectPartial(await groups.committed('billing'), [{ offset: 1 }, { offset: 0 }])
    await groups.deleteOffsets('billing', { topic: 'read', partition: 1 })
    expectPartial(await groups.committed('billing'), [{ offset: 1 }])
    const { succeeded, failed } = await partial(groups.delete(['billing', 'missing']))
    expectPartial([succeeded, [...failed.keys()]], [['billing'], ['missing']])
    await refused(groups.describe('billing'), 'GROUP_ID_NOT_FOUND')
  },

  'the lag of several groups is measured together': async ({ admin: { groups, offsets, topics }, kafka }) => {
    await topics.create('monitored')
    await fill(kafka, 'monitored', 10)
    expectPartial(await offsets.listEnds('monitored'), [{ partition: 0, offset: 10, leaderEpoch: 0 }])
    await groups.commit('behind', { topic: 'monitored', partition: 0, offset: 3 })
    await groups.commit('current', { topic: 'monitored', partition: 0, offset: 10 })
    const described = await groups.describe(['behind', 'current'])
    const partitions = await Promise.all(described.map((group) => groups.partitionsOf(group, {})))
    expectPartial(await groups.lagOf(partitions.flat(), {}), [
      { committed: 3, end: 10, lag: 7 },
      { committed: 10, end: 10, lag: 0, lagMs: 0 },
    ])
  },

  'members of a classic group': async (stage) =>
    await staticMember(stage, 'classic-members', { partitionAssignors: ['range'] }, 'range'),

  'members of a group of the new protocol (KIP-848)': async (stage) =>
    await staticMember(stage, 'new-members', { groupProtocol: 'consumer' }, 'uniform'),

  'transactions are listed, described and aborted': async ({ admin, kafka }) => {
    const { offsets, topics, transactions } = admin
    await topics.create('paid')
    const producer = kafka.producer({ transactionalId: 'payments' })
    const transaction = await producer.beginTransaction()
    await transaction.send('paid', { value: 'x' })
    expectPartial(await transactions.list({ states: ['Ongoing'] }), [{ transactionalId: 'payments', state: 'Ongoing' }])
    const { brokers } = await admin.cluster.describe()
    expectPartial(await transactions.describeOpen(brokers[0]!.id), [{ transactionalId: 'payments' }])
    const described = await transactions.describe('payments')
    expectPartial(described, { state: 'Ongoing', partitions: [{ topic: 'paid', partition: 0 }] })
    if (Math.abs(Date.now() - described.startedAt!) > 60_000) throw new Error(`it began at ${described.startedAt}`)
    const open = await transactions.producers('paid')
    expectPartial(open, [{ topic: 'paid', partition: 0, producerId: described.producerId, openSince: 0 }])
    expectPartial(await offsets.list('paid', 'end', { isolation: 'committed' }), [{ offset: 0 }])
    expect(await transactions.findHanging({ topics: ['paid'] })).toEqual([])
    await refused(transactions.checkAbort(open[0]!), 'INVALID_TXN_STATE')
    await refused(transactions.abort(open[0]!), 'INVALID_TXN_STATE')
    await transactions.terminate('payments')
    expectPartial(await transactions.producers('paid'), [{ openSince: null }])
    expectPartial(await offsets.list('paid', 'end', { isolation: 'committed' }), [{ offset: 2 }])
    await refused(transaction.abort(), 'PRODUCER_FENCED')
    await refused(transactions.describe('nobody'), 'TRANSACTIONAL_ID_NOT_FOUND')
  },
}
