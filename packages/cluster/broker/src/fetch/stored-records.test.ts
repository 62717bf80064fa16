import { LoopBudget } from '@ottla/base'
import { SimClock } from '@ottla/io-sim'
import { BatchBuilder } from '@ottla/protocol'
import { expect, it } from 'vitest'
import { storedRecords } from './stored-records.ts'

it('reports a damaged batch instead of returning its records', async () => {
  const builder = new BatchBuilder({})
  builder.append(0, null, Buffer.from('amount 100'))
  const bytes = builder.build()
  bytes.write('9', bytes.indexOf('100'))
  const read = await storedRecords(bytes, 0, Infinity, LoopBudget.of(new SimClock()))
  expect(read).toEqual({ records: [], next: 1, error: 'the checksum is wrong' })
})
