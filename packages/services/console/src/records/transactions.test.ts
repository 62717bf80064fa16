import type { Kafka, Transaction } from '@ottla/client'
import { expect, it, onTestFinished } from 'vitest'
import { openConsole } from '../console.test-support.ts'
import type { FoundRecords, RecordRow } from '../record-types.ts'
import { PartitionScan, type ScanOptions } from './scan.ts'
import { walkOptions } from './walk.test-support.ts'

const ORDERS = [{ name: 'orders', partitions: 1 }]
const POLL = { timeout: 20_000 }

/** The key of each record is the state that the console must show. */
async function write(to: Pick<Transaction, 'send'>, key: string, count = 1): Promise<void> {
  for (let n = 0; n < count; n++) await to.send('orders', { key, value: 'x'.repeat(5000) })
}

async function endOf(kafka: Kafka, isolation: 'committed' | 'uncommitted'): Promise<number> {
  return (await kafka.admin().offsets.list('orders', 'end', { isolation }))[0]!.offset
}

/**
 * Writes transactions that overlap, and that need many reads. 25 records are committed or have no transaction, 40 are
 * aborted, and 3 follow.
 */
async function writeMixed(kafka: Kafka): Promise<void> {
  const [plain, one, other] = [
    kafka.producer(),
    kafka.producer({ transactionalId: 'a' }),
    kafka.producer({ transactionalId: 'b' }),
  ]
  await write(plain, 'none', 10)
  const long = await one.beginTransaction()
  for (let n = 0; n < 10; n++) {
    await write(long, 'aborted', 3)
    const short = await other.beginTransaction()
    await write(short, n % 2 === 0 ? 'aborted' : 'committed', 2)
    await (n % 2 === 0 ? short.abort() : short.commit())
  }
  await long.abort()
  await one.transact((transaction) => write(transaction, 'committed', 5))
  await expect.poll(async () => (await endOf(kafka, 'uncommitted')) - (await endOf(kafka, 'committed')), POLL).toBe(0)
  const open = await other.beginTransaction()
  onTestFinished(() => open.abort())
  await write(open, 'open', 2)
  await write(plain, 'none')
}

function expectMarked(records: readonly RecordRow[], count: number): void {
  expect(records.map(({ transaction }) => transaction ?? 'none')).toEqual(records.map(({ key }) => key))
  expect(new Set(records.map(({ offset }) => offset)).size).toBe(count)
  expect(records).toHaveLength(count)
}

it('marks transactional records in every kind of scan', async () => {
  const { kafka } = await openConsole(ORDERS)
  await writeMixed(kafka)
  for (const isCommitted of [false, true]) {
    const end = await endOf(kafka, isCommitted ? 'committed' : 'uncommitted')
    for (const isBackwards of [false, true]) {
      const options = walkOptions(kafka.engine, { isCommitted, isBackwards })
      const scan = new PartitionScan(options, 0, isBackwards ? end : 0, isBackwards ? 0 : end)
      expectMarked(await scan.readAll(), isCommitted ? 25 : 68)
      expect(scan.searched).toBe(scan.found.length)
    }
  }
})

it('waits for a leader that does not know yet how a transaction has ended', async () => {
  const { kafka } = await openConsole(ORDERS)
  const transaction = await kafka.producer({ transactionalId: 'a' }).beginTransaction()
  await write(transaction, 'committed')
  let reads = 0
  const search: ScanOptions['search'] = async (job) => {
    if (++reads === 2) await transaction.commit()
    return await walkOptions(kafka.engine, {}).search(job)
  }
  const scan = new PartitionScan(walkOptions(kafka.engine, { isCommitted: true, search }), 0, 0, 1)
  expectMarked(await scan.readAll(), 1)
})

it('marks or leaves out such records in lists and exports', async () => {
  const { url, kafka } = await openConsole(ORDERS)
  await writeMixed(kafka)
  const lines = async (path: string): Promise<string[]> =>
    (await (await fetch(`${url}/api/topics/orders/${path}`)).text()).trimEnd().split('\n')
  for (const [isolation, count] of [
    ['uncommitted', 68],
    ['committed', 25],
  ] as const) {
    const listed = (await lines(`records?isolation=${isolation}`)).flatMap(
      (line) => (JSON.parse(line) as FoundRecords).records,
    )
    expectMarked(listed, count)
    expectMarked(
      (await lines(`export?start=oldest&isolation=${isolation}`)).map((line) => JSON.parse(line) as RecordRow),
      count,
    )
  }
  expect((await lines('export?format=csv')).filter((line) => line.endsWith(',aborted\r'))).toHaveLength(40)
  expect((await lines('records?isolation=yes'))[0]).toContain('must be committed or uncommitted')
})

/** Resolves when the live search has begun. The list then gets the state of each record, and each later decision. */
async function followed(url: string, isolation: string): Promise<string[]> {
  const end = new AbortController()
  onTestFinished(() => end.abort())
  const { body } = await fetch(`${url}/api/topics/orders/records?start=live&isolation=${isolation}`, {
    signal: end.signal,
  })
  const seen: string[] = []
  const read = async (): Promise<void> => {
    let rest = ''
    for await (const text of body!.pipeThrough(new TextDecoderStream())) {
      const lines = (rest + text).split('\n')
      rest = lines.pop()!
      for (const { records, decided = [] } of lines.map((line) => JSON.parse(line) as FoundRecords)) {
        seen.push(...records.map(({ offset, transaction }) => `${offset} is ${transaction ?? 'none'}`))
        seen.push(...decided.map(({ offset, transaction }) => `${offset} becomes ${transaction}`))
      }
    }
  }
  read().catch(() => {})
  return seen
}

it('tells a live search how an open transaction has ended', async () => {
  const { url, kafka } = await openConsole(ORDERS)
  const [all, committed] = [await followed(url, 'uncommitted'), await followed(url, 'committed')]
  const first = await kafka.producer({ transactionalId: 'a' }).beginTransaction()
  const second = await kafka.producer({ transactionalId: 'b' }).beginTransaction()
  for (const to of [first, second, kafka.producer()]) await write(to, 'live')
  await expect.poll(() => all, POLL).toEqual(['0 is open', '1 is open', '2 is none'])
  expect(committed).toEqual([])
  await first.abort()
  await expect.poll(() => all.slice(3), POLL).toEqual(['0 becomes aborted'])
  await second.commit()
  await expect.poll(() => all.slice(4), POLL).toEqual(['1 becomes committed'])
  await expect.poll(() => committed, POLL).toEqual(['1 is committed', '2 is none'])
})
