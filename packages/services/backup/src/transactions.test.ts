import { BatchBuilder, ControlRecordType, endTxnMarkerBatch } from '@ottla/protocol'
import { expect, it } from 'vitest'
import { isTransactionData, OpenTransactions, recordsOf } from './transactions.ts'

function data(baseOffset: number, transactional = true): Buffer {
  const builder = new BatchBuilder({ baseOffset, producerId: 7, producerEpoch: 0, baseSequence: 0, transactional })
  builder.append(0, Buffer.alloc(4), null)
  return builder.build()
}

it.each([
  [ControlRecordType.COMMIT, true],
  [ControlRecordType.ABORT, false],
] as const)('tracks a transaction from its first batch to a marker of type %i', (type, isCommit) => {
  const open = new OpenTransactions([])
  const marker = endTxnMarkerBatch(type, 7, 0, 0, 0)
  for (const batch of [data(0, false), data(1), data(2)]) expect(open.add(batch)).toBeNull()
  expect(open.list()).toEqual([{ producerId: '7', epoch: 0, first: 1 }])
  expect(open.add(marker)).toMatchObject({ producerId: '7', isCommit })
  expect(open.list()).toEqual([])
  expect([data(0, false), data(1), marker].map(isTransactionData)).toEqual([false, true, false])
})

it('rejects a batch with unreadable records', () => {
  expect(() => recordsOf(data(0).fill(0x7f, 61))).toThrow('failed to decode a batch')
})
