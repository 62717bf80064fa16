/** Runs the examples of the client guides in docs/applications. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { startKafka } from '@ottla/testing'
import { codeBlocks, readManual } from '@ottla/testing/test-support'
import { expect, it, vi } from 'vitest'

/** Stands for the text before a page's first section. */
const OPENING = 'the opening'

interface Example {
  readonly page: string
  /** The section whose samples form the program. Default: the whole page. */
  readonly heading?: string
  readonly prints: readonly unknown[][]
  /** The topics that exist at the start. Default: `orders`. */
  readonly topics?: readonly string[]
  /** Code to run before the samples. */
  readonly start?: string
  /** Code to run after the samples. */
  readonly end?: string
  /** Code to run just before the samples await `running`. */
  readonly whileRunning?: string
  /** The running sample receives SIGTERM each time this many lines have been printed. */
  readonly sigtermAfter?: readonly number[]
}

/** Helpers for the code around the samples. `cluster` is the test cluster, and `tester` is a separate client. */
const HELPERS = `const tester = new Kafka({ brokers: cluster.brokers })
  const seed = (...records) => tester.producer().sendBatch('orders', records)
  const stored = async (name) => (await cluster.waitForRecords(name, { count: 0 })).map(({ value }) => String(value))
  const committed = async (groupId) =>
    (await tester.admin().groups.committed(groupId)).find(({ topic }) => topic === 'orders')?.offset`

/** A section that creates no client uses the one from the opening of its page. */
const CLIENT = `import { Kafka } from 'ottla/client'
  const kafka = new Kafka({ brokers: cluster.brokers })`

const SEED_TOTALS = `await seed(...[12, 30, -5].map((total) => ({ key: 'anna', value: JSON.stringify({ total }) })))`

const examples: readonly Example[] = [
  { page: 'produce.md', prints: [[0, 0], [2], ['MESSAGE_TOO_LARGE']] },
  {
    page: 'produce.md',
    heading: 'Custom partitioner',
    topics: [],
    start: `await cluster.createTopics({ name: 'orders', partitions: 50 })`,
    end: `console.log((await cluster.waitForRecords('orders'))[0].partition)`,
    prints: [[0]],
  },
  {
    page: 'consume.md',
    heading: OPENING,
    start: SEED_TOTALS,
    prints: [12, 30, -5].map((total) => [`billing anna for ${total}`]),
    sigtermAfter: [3],
  },
  {
    page: 'consume.md',
    heading: 'Process messages concurrently',
    start: `await seed({ key: 'anna', value: 'placed' }, { key: 'anna', value: 'paid' }, { key: 'ben', value: 'placed' })
      const overtaken = Promise.withResolvers()
      async function updateStatus(key, status) {
        if (key === 'anna' && status === 'placed') await overtaken.promise
        console.log(key + ' ' + status)
        overtaken.resolve()
      }`,
    prints: [['ben placed'], ['anna placed'], ['anna paid']],
    sigtermAfter: [3],
  },
  {
    page: 'consume.md',
    heading: 'Consume in batches, with a rate limit',
    start: `await seed(...Array.from({ length: 60 }, () => ({ value: 'a book' })))
      const insertRows = (rows) => console.log(rows.length)`,
    end: `await kafka.close()
      console.log(await committed('archive'))`,
    prints: [[50], [10], [60]],
    sigtermAfter: [2],
  },
  {
    page: 'consume.md',
    heading: 'Commit offsets manually',
    start: `await seed({ value: 'a book' }, { value: 'a lamp' })`,
    end: `console.log(await committed('billing'))`,
    prints: [['billing a book'], [1]],
    sigtermAfter: [1],
  },
  {
    page: 'consume.md',
    heading: 'Subscribe to multiple topics, or a regex pattern',
    start: `await tester.producer().send('orders.eu', { value: 'a book' })`,
    prints: [['orders.eu: a book']],
    sigtermAfter: [1],
  },
  {
    page: 'consume.md',
    heading: 'Read from a specific partition or offset, without a group',
    start: SEED_TOTALS,
    prints: [['1: {"total":30}'], ['2: {"total":-5}']],
    sigtermAfter: [2],
  },
  {
    page: 'consume.md',
    heading: 'Read as a stream',
    start: SEED_TOTALS,
    end: `console.log(await committed('archive'))`,
    prints: [...[0, 1, 2].map((offset) => [`archived ${offset}`]), [3]],
    sigtermAfter: [3],
  },
  {
    page: 'admin.md',
    topics: [],
    prints: [
      [1],
      ['payments', 'TOPIC_ALREADY_EXISTS'],
      [3, expect.any(Number)],
      [['0: null -> 0', '1: null -> 0', '2: null -> 0']],
      [0, 0],
    ],
  },
  {
    page: 'admin.md',
    heading: 'Reset offsets: replay from a timestamp or date',
    start: `await seed({ value: 'a', timestamp: Date.now() - 7_200_000 }, { value: 'b' }, { value: 'c' })
      const admin = kafka.admin()`,
    end: `console.log(await committed('billing'))`,
    prints: [[['0: null -> 1']], [2, expect.any(Number)], [1]],
  },
  {
    page: 'failures.md',
    heading: 'Retry failed messages with a delay',
    start: `await seed({ value: 'a book' }, { value: 'a lamp' })
      const lampCharged = Promise.withResolvers()
      function charge(value) {
        if (String(value) === 'a book') throw new Error('declined')
        lampCharged.resolve()
      }
      const advancing = lampCharged.promise.then(async () => {
        for (const delayMs of [60_000, 600_000]) {
          await cluster.waitForRecords('payments.retry.' + delayMs, { timeout: '60s' })
          await cluster.clock.advance(delayMs)
        }
        const [dead] = await cluster.waitForRecords('orders.dead', { timeout: '60s' })
        console.log(String(dead.value), String(dead.headers['__dlq.errors.message']))
      })`,
    end: 'await advancing',
    prints: [
      ['charging for a book, attempt 1'],
      ['charging for a lamp, attempt 1'],
      ['charging for a book, attempt 2'],
      ['charging for a book, attempt 3'],
      ['a book', 'declined'],
    ],
    sigtermAfter: [5],
  },
  {
    page: 'failures.md',
    heading: 'Poison pills: skip a bad message',
    start: `await seed({ value: '{' }, { value: '{}' }, { value: '{"total":12}' })`,
    end: `await skip(tester, 'stuck', 'orders', 0, 1)
      console.log(await stored('orders.dead'), await committed('stuck'))`,
    prints: [['billing 12'], [['{', '{}'], 2]],
    sigtermAfter: [1],
  },
  // A failed effect must not mark its event as processed.
  {
    page: 'failures.md',
    heading: 'Duplicate messages and idempotent consumers',
    start: `await seed(...['1', '1', '2'].map((id) => ({ value: 'a book', headers: { id } })))`,
    end: `try { shipOnce('3', null) } catch { console.log(shipOnce('3', 'a lamp')) }
      console.log(db.prepare('select * from shipments').all().length)`,
    prints: [['shipped'], ['duplicate'], ['shipped'], [true], [3]],
    sigtermAfter: [3],
  },
  {
    page: 'production.md',
    heading: OPENING,
    start: `await seed({ value: 'a book' }, { value: 'a lamp' })
      ${samplesOf({ page: 'production.md', heading: 'Consumer lag' })[0]}
      ${samplesOf({ page: 'production.md', heading: 'Client metrics' })[0]}`,
    whileRunning: `const isCaughtUp = ({ records, isStale }) => records === 0 && !isStale
      while (collectMetrics().consumed < 2 || !consumer.lag().every(isCaughtUp))
        await new Promise((resolve) => setTimeout(resolve, 20))
      reportLag()
      console.log((await fetch('http://127.0.0.1:' + server.address().port)).status, collectMetrics())`,
    end: `await kafka.close()
      console.log(await committed('billing'))`,
    prints: [['orders-0 lags by 0'], [200, { sent: 2, consumed: 2 }], [2]],
    sigtermAfter: [2],
  },
  {
    page: 'production.md',
    heading: 'Tracing',
    prints: [['a book']],
    sigtermAfter: [1],
  },
  { page: 'kafkajs.md', prints: [['anna orders a book']], end: 'export { consumer }' },
  {
    page: 'recipes.md',
    heading: 'Message headers',
    prints: [['a book: gift, express']],
    sigtermAfter: [1],
  },
  {
    page: 'recipes.md',
    heading: 'Send large messages',
    prints: [[8_000_000]],
  },
  {
    page: 'recipes.md',
    heading: 'Consume, transform and produce exactly once',
    start: `await seed({ value: null }, { value: 'a book' })
      await cluster.createTopics('bills')
      void cluster.waitForRecords('bills', { timeout: '60s' }).then(() => console.log('billed'))`,
    end: `await kafka.close()
      console.log(await stored('bills'), await stored('orders.dead'), await committed('billing'))`,
    prints: [['billed'], [['bill for a book'], ['null'], 2]],
    sigtermAfter: [1],
  },
  {
    page: 'recipes.md',
    heading: 'Manage the transactions yourself',
    start: `await seed({ value: 'a book' }, { value: 'a lamp' })
      await cluster.createTopics('bills')
      void cluster.waitForRecords('bills', { timeout: '60s' }).then(() => console.log('billed'))`,
    end: `console.log(await stored('bills'), await committed('billing'))`,
    prints: [['billed'], [['bill for a book', 'bill for a lamp'], 2]],
    sigtermAfter: [1],
  },
  // The relay fails once before Kafka has stored the first event, and once after.
  {
    page: 'recipes.md',
    heading: 'The transactional outbox pattern',
    end: `placeOrder('1', 'a book')
      placeOrder('2', 'a lamp')
      cluster.faults.fail('Produce', 'TOPIC_AUTHORIZATION_FAILED')
      await relay().catch(({ code }) => console.log(code))
      db.exec("create trigger crash before delete on outbox begin select raise(fail, 'crash'); end")
      await relay().catch(({ message }) => console.log(message))
      db.exec('drop trigger crash')
      await relay()
      await relay()
      const ids = (await cluster.waitForRecords('orders')).map(({ headers }) => String(headers.id))
      console.log(await stored('orders'), new Set(ids).size)`,
    prints: [['TOPIC_AUTHORIZATION_FAILED'], ['crash'], [['a book', 'a book', 'a lamp'], 2]],
  },
  // The shutdown interrupts the wait for the lamp, which must stay uncommitted.
  {
    page: 'recipes.md',
    heading: 'Delayed and scheduled messages',
    start: `const dueAt = Date.now() + 500
      await seed({ value: 'a book', timestamp: dueAt - 900_000 }, { value: 'a lamp' })`,
    end: `await kafka.close()
      console.log(Date.now() >= dueAt, await committed('reminders'))`,
    prints: [['reminder about a book'], [true, 1]],
    sigtermAfter: [1],
  },
  {
    page: 'recipes.md',
    heading: 'Request-reply: wait for a response',
    start: `await cluster.createTopics({ name: 'requests', partitions: 3 }, { name: 'replies', partitions: 3 })`,
    whileRunning: `cluster.faults.loseResponse('Produce', { topic: 'replies' })
      console.log(await Promise.all([request('a lamp'), request('a desk')]))
      await service.close()
      console.log(await request('a pen', 10).catch(({ message }) => message), pending.size)`,
    prints: [['a book costs 12'], [['a lamp costs 12', 'a desk costs 12']], ['no reply within 10 ms', 0]],
    sigtermAfter: [3],
  },
  {
    page: 'recipes.md',
    heading: 'Replay and inspect a topic',
    start: `await seed({ value: 'a' }, { value: 'b' }, { value: 'c' })`,
    prints: [[['a', 'b', 'c']], [['b', 'c']], [3]],
  },
  {
    page: 'recipes.md',
    heading: 'Delete messages',
    start: `await seed({ value: 'a book' })`,
    end: `console.log(await stored('orders'), await stored('customers'))
      await seed({ value: 'a lamp' })
      await cluster.clock.advance('2d')
      console.log(await stored('orders'))`,
    prints: [[[], ['null']], [[]]],
  },
  {
    page: 'recipes.md',
    heading: 'Serverless functions and AWS Lambda',
    end: `await handler({ id: '1' })
      await cluster.broker(1).kill()
      await cluster.broker(1).start()
      await handler({ id: '2' })
      console.log(await stored('orders'))`,
    prints: [[['{"id":"1"}', '{"id":"2"}']]],
  },
]

function samplesOf({ page, heading }: Pick<Example, 'page' | 'heading'>): string[] {
  const path = `applications/${page}`
  return codeBlocks(heading === OPENING ? readManual(path).split(/^## /m)[0]! : readManual(path, heading), 'ts')
}

function programOf(example: Example): string {
  const { start = '', end = '', whileRunning = '' } = example
  const samples = samplesOf(example).join('\n')
  const client = samples.includes('new Kafka(') ? '' : CLIENT
  const parts = samples.includes("'ottla/kafkajs'")
    ? [samples, end]
    : [HELPERS, client, start, samples, end, 'await kafka.close()', 'await tester.close()']
  return parts
    .join('\n')
    .replace("'ottla/client'", JSON.stringify(new URL('index.ts', import.meta.url)))
    .replace("'ottla/kafkajs'", JSON.stringify(new URL('kafkajs.ts', import.meta.url)))
    .replace('shop.db', ':memory:')
    .replace('listen(3000)', "listen(0, '127.0.0.1')")
    .replace('await running', `${whileRunning}\nawait running`)
}

it('runs every sample', () => {
  // share-groups.test.ts in @ottla/testing runs this one in its own process.
  const elsewhere = samplesOf({ page: 'consume.md', heading: 'Work queues with share groups' })
  const tested = [...elsewhere, ...examples.flatMap((example) => [...samplesOf(example), example.start ?? ''])].join()
  const pages = new Set(examples.map(({ page }) => page))
  expect([...pages].flatMap((page) => samplesOf({ page })).filter((sample) => !tested.includes(sample))).toEqual([])
})

it.for(examples.map((example) => [example.page, example.heading ?? 'all samples', example] as const))(
  '%s: %s',
  async ([, , example]) => {
    const { prints, sigtermAfter, topics = ['orders'] } = example
    await using server = await startKafka({ topics: topics.map((name) => ({ name, partitions: 1 })) })
    vi.stubGlobal('cluster', server)
    const program = programOf(example).replaceAll('localhost:9092', server.bootstrapServers)
    const dir = mkdtempSync(join(tmpdir(), 'ottla-docs-'))
    const printed: unknown[][] = []
    const log = vi.spyOn(console, 'log').mockImplementation((...values: unknown[]) => {
      printed.push(values)
      // Only the sample's listener: a real signal would also reach the test runner.
      if (sigtermAfter?.includes(printed.length)) (process.rawListeners('SIGTERM').at(-1) as () => void)()
    })
    try {
      writeFileSync(join(dir, 'program.ts'), program)
      const { consumer } = (await import(pathToFileURL(join(dir, 'program.ts')).href)) as {
        consumer?: { disconnect(): Promise<void> }
      }
      await vi.waitFor(() => expect(printed).toEqual(prints), { timeout: 30_000 })
      await consumer?.disconnect()
    } finally {
      log.mockRestore()
      vi.unstubAllGlobals()
      rmSync(dir, { recursive: true })
    }
  },
)
