import { silentLogger } from '@ottla/base'
import { SimClock } from '@ottla/io-sim'
import { ErrorCode } from '@ottla/protocol'
import { expect, it, vi } from 'vitest'
import { defaultTransactionConfig } from './config.ts'
import { type Delivery, MarkerDelivery } from './marker-delivery.ts'
import { TransactionShard, type TransactionShardOptions } from './shard.ts'
import { MAX_EPOCH, type Transaction } from './transaction.ts'
import { newTransaction } from './transitions.ts'

const PRODUCER = { producerId: 7, producerEpoch: 3 }
const PARTITIONS = new Map([['orders', [0]]])

type Schedule = TransactionShardOptions['timers']['schedule']

function shardWith(state: Partial<Transaction>, schedule: Schedule = () => {}): TransactionShard {
  const timers = { schedule, cancel: () => {} }
  const shard = new TransactionShard({
    config: defaultTransactionConfig,
    timers,
    transactionVersion: () => 2,
    onPrepared: () => {},
  })
  shard.timeline.advance(0)
  shard.replay(0, { transactionalId: 'id', value: { ...newTransaction(7, 1000, 0), ...PRODUCER, ...state } })
  return shard
}

it.for([
  [{ producerId: 8 }, ErrorCode.INVALID_PRODUCER_ID_MAPPING],
  [{ producerEpoch: 4 }, ErrorCode.PRODUCER_FENCED],
  [{ producerEpoch: 2 }, ErrorCode.PRODUCER_FENCED],
] as const)('keeps a producer out of the open transaction of %o', ([owner, errorCode]) => {
  const shard = shardWith({ status: 'Ongoing', partitions: PARTITIONS, ...owner })
  expect(shard.verifyPartitions('id', PRODUCER, PARTITIONS)).toBe(errorCode)
  for (const version of [0, 2]) {
    expect(shard.addPartitions('id', PRODUCER, PARTITIONS, version, 0).reply).toBe(errorCode)
    expect(shard.endTransaction('id', PRODUCER, true, version, null, 0)).toMatchObject({
      records: [],
      reply: { errorCode },
    })
  }
})

it.for([{ producerId: 8 }, { producerId: 8, previousProducerId: 7 }, { producerEpoch: 5 }])(
  'does not let a fenced producer bump the epoch or confirm the commit of %o',
  (owner) => {
    const shard = shardWith({ status: 'CompleteCommit', ...owner })
    expect(shard.initProducerId('id', 1000, PRODUCER, 9, 0).reply).toMatchObject({
      errorCode: ErrorCode.PRODUCER_FENCED,
    })
    expect(shard.endTransaction('id', PRODUCER, true, 2, 9, 0).reply).not.toMatchObject({ errorCode: ErrorCode.NONE })
  },
)

it('starts no transaction in the last epoch, because none would be left to end it', () => {
  const producer = { ...PRODUCER, producerEpoch: MAX_EPOCH }
  expect(shardWith(producer).addPartitions('id', producer, PARTITIONS, 2, 0).reply).toBe(ErrorCode.PRODUCER_FENCED)
})

it.for<[Partial<Transaction>, number]>([
  [{}, 1],
  [{ producerId: 8 }, 0],
  [{ producerEpoch: 4 }, 0],
  [{ status: 'Ongoing' }, 0],
])('completes only the transaction whose markers were written: %o', ([state, records]) => {
  expect(shardWith({ status: 'PrepareCommit', ...state }).complete('id', PRODUCER, 0).records).toHaveLength(records)
})

it.for([
  [5, 1, 0],
  [10_000, 2, 1],
] as const)(
  'a coordinator that moves after %i ms writes %i markers and %i completions',
  async ([movesAfterMs, markers, completions]) => {
    const clock = new SimClock()
    const movesAtMs = clock.monotonic() + movesAfterMs
    const write = vi.fn().mockResolvedValueOnce(PARTITIONS).mockResolvedValue(new Map())
    const complete = vi.fn(async () => true)
    const delivery: Partial<Delivery> = {
      partitions: PARTITIONS,
      isCurrent: () => clock.monotonic() < movesAtMs,
      complete,
    }
    await clock.drive(new MarkerDelivery(clock, silentLogger, write).deliver(delivery as Delivery))
    expect([write.mock.calls.length, complete.mock.calls.length]).toEqual([markers, completions])
  },
)

it.for([
  ['Ongoing', []],
  ['PrepareCommit', []],
  ['PrepareAbort', []],
  ['CompleteCommit', [{ transactionalId: 'id', value: null }]],
] as const)('expires an idle transactional id only if its transaction is complete (%s)', ([status, records]) => {
  const schedule = vi.fn<Schedule>()
  shardWith({ status }, schedule).loaded()
  const [, , expire] = schedule.mock.calls.find(([key]) => key === 'expire-ids')!
  expect(expire(defaultTransactionConfig.idExpirationMs).records).toEqual(records)
})

it.for<[Partial<Transaction>, number]>([
  [{ producerId: 8, previousProducerId: 6, producerEpoch: 0 }, MAX_EPOCH - 1],
  [{ producerId: 8, previousProducerId: 7, producerEpoch: 0 }, 3],
  [{ producerId: 8, previousProducerId: 7, producerEpoch: 1 }, MAX_EPOCH - 1],
  [{ producerEpoch: MAX_EPOCH }, MAX_EPOCH - 1],
])('does not hand the identity %o to a producer that repeats EndTxn in epoch %i', ([owner, producerEpoch]) => {
  const shard = shardWith({ status: 'CompleteAbort', ...owner })
  expect(shard.endTransaction('id', { producerId: 7, producerEpoch }, false, 2, 9, 0).reply).toMatchObject({
    producerId: -1,
  })
})

it('fences an unrelated producer whose epoch is exhausted too', () => {
  const producerEpoch = MAX_EPOCH - 1
  expect(
    shardWith({ producerEpoch }).initProducerId('id', 1000, { producerId: 6, producerEpoch }, 9, 0).records,
  ).toEqual([])
})

it('aborts a transaction that Apache Kafka began in the last epoch (KAFKA-20090)', () => {
  const shard = shardWith({ status: 'Ongoing', producerEpoch: MAX_EPOCH })
  const { records } = shard.initProducerId('id', 1000, null, null, 0)
  expect(records).toMatchObject([{ value: { status: 'PrepareAbort', producerEpoch: MAX_EPOCH } }])
})
