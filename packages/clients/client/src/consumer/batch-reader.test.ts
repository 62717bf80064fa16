import { BatchBuilder, ControlRecordType, endTxnMarkerBatch, setBaseOffset } from '@ottla/protocol'
import { expect, it } from 'vitest'
import { BatchReader } from './batch-reader.ts'
import type { ConsumerRecord } from './record.ts'

function written(producerId: number): Buffer {
  const builder = new BatchBuilder({ producerId, producerEpoch: 0, transactional: true })
  builder.append(1, null, null)
  return builder.build()
}

it('skips aborted transactions that the broker lists in the order of their ends', () => {
  const { ABORT, COMMIT } = ControlRecordType
  const batches = [
    written(1),
    written(2),
    endTxnMarkerBatch(ABORT, 2, 0, 0, 1),
    written(2),
    endTxnMarkerBatch(ABORT, 1, 0, 0, 1),
    endTxnMarkerBatch(COMMIT, 2, 0, 0, 1),
  ]
  for (const [offset, batch] of batches.entries()) setBaseOffset(batch, 0, offset)
  const aborted = [
    { producerId: 2, firstOffset: 1 },
    { producerId: 1, firstOffset: 0 },
  ]
  const reader = new BatchReader('orders', 0, true)
  reader.start({ bytes: Buffer.concat(batches), aborted })
  const records: ConsumerRecord[] = []
  reader.read(records, 10)
  expect(records.map(({ offset }) => offset)).toEqual([3])
})
