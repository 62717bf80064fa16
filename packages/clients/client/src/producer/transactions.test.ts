import { PeerConnection } from '@ottla/net'
import { type RunningKafka, startKafka } from '@ottla/testing'
import { fastForwardWorld } from '@ottla/testing/test-support'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { Kafka, type KafkaError } from '../index.ts'
import { eventually } from '../service.test-support.ts'

const codeOf = async (work: Promise<unknown>): Promise<string> =>
  await work.then(
    () => 'succeeded',
    (error: KafkaError) => error.code,
  )

describe.each([
  ['with an epoch for each of them', 2],
  ['with the requests from before KIP-890', 0],
])('transactions %s', (_name, version) => {
  let server: RunningKafka
  let kafka: Kafka
  beforeAll(async () => {
    if (version === 0) vi.spyOn(PeerConnection.prototype, 'featureLevel').mockReturnValue(0)
    const config = { 'transaction.abort.timed.out.transaction.cleanup.interval.ms': '50' }
    server = await startKafka({ config })
    kafka = new Kafka({ brokers: server.brokers })
  })
  afterAll(async () => {
    await kafka.close()
    await server.stop()
    vi.restoreAllMocks()
  })

  /** The committed records of the first partition, up to a record that this function writes itself. */
  async function committed(topic: string): Promise<string> {
    await kafka.producer().send(topic, { value: 'end', partition: 0 })
    const values: string[] = []
    await using consumer = kafka.consumer({
      topics: [topic],
      autoOffsetReset: 'earliest',
      isolationLevel: 'read_committed',
    })
    for await (const { value } of consumer) {
      if (String(value) === 'end') break
      values.push(String(value))
    }
    return values.join(' ')
  }

  it('shows the records of committed transactions and no others', async () => {
    await server.createTopics({ name: 'bank', partitions: 1 })
    const producer = kafka.producer({ transactionalId: 'bank' })
    await producer.transact(async (tx) => {
      await Promise.all([1, 2, 3].map((i) => tx.send('bank', { value: `a${i}` })))
    })
    const aborted = await producer.beginTransaction()
    await aborted.send('bank', { value: 'never' })
    await aborted.abort()
    await producer.transact((tx) => tx.send('bank', { value: 'b' }))
    expect(await committed('bank')).toBe('a1 a2 a3 b')
  })

  it.each(['rejected', 'unanswered'])('never commits the records of a transaction whose abort was %s', async (name) => {
    await server.createTopics({ name, partitions: 1 })
    const world = fastForwardWorld()
    await using impatient = new Kafka({ brokers: server.brokers, callTimeoutMs: 15_000, world })
    const producer = impatient.producer({ transactionalId: name })
    const aborted = await producer.beginTransaction()
    await aborted.send(name, { value: 'never' })
    const fault =
      name === 'rejected'
        ? server.faults.fail('EndTxn', 'UNKNOWN_SERVER_ERROR')
        : server.faults.loseResponse('EndTxn', { times: Infinity })
    expect(await codeOf(world.clock.drive(aborted.abort()))).not.toBe('succeeded')
    fault.cancel()
    await producer.transact((tx) => tx.send(name, { value: 'a' }))
    expect(await committed(name)).toBe('a')
  })

  it('begins a transaction only after the previous abort has finished', async () => {
    await server.createTopics({ name: 'overlap', partitions: 1 })
    const producer = kafka.producer({ transactionalId: 'overlap' })
    const aborted = await producer.beginTransaction()
    await aborted.send('overlap', { value: 'never' })
    server.faults.fail('EndTxn', 'COORDINATOR_LOAD_IN_PROGRESS', { times: 2 })
    const aborting = aborted.abort()
    await producer.transact(async (tx) => {
      await tx.send('overlap', { value: 'a' })
      await aborting
    })
    expect(await committed('overlap')).toBe('a')
  })

  it.each(['commit', 'abort'] as const)('includes offsets that are still being sent in its %s', async (end) => {
    const name = `late-${end}`
    await server.createTopics({ name, partitions: 1 })
    const producer = kafka.producer({ transactionalId: name })
    const first = await producer.beginTransaction()
    await first.send(name, { value: 'a' })
    const api = version === 0 ? 'AddOffsetsToTxn' : 'TxnOffsetCommit'
    server.faults.fail(api, 'COORDINATOR_LOAD_IN_PROGRESS', { times: 2 })
    await Promise.all([first.sendOffsets({ groupId: name }, [{ topic: name, partition: 0, offset: 1 }]), first[end]()])
    const second = await producer.beginTransaction()
    await second.send(name, { value: 'b' })
    await (end === 'commit' ? second.abort() : second.commit())
    await using consumer = kafka.consumer({ groupId: name })
    const [found] = await consumer.committed([{ topic: name, partition: 0 }])
    expect(found?.offset).toBe(end === 'commit' ? 1 : undefined)
  })

  it('does not report a commit as successful if `close` has aborted the transaction meanwhile', async () => {
    await server.createTopics({ name: 'closed', partitions: 1 })
    const producer = kafka.producer({ transactionalId: 'closed' })
    const open = await producer.beginTransaction()
    const outcomes = [open.send('closed', { value: 'a' }), open.commit(), producer.close()].map(codeOf)
    expect(await Promise.all(outcomes)).toEqual(['ABORTED', 'INVALID_ARGUMENT', 'succeeded'])
  })

  it.each(['abort', 'close'])('lets a commit that is being retried finish before %s', async (call) => {
    const name = `retried-${call}`
    await server.createTopics({ name, partitions: 1 })
    const producer = kafka.producer({ transactionalId: name })
    const open = await producer.beginTransaction()
    await open.send(name, { value: 'a' })
    const fault = server.faults.fail('EndTxn', 'COORDINATOR_LOAD_IN_PROGRESS', { times: Infinity })
    const committing = codeOf(open.commit())
    await eventually(() => fault.hits).toBeGreaterThan(2)
    fault.cancel()
    if (call === 'close') await producer.close()
    else expect(await codeOf(open.abort())).toBe('INVALID_TXN_STATE')
    expect(await committing).toBe('succeeded')
    expect(await committed(name)).toBe('a')
  })

  it.each([
    ['applied', 'commit', 'succeeded', 'a b'],
    ['applied', 'abort', 'INVALID_TXN_STATE', 'a b'],
    ['ignored', 'abort', 'succeeded', 'b'],
  ] as const)(
    'reports the outcome of a timed-out commit that was %s to %s',
    { tags: 'long' },
    async (fate, end, code, values) => {
      const name = `${fate}-${end}`
      await server.createTopics({ name, partitions: 1 })
      const world = fastForwardWorld()
      await using impatient = new Kafka({ brokers: server.brokers, callTimeoutMs: 15_000, world })
      const producer = impatient.producer({ transactionalId: name })
      const open = await producer.beginTransaction()
      await open.send(name, { value: 'a' })
      const fault =
        fate === 'applied'
          ? server.faults.loseResponse('EndTxn', { times: Infinity })
          : server.faults.fail('EndTxn', 'COORDINATOR_LOAD_IN_PROGRESS', { times: Infinity })
      expect(await codeOf(world.clock.drive(open.commit()))).not.toBe('succeeded')
      fault.cancel()
      expect(await codeOf(open.send(name, { value: 'never' }))).not.toBe('succeeded')
      expect(await codeOf(open[end]())).toBe(code)
      await producer.transact((tx) => tx.send(name, { value: 'b' }))
      expect(await committed(name)).toBe(values)
    },
  )

  it.each(['abort', 'transact'])('tells %s of a commit whose retry was denied after a lost response', async (call) => {
    const name = `denied-${call}`
    await server.createTopics({ name, partitions: 1 })
    await using producer = kafka.producer({ transactionalId: name })
    server.faults.loseResponse('EndTxn')
    server.faults.fail('EndTxn', 'TRANSACTIONAL_ID_AUTHORIZATION_FAILED')
    if (call === 'transact') {
      expect(await producer.transact((tx) => tx.send(name, { value: 'a' }))).toMatchObject({ offset: 0 })
    } else {
      const open = await producer.beginTransaction()
      await open.send(name, { value: 'a' })
      expect(await codeOf(open.commit())).toBe('TRANSACTIONAL_ID_AUTHORIZATION_FAILED')
      expect(await codeOf(open.abort())).toBe('INVALID_TXN_STATE')
    }
    await producer.transact((tx) => tx.send(name, { value: 'b' }))
    expect(await committed(name)).toBe('a b')
  })

  it.runIf(version === 0)('is not failed by the AddPartitionsToTxn of an aborted transaction', async () => {
    await server.createTopics({ name: 'adding', partitions: 1 })
    const producer = kafka.producer({ transactionalId: 'adding' })
    const aborted = await producer.beginTransaction()
    const fault = server.faults.fail('AddPartitionsToTxn', 'CONCURRENT_TRANSACTIONS', { times: Infinity })
    const sending = codeOf(aborted.send('adding', { value: 'never' }))
    await eventually(() => fault.hits).toBeGreaterThan(2)
    fault.cancel()
    await aborted.abort()
    expect(await sending).toBe('ABORTED')
    await producer.transact((tx) => tx.send('adding', { value: 'a' }))
    expect(await committed('adding')).toBe('a')
  })

  it('does not commit the other records if one cannot be serialized', async () => {
    await server.createTopics({ name: 'partial', partitions: 1 })
    await using producer = kafka.producer({ transactionalId: 'partial' })
    const open = await producer.beginTransaction()
    await open.send('partial', { value: 'never' })
    const outcomes = [open.send('partial', { value: 1 as never }), open.commit()].map(codeOf)
    expect(await Promise.all(outcomes)).toEqual(['INVALID_ARGUMENT', 'TRANSACTION_ABORTABLE'])
  })

  it('rejects a record that is sent during the commit', async () => {
    await server.createTopics({ name: 'ending', partitions: 1 })
    const open = await kafka.producer({ transactionalId: 'ending' }).beginTransaction()
    const outcomes = [open.commit(), open.send('ending', { value: 'a' })].map(codeOf)
    expect(await Promise.all(outcomes)).toEqual(['succeeded', 'INVALID_ARGUMENT'])
  })

  it('commits offsets together with the records', async () => {
    await server.createTopics({ name: 'in', partitions: 1 }, { name: 'out', partitions: 1 })
    const producer = kafka.producer({ transactionalId: 'mover' })
    const offsetsOf = async (): Promise<unknown[]> =>
      (await kafka.admin().groups.committed('movers')).map(({ offset }) => offset)
    const move = (offset: number): Promise<unknown> =>
      producer.transact(async (tx) => {
        await tx.send('out', { value: `${offset}` })
        await tx.sendOffsets({ groupId: 'movers' }, [{ topic: 'in', partition: 0, offset }])
      })
    await move(5)
    const aborted = await producer.beginTransaction()
    await aborted.sendOffsets({ groupId: 'movers' }, [{ topic: 'in', partition: 0, offset: 9 }])
    await aborted.abort()
    expect(await offsetsOf()).toEqual([5])
    await move(7)
    await vi.waitFor(async () => expect(await offsetsOf()).toEqual([7]), { timeout: 20_000 })
  })

  it('leaves no lag behind, although a transaction ends with a marker that nobody processes', async () => {
    await server.createTopics({ name: 'marked', partitions: 1 })
    const producer = kafka.producer({ transactionalId: 'marked' })
    await producer.transact((tx) => tx.send('marked', { value: 'a' }))
    const options = { groupId: 'marked', topics: ['marked'], autoOffsetReset: 'earliest' } as const
    const consumer = kafka.consumer({ ...options, isolationLevel: 'read_committed' })
    const running = consumer.run({ eachRecord: () => {} })
    const isDone = async (offset: number): Promise<void> => {
      await vi.waitFor(() => expect(consumer.lag()).toMatchObject([{ records: 0 }]), { timeout: 20_000 })
      await consumer.commit()
      expect(await consumer.committed([{ topic: 'marked', partition: 0 }])).toMatchObject([{ offset }])
    }
    await isDone(2)
    const aborted = await producer.beginTransaction()
    await aborted.send('marked', { value: 'never' })
    await aborted.abort()
    await vi.waitFor(() => expect(consumer.position({ topic: 'marked', partition: 0 })).toBe(4), { timeout: 20_000 })
    await isDone(4)
    await consumer.close()
    await running
  })

  it('fences a producer when another one starts with its id, and aborts its transaction', async () => {
    await server.createTopics({ name: 'single', partitions: 1 })
    const old = kafka.producer({ transactionalId: 'single' })
    const open = await old.beginTransaction()
    await open.send('single', { value: 'old' })
    const next = kafka.producer({ transactionalId: 'single' })
    await next.transact((tx) => tx.send('single', { value: 'new' }))
    expect(await codeOf(open.commit())).toMatch(/FENCED|INVALID_PRODUCER_EPOCH/)
    expect(await committed('single')).toBe('new')
    // The transaction is still open for this producer, so closing it fails.
    expect(await codeOf(old.close())).toMatch(/FENCED|INVALID_PRODUCER_EPOCH/)
  })

  it('aborts a transaction that takes too long', async () => {
    await server.createTopics({ name: 'slow', partitions: 1 })
    const producer = kafka.producer({ transactionalId: 'slow', transactionTimeoutMs: 120_000 })
    const open = await producer.beginTransaction()
    await open.send('slow', { value: 'late' })
    await server.clock.advance(120_001)
    const { transactions } = kafka.admin()
    const stateOf = async (): Promise<string> => (await transactions.describe('slow')).state
    await vi.waitFor(async () => expect(await stateOf()).toBe('CompleteAbort'), { timeout: 20_000 })
    expect(await codeOf(open.commit())).not.toBe('succeeded')
    expect(await committed('slow')).toBe('')
  })

  it('lists and describes transactions', async () => {
    await server.createTopics({ name: 'seen', partitions: 2 })
    const { transactions } = kafka.admin()
    const open = await kafka.producer({ transactionalId: 'seen' }).beginTransaction()
    await open.send('seen', { value: 'a', partition: 1 })
    expect(await transactions.list({ states: ['Ongoing'] })).toMatchObject([{ transactionalId: 'seen' }])
    expect(await transactions.describe('seen')).toMatchObject({
      state: 'Ongoing',
      partitions: [{ topic: 'seen', partition: 1 }],
    })
    await open.commit()
    expect(await codeOf(transactions.describe('nobody'))).toBe('TRANSACTIONAL_ID_NOT_FOUND')
  })
})
