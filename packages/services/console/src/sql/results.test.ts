import { SimClock } from '@ottla/io-sim'
import type { QueryEvent } from '@ottla/sql/client'
import { expect, it } from 'vitest'
import type { SqlResult } from '../sql-types.ts'
import { streamProgress } from './results.ts'

it('coalesces events into one snapshot, whose newest row keeps all its digits', async () => {
  const clock = new SimClock({ barrier: () => new Promise((resolve) => setImmediate(resolve)) })
  async function* events(): AsyncGenerator<QueryEvent> {
    yield { type: 'columns', queryId: 'q', kind: 'stream', columns: [], ends: false }
    yield { type: 'caught up', topic: 't', records: 0, existing: 0 }
    for (let n = 1n; n <= 5000n; n++) yield { type: 'rows', rows: [{ n: 2n ** 60n + n }] }
    await new Promise(() => {})
  }
  const pictures: SqlResult[] = []
  const show = async (): Promise<void> => {
    for await (const { result } of streamProgress(events(), clock)) pictures.push(result!)
  }
  void show()
  await clock.runFor(10_000)
  expect(pictures).toMatchObject([{ total: 5000, columns: [{ name: 'n', isNumber: true }], rows: { length: 200 } }])
  expect(pictures[0]!.rows[0]).toEqual([String(2n ** 60n + 5000n)])
})
