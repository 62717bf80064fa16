import { LoopBudget } from '@ottla/base'
import { SimClock } from '@ottla/io-sim'
import { BatchBuilder } from '@ottla/protocol'
import { expect, it } from 'vitest'
import { batch } from '../replication/partition.test-support.ts'
import { readStoredRecords } from './stored-records.ts'

const LAST_OFFSET_DELTA_POSITION = 23

it('reports a corrupt batch instead of returning its records', async () => {
  const builder = new BatchBuilder({})
  builder.append(0, null, Buffer.from('amount 100'))
  const bytes = builder.build()
  bytes.write('9', bytes.indexOf('100'))
  const read = await readStoredRecords(bytes, 0, Infinity, LoopBudget.of(new SimClock()))
  expect(read).toEqual({ records: [], next: 1, error: 'checksum mismatch' })
})

it('does not skip intact batches because the last offset of an earlier batch is damaged', async () => {
  const damaged = batch(['a', 'b'])
  damaged.writeInt32BE(1000, LAST_OFFSET_DELTA_POSITION)
  const intact = batch(['c'])
  intact.writeBigInt64BE(2n)
  const read = await readStoredRecords(Buffer.concat([damaged, intact]), 0, Infinity, LoopBudget.of(new SimClock()))
  expect(read).toMatchObject({ next: 2, error: 'checksum mismatch' })
})

it('skips a corrupt batch in one step if its header is consistent', async () => {
  const damaged = batch(['a', 'b', 'c'])
  damaged.write('x', damaged.lastIndexOf('c'))
  expect(await readStoredRecords(damaged, 0, Infinity, LoopBudget.of(new SimClock()))).toMatchObject({ next: 3 })
})
