import { DiskError } from '@ottla/base'
import type { LossEntry } from '@ottla/log'
import { DIRECTORY_INCOMPLETE, LEADER_NONE, LEADER_RECOVERING, type PartitionRegistration } from '@ottla/metadata'
import { createPartitionChangeRecord, type PartitionChangeRecord } from '@ottla/protocol'
import { expect, it, vi } from 'vitest'
import { TestNode } from '../handler.test-support.ts'
import { append, makeTopic, partitionOf } from '../topics.test-support.ts'
import { batch, registration, TOPIC } from './partition.test-support.ts'

const DAMAGE = {
  ranges: [{ from: 0, to: 1 }],
  salvage: { logStartOffset: 0, endOffset: 1, cleanedOffset: 0, segments: [0] },
}

/** Broker 1 has the only replica, until `follow` adds broker 2. */
async function setUp() {
  const node = await TestNode.start()
  await makeTopic(node, 'bystander')
  await makeTopic(node, TOPIC)
  const replica = partitionOf(node, TOPIC)
  const { logs } = node.broker.replicas
  const monitor = node.broker.dataLosses
  await node.clock.drive(monitor.start())
  return {
    node,
    replica,
    clock: node.clock,
    logs,
    log: replica.log!,
    monitor,
    check: () => monitor.check(replica),
    follow(changes: Partial<PartitionRegistration> = {}): void {
      replica.becomeFollower(registration({ replicas: [1, 2], leader: 2, isr: [1, 2], partitionEpoch: 9, ...changes }))
      monitor.check(replica)
    },
    add(status: LossEntry['status'], more: Partial<LossEntry> = {}): string {
      const { name: partition } = replica
      logs.losses.consider({ kind: 'replaced-directory', partition })
      const entry = { ...logs.losses.of(partition).at(-1)!, ranges: DAMAGE.ranges, reason: 'a fault', ...more }
      logs.losses.setStatus(entry, status)
      return entry.id
    },
    statuses: () => logs.losses.all().map(({ status }) => status),
  }
}

it.for([
  ['in the ISR of another leader', {}, true],
  ['outside the ISR', { isr: [2] }, false],
  ['without a leader', { leader: LEADER_NONE }, false],
] as const)('clears a suspicion only after a repair, and never a report: %s', async ([, changes, isRepaired]) => {
  const t = await setUp()
  const markFenced = vi.spyOn(t.logs.losses, 'markFenced')
  t.check()
  for (const status of ['reported', 'suspected'] as const) t.add(status)
  t.follow(changes)
  expect(t.statuses()).toEqual(isRepaired ? ['reported'] : ['reported', 'suspected'])
  expect(markFenced).toHaveBeenCalledTimes(isRepaired ? 1 : 0)
})

it('does not take an unreadable log in the ISR for a repaired one', async () => {
  const t = await setUp()
  vi.spyOn(t.log, 'state', 'get').mockReturnValue('corrupt')
  t.add('suspected')
  t.follow()
  expect(t.statuses()).toEqual(['suspected'])
})

it('does not judge by the metadata of a broker that is not running', async () => {
  const t = await setUp()
  t.add('suspected')
  t.monitor.close()
  t.follow()
  expect(t.statuses()).toEqual(['suspected'])
})

it('keeps a suspicion and a report through the startup, and reports both', async () => {
  const t = await setUp()
  for (const status of ['reported', 'suspected'] as const) t.add(status)
  await t.clock.drive(t.monitor.start())
  expect(t.statuses()).toEqual(['reported', 'reported'])
})

it.for([
  ['a loss', {}, ['reported', 'suspected']],
  ['a salvage', DAMAGE, ['reported']],
] as const)('accepting %s leaves the other reports', async ([, damage, expected]) => {
  const t = await setUp()
  t.follow({ isr: [2] })
  for (const status of ['reported', 'suspected'] as const) t.add(status)
  const id = t.add('reported', { ...damage, reason: 'another fault' })
  expect(await t.clock.drive(t.monitor.accept(id, 'User:admin'))).toBeNull()
  expect(t.statuses()).toEqual(expected)
})

it('reports damage although its first assessment fails, and never salvages it unasked', async () => {
  const t = await setUp()
  t.add('reported')
  vi.spyOn(t.log, 'damage', 'get').mockReturnValue('a bad checksum')
  vi.spyOn(t.logs.losses, 'assess')
    .mockRejectedValueOnce(new DiskError('open', t.log.dir, 'EMFILE'))
    .mockResolvedValue(DAMAGE)
  t.check()
  await t.clock.runFor(10_000)
  expect(t.monitor.reported(`${TOPIC}-0`)).toMatchObject([{ reason: 'a fault' }, DAMAGE])
})

it('offers no salvage if another replica takes over during the assessment', async () => {
  const t = await setUp()
  vi.spyOn(t.log, 'damage', 'get').mockReturnValue('a bad checksum')
  const assess = vi.spyOn(t.logs.losses, 'assess').mockImplementation(async () => {
    t.follow()
    return DAMAGE
  })
  t.check()
  await t.clock.settle()
  expect([assess.mock.calls.length, t.statuses()]).toEqual([1, []])
})

it('completes a salvage that was accepted before the startup, and resumes as the leader', async () => {
  const t = await setUp()
  t.add('accepted', DAMAGE)
  t.check()
  await t.clock.runFor(1000)
  expect(partitionOf(t.node, TOPIC).isLeader).toBe(true)
  expect([t.statuses(), t.logs.get(TOPIC, 0)!.endOffset]).toEqual([[], 1])
})

it('gives other replicas time to take over before it offers a salvage', async () => {
  const t = await setUp()
  vi.spyOn(t.log, 'damage', 'get').mockReturnValue('a bad checksum')
  vi.spyOn(t.logs.losses, 'assess').mockResolvedValue(DAMAGE)
  t.follow({ leader: LEADER_NONE, isr: [1] })
  await t.clock.runFor(30_000)
  expect(t.statuses()).toEqual([])
  await t.clock.runFor(30_000)
  expect(t.statuses()).toEqual(['reported'])
})

it('does not judge by a replica that was replaced', async () => {
  const t = await setUp()
  await t.clock.drive(t.node.broker.replicas.replaceLog(t.replica, async () => {}))
  t.add('suspected')
  t.follow()
  expect(t.statuses()).toEqual(['suspected'])
})

it.for([
  ['an empty log', [], ['suspected']],
  ['no log that was moved with its records', ['a'], []],
] as const)('suspects %s if the assigned directory is gone', async ([, values, expected]) => {
  const t = await setUp()
  for (const value of values) await append(t.node, TOPIC, batch([value]))
  t.follow({ isr: [2], directories: ['gone', 'other'] })
  await t.clock.drive(t.monitor.start())
  expect(t.statuses()).toEqual(expected)
})

it('reports a loss when it succeeds a leader whose log is gone', async () => {
  const t = await setUp()
  await append(t.node, TOPIC, batch(['a']))
  const change = (changes: Partial<PartitionChangeRecord>) => {
    const record = createPartitionChangeRecord({ topicId: t.replica.topicId, partitionId: 0, ...changes })
    return t.node.replay({ type: 'PartitionChangeRecord', version: 2, record })
  }
  const directories = [t.logs.dirs[0]!.directoryId!, DIRECTORY_INCOMPLETE]
  await change({ replicas: [1, 2], directories, leader: LEADER_NONE, isr: [], lastKnownElr: [2] })
  expect(t.statuses()).toEqual([])
  await change({ leader: 1, isr: [1], leaderRecoveryState: LEADER_RECOVERING })
  expect(t.monitor.reported(t.replica.name)).toMatchObject([{ ranges: [{ from: 1, to: null }] }])
})

it('requests the repair of a salvaged log only once another replica is in sync', async () => {
  const t = await setUp()
  t.follow({ leader: LEADER_NONE, isr: [1] })
  await t.clock.drive(t.monitor.accept(t.add('reported', DAMAGE), 'User:admin'))
  const salvaged = partitionOf(t.node, TOPIC)
  const requestRepair = vi.spyOn(salvaged.log!, 'requestRepair')
  for (const isr of [[1], [1, 2]]) {
    salvaged.becomeFollower({ ...salvaged.registration, isr })
    t.monitor.check(salvaged)
    expect(requestRepair).toHaveBeenCalledTimes(isr.length - 1)
  }
})
