import type { Engine } from '@ottla/client/internal'
import { SimClock } from '@ottla/io-sim'
import { BatchBuilder, CompressionCodec } from '@ottla/protocol'
import { expect, it } from 'vitest'
import { openConsole } from '../console.test-support.ts'
import type { FoundRecords } from '../record-types.ts'
import { PartitionScan, type ScanOptions } from './scan.ts'
import { walkOptions } from './walk.test-support.ts'

/** Walks through a partition that has only one batch. */
function walkThrough(batch: Buffer, count: number, options: Partial<ScanOptions>): PartitionScan {
  const response = { responses: [{ partitions: [{ records: [batch] }] }] }
  const all = walkOptions(
    {
      call: () => Promise.resolve(response),
      deadline: () => null,
      world: { clock: new SimClock() },
    } as unknown as Engine,
    options,
  )
  return all.isBackwards ? new PartitionScan(all, 0, count, 0) : new PartitionScan(all, 0, 0, count)
}

function batchOf(count: number, value: Buffer | null): Buffer {
  const builder = new BatchBuilder({ codec: CompressionCodec.ZSTD })
  for (let n = 0; n < count; n++) builder.append(1, null, value)
  return builder.build()
}

it.each([false, true])('lists a batch with 150,000 records, backwards: %s', async (isBackwards) => {
  const count = 150_000
  const scan = walkThrough(batchOf(count, null), count, { isBackwards })
  await scan.readAll()
  expect([scan.found.length, scan.searched]).toEqual([count, count])
  expect(scan.found.every(({ offset }, n) => Number(offset) === (isBackwards ? count - 1 - n : n))).toBe(true)
})

it.each([
  { isBackwards: false, isUntruncated: false, count: 150_000, size: 0 },
  { isBackwards: true, isUntruncated: false, count: 150_000, size: 0 },
  { isBackwards: true, isUntruncated: true, count: 20, size: 1_000_000 },
])('holds only a part of a huge batch at a time: %o', async ({ count, size, ...options }) => {
  const scan = walkThrough(batchOf(count, Buffer.alloc(size, 'x')), count, options)
  while (scan.found.length === 0) await scan.read()
  expect(scan.found[0]!.offset).toBe(String(options.isBackwards ? count - 1 : 0))
  expect(scan.found.length).toBeLessThan(count / 2)
})

it('shows an error row for a record with too many headers', async () => {
  const { url, kafka } = await openConsole(['orders'])
  for (const count of [1000, 1001, 0]) {
    const headers = Object.fromEntries(Array.from({ length: count }, (_, n) => [`h${n}`, '']))
    await kafka.producer().send('orders', { value: 'paid', headers })
  }
  const get = async (path: string): Promise<unknown> => await (await fetch(`${url}/api/topics/orders/${path}`)).json()
  const problem = 'This record has 1001 headers. The console reads at most 1000.'
  expect(((await get('records')) as FoundRecords).records).toMatchObject([
    { offset: '2', headers: 0, problem: null },
    { offset: '1', headers: 1001, problem },
    { offset: '0', headers: 1000, problem: null },
  ])
  expect(await get('records/0/1')).toEqual({ error: { code: 'TOO_MANY_HEADERS', message: problem } })
  expect(await get('records/0/2')).toMatchObject({ offset: '2' })
  expect(await get('failures')).toMatchObject({
    reasons: [
      { waiting: 2 },
      { reason: expect.stringContaining('headers. The console reads at most') as string, waiting: 1 },
    ],
  })
})
