/** ShareFetch and ShareAcknowledge. The rules for single records are in the scripts in `testdata/share-partition`. */
import { ErrorCode } from '@ottla/protocol'
import { describe, expect, it } from 'vitest'
import { batch } from '../replication/partition.test-support.ts'
import { ACKS_ALL } from '../replication/partition.ts'
import { configure, initialize, Member, startShareGroup } from '../share/share-group.test-support.ts'
import { append, bumpEpoch, partitionOf } from '../topics.test-support.ts'

const GAP = [0]
const ACCEPT = [1]
const RELEASE = [2]
const RENEW = [4]
const NO_WAIT = { maxWaitMs: 0 }

describe('ShareFetch', () => {
  it('gives each record to one member, and waits for more', async () => {
    const node = await startShareGroup()
    await append(node, 'orders', batch(['a', 'b']))
    await append(node, 'orders', batch(['c']))
    const [a, b] = [new Member(node, 'a'), new Member(node, 'b')]
    const [first, response] = await a.fetch({ maxRecords: 1 })
    expect(first).toBe('0-1 x1')
    expect(response.acquisitionLockTimeoutMs).toBe(30_000)
    const all = partitionOf(node, 'orders').log!.read(0, 1 << 20)
    const { sizeInBytes } = await all
    expect((response.responses[0]!.partitions[0]!.records as Buffer).length).toBeLessThan(sizeInBytes)
    expect((await b.fetch())[0]).toBe('2-2 x1')
    node.clock.schedule(100, () => void partitionOf(node, 'orders').append(batch(['d']), ACKS_ALL, null))
    const began = node.clock.monotonic()
    expect((await b.fetch())[0]).toBe('3-3 x1')
    expect(node.clock.monotonic() - began).toBeLessThan(500)
    expect((await b.fetch())[0]).toBe('')
  })

  it('a waiting member gets records that another one releases, or whose lock expires', async () => {
    const node = await startShareGroup({ 'share.record.lock.duration.ms': '15000' })
    await append(node, 'orders', batch(['a', 'b']))
    const [a, b] = [new Member(node, 'a'), new Member(node, 'b')]
    await a.fetch()
    const shared = node.broker.shares.partitions.find('workers', partitionOf(node, 'orders'))!
    node.clock.schedule(100, () => void shared.acknowledge('a', [{ first: 0, last: 0, types: RELEASE }]))
    expect((await b.fetch())[0]).toBe('0-0 x2')
    expect((await b.fetch({ maxWaitMs: 20_000 }))[0]).toBe('1-1 x2')
  })

  it('accepts acknowledgements, except in the first request of a session', async () => {
    const node = await startShareGroup()
    await append(node, 'orders', batch(['a', 'b', 'c']))
    const a = new Member(node, 'a')
    expect((await a.fetch(NO_WAIT, { '0-0': ACCEPT }))[1].errorCode).toBe(ErrorCode.INVALID_REQUEST)
    a.epoch = 0
    await a.fetch()
    const [, done] = await a.fetch(NO_WAIT, { '0-1': ACCEPT })
    expect(done.responses[0]!.partitions[0]).toMatchObject({ errorCode: 0, acknowledgeErrorCode: 0 })
    const [, again] = await a.fetch(NO_WAIT, { '0-2': ACCEPT, '1-2': ACCEPT })
    expect(again.responses[0]!.partitions[0]!.acknowledgeErrorCode).toBe(ErrorCode.INVALID_REQUEST)
    const b = new Member(node, 'b')
    await b.fetch(NO_WAIT)
    const [, foreign] = await b.fetch(NO_WAIT, { '2-2': ACCEPT })
    expect(foreign.responses[0]!.partitions[0]!.acknowledgeErrorCode).toBe(ErrorCode.INVALID_RECORD_STATE)
  })

  it('releases the records of a member that disconnects or leaves', async () => {
    const node = await startShareGroup()
    await append(node, 'orders', batch(['a']))
    const [a, b, c] = [new Member(node, 'a'), new Member(node, 'b'), new Member(node, 'c')]
    await c.fetch()
    await c.disconnect()
    expect((await a.fetch())[0]).toBe('0-0 x2')
    await b.fetch(NO_WAIT)
    await a.fetch({ shareSessionEpoch: -1, topics: [] })
    await node.settle()
    expect((await b.fetch())[0]).toBe('0-0 x3')
  })

  it('checks the session', async () => {
    const node = await startShareGroup()
    const a = new Member(node, 'a')
    expect((await a.fetch({ shareSessionEpoch: 1 }))[1].errorCode).toBe(ErrorCode.SHARE_SESSION_NOT_FOUND)
    expect(await a.acknowledge({}, { shareSessionEpoch: 0 })).toBe(ErrorCode.INVALID_SHARE_SESSION_EPOCH)
    await a.fetch({ shareSessionEpoch: 0, maxWaitMs: 0 })
    expect((await a.fetch({ shareSessionEpoch: 7 }))[1].errorCode).toBe(ErrorCode.INVALID_SHARE_SESSION_EPOCH)
    expect((await a.fetch({ memberId: '' }))[1].errorCode).toBe(ErrorCode.INVALID_REQUEST)
  })

  it('renews locks, without records in the response', async () => {
    const node = await startShareGroup()
    await append(node, 'orders', batch(['a']))
    const [a, b] = [new Member(node, 'a'), new Member(node, 'b')]
    await a.fetch()
    await node.clock.runFor(20_000)
    const renewing = { isRenewAck: true, maxBytes: 0, minBytes: 0, maxRecords: 0, maxWaitMs: 0 }
    const [, renewed] = await a.fetch(renewing, { '0-0': RENEW })
    expect(renewed.responses[0]!.partitions[0]!.acknowledgeErrorCode).toBe(0)
    await node.clock.runFor(20_000)
    expect((await b.fetch(NO_WAIT))[0]).toBe('')
    expect((await a.fetch({ isRenewAck: true }, { '0-0': RENEW }))[1].errorCode).toBe(ErrorCode.INVALID_REQUEST)
  })

  it('after a change of the leader, only finished records are not delivered again', async () => {
    const node = await startShareGroup()
    await append(node, 'orders', batch(['a', 'b', 'c', 'd']))
    const a = new Member(node, 'a')
    await a.fetch()
    expect(await a.acknowledge({ '1-1': ACCEPT })).toBe(0)
    await bumpEpoch(node, 'orders')
    expect((await a.fetch())[0]).toBe('0-0 x1, 2-3 x1')
    expect(await a.acknowledge({ '0-0': ACCEPT })).toBe(0)
  })

  it('starts at the log end or the configured offset, and keeps that start across a leader change', async () => {
    const node = await startShareGroup({ 'share.auto.offset.reset': 'latest' })
    await append(node, 'orders', batch(['a']))
    const a = new Member(node, 'a')
    expect((await a.fetch(NO_WAIT))[0]).toBe('')
    // The group's start offset is chosen in the background.
    await node.settle()
    expect((await a.fetch(NO_WAIT))[0]).toBe('')
    await append(node, 'orders', batch(['b']))
    await bumpEpoch(node, 'orders')
    expect((await a.fetch())[0]).toBe('1-1 x1')
  })

  it('lists a partition without records only when it enters the session', async () => {
    const member = new Member(await startShareGroup(), 'a')
    const listed = async (changes = {}) => (await member.fetch(changes))[1].responses
    const [first] = await listed()
    expect(first?.partitions).toMatchObject([{ partitionIndex: 0, errorCode: 0, acquiredRecords: [] }])
    expect(await listed()).toEqual([])
    await listed({ topics: [], forgottenTopicsData: [{ ...first, partitions: [0] }] })
    expect(await listed()).toEqual([first])
  })

  it('delivers the marker of an aborted transaction, whose acknowledgement stores the progress', async () => {
    const node = await startShareGroup({ 'share.isolation.level': 'read_committed' })
    const producer = { producerId: 7, producerEpoch: 0 }
    await append(node, 'orders', batch(['a', 'b'], { ...producer, baseSequence: 0, transactional: true }))
    partitionOf(node, 'orders').appendMarker({
      ...producer,
      committed: false,
      coordinatorEpoch: 0,
      transactionVersion: 0,
    })
    const a = new Member(node, 'a')
    expect((await a.fetch())[0]).toBe('2-2 x1')
    expect(await a.acknowledge({ '2-2': GAP })).toBe(0)
    await configure(node, { 'share.isolation.level': 'read_uncommitted' })
    await bumpEpoch(node, 'orders')
    expect((await a.fetch())[0]).toBe('')
  })

  it('keeps a new session when the connection of the previous one closes (KAFKA-19950)', async () => {
    const node = await startShareGroup()
    await append(node, 'orders', batch(['a']))
    const [before, after] = [new Member(node, 'a'), new Member(node, 'a')]
    await before.fetch()
    await after.fetch()
    await before.disconnect()
    expect(await after.acknowledge({ '0-0': ACCEPT })).toBe(0)
  })

  it('makes progress with fewer bytes than partitions (KAFKA-19823)', async () => {
    const node = await startShareGroup({}, 0, 2)
    const a = new Member(node, 'a')
    await a.subscribe()
    for (const index of [0, 1]) partitionOf(node, 'orders', index).append(batch(['a']), ACKS_ALL, null)
    await node.settle()
    expect((await a.fetch({ maxBytes: 1 }))[0]).toBe('0-0 x1')
    expect((await a.fetch({ maxBytes: 1 }))[0]).toBe('0-0 x1')
  })

  it('uses new offsets when the group had no members', async () => {
    const node = await startShareGroup()
    await append(node, 'orders', batch(['a', 'b', 'c']))
    const a = new Member(node, 'a')
    await a.fetch()
    expect(await a.acknowledge({ '0-2': ACCEPT })).toBe(0)
    await a.disconnect()
    await initialize(node, 1, 1)
    const b = new Member(node, 'b')
    expect((await b.fetch())[0]).toBe('1-2 x1')
    await configure(node, { 'share.record.lock.duration.ms': '40000' })
    expect((await b.fetch(NO_WAIT))[1].acquisitionLockTimeoutMs).toBe(40_000)
  })
})
