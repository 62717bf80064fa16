import { SimClock } from '@ottla/io-sim'
import { UnsupportedRequestError } from '@ottla/net'
import { ErrorCode } from '@ottla/protocol'
import { expect, it } from 'vitest'
import { AddPartitionsToTxnManager } from './add-partitions-to-txn-manager.ts'

const { NONE, NETWORK_EXCEPTION, CLUSTER_AUTHORIZATION_FAILED } = ErrorCode
const response = (transactionalId = 'id', errorCode: number = NONE) =>
  Promise.resolve({ errorCode, resultsByTransaction: [{ transactionalId, topicResults: [] }] })
const unsupported = () => Promise.reject(Object.create(UnsupportedRequestError.prototype) as Error)

/** Verifies one partition with a coordinator on another broker. */
function verifier(request: () => Promise<object>, addsPartitions = false, clock = new SimClock()) {
  const topics = { topic: () => ({ partitions: new Map([[0, { leader: 2 }]]) }) }
  const manager = new AddPartitionsToTxnManager({
    id: 1,
    clock,
    config: { number: (name: string) => (name.endsWith('max.ms') ? 100 : 20) },
    metadata: { image: { topics } },
    peers: { request },
    transactions: { partitionFor: () => 0 },
  } as never)
  return async (producerEpoch: number): Promise<number> => {
    const result = await manager.join({
      transactionalId: 'id',
      producer: { producerId: 7, producerEpoch },
      partitions: new Map([['orders', [0]]]),
      addsPartitions,
    })
    return result('orders', 0)
  }
}

it("does not share a producer's verification with its fenced predecessor", async () => {
  expect(await Promise.all([1, 0].map(verifier(() => response())))).toEqual([NONE, NETWORK_EXCEPTION])
})

it.each([
  ['is unreachable', () => Promise.reject(new Error('timeout'))],
  ['refuses the request', () => response('id', CLUSTER_AUTHORIZATION_FAILED)],
  ['omits the transaction', () => response('other')],
])('admits no records if the coordinator %s', async (_, request) => {
  expect(await verifier(request)(0)).toBe(NETWORK_EXCEPTION)
})

it('asks a busy coordinator again at once, and then backs off', async () => {
  const clock = new SimClock()
  const askedAt: number[] = []
  const resultsByPartition = [{ partitionIndex: 0, partitionErrorCode: ErrorCode.CONCURRENT_TRANSACTIONS }]
  const busy = async () => {
    askedAt.push(clock.monotonic())
    const topicResults = [{ name: 'orders', resultsByPartition }]
    return { errorCode: NONE, resultsByTransaction: [{ transactionalId: 'id', topicResults }] }
  }
  const result = verifier(busy, true, clock)(0)
  await clock.runFor(200)
  expect(await result).toBe(ErrorCode.CONCURRENT_TRANSACTIONS)
  expect(askedAt.map((ms) => ms - askedAt[0]!)).toEqual([0, 1, 3, 7, 15, 31, 51, 71, 91, 111])
})

it('skips an old coordinator only if the client adds its own partitions', async () => {
  expect([await verifier(unsupported)(0), await verifier(unsupported, true)(0)]).toEqual([NONE, NETWORK_EXCEPTION])
})
