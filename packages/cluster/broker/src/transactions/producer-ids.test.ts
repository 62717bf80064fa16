import { ErrorCode } from '@ottla/protocol'
import { expect, it } from 'vitest'
import { ProducerIds } from './producer-ids.ts'

/** The blocks have two ids each, and start at 100, 200 and so on. */
function producerIds(floor = () => 0, errorCode: number = ErrorCode.NONE): ProducerIds {
  let blocks = 0
  const send = async () => ({ errorCode, producerIdStart: 100 * ++blocks, producerIdLen: 2 })
  return new ProducerIds({ send } as never, () => ({ brokerId: 1, brokerEpoch: 1 }), floor)
}

it('stays within its blocks under concurrent requests', async () => {
  const ids = producerIds()
  expect(await Promise.all([ids.next(), ids.next(), ids.next()])).toEqual(
    [100, 101, 200].map((producerId) => ({ producerId })),
  )
})

it('discards a block if the floor rises during its allocation', async () => {
  let floor = 0
  const next = producerIds(() => floor).next()
  floor = 200
  expect(await next).toEqual({ producerId: 200 })
})

it('takes no ids from a refused allocation', async () => {
  expect(await producerIds(() => 0, ErrorCode.STALE_BROKER_EPOCH).next()).toHaveProperty('errorCode')
})

it('returns a retriable error while no controller can be reached (KAFKA-19990)', async () => {
  const send = () => Promise.reject(new Error('no active controller responded'))
  const ids = new ProducerIds({ send } as never, () => ({ brokerId: 1, brokerEpoch: 1 }))
  expect(await ids.next()).toEqual({ errorCode: ErrorCode.COORDINATOR_LOAD_IN_PROGRESS })
})
