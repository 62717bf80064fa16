/** Runs the code of each page in docs/client and docs/recipes as one application. */
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { startKafka } from '@ottla/testing'
import { expect, it, vi } from 'vitest'

const DOCS = join(import.meta.dirname, '..', '..', '..', '..', 'docs')

interface Page {
  readonly prints: readonly unknown[][]
  /** Code to run before the samples. */
  readonly start?: string
  /** Code to run after the samples. */
  readonly end?: string
  /** Code to run just before the samples await `running`. */
  readonly whileRunning?: string
  /** The running sample receives SIGTERM each time this many lines have been printed. */
  readonly sigtermAfter?: readonly number[]
}

const pages: Readonly<Record<string, Page>> = {
  'producer.md': { prints: [[0, 0], [2], ['MESSAGE_TOO_LARGE']] },
  'consumer.md': {
    prints: [
      ...[12, 30, -5].map((total) => [`billing anna for ${total}`]),
      ...Array.from({ length: 3 }, () => ['sent a receipt to anna']),
      ...[0, 1, 2].map((offset) => [`archived ${offset}`]),
      ...[1, 1, 1, 2, 3, 4].map((attempt) => [`shipping, attempt ${attempt}`]),
      ['1: {"total":30}'],
      ['2: {"total":-5}'],
      ['{"total":-5}', 'invalid total'],
    ],
    sigtermAfter: [3, 6, 9, 15, 17],
    end: `const inspector = new Kafka({ brokers: ['localhost:9092'] })
      for await (const dead of inspector.consumer({ topics: ['orders.dead'], autoOffsetReset: 'earliest' })) {
        console.log(String(dead.value), String(dead.headers['__dlq.errors.message']))
        break
      }
      await inspector.close()`,
  },
  'admin.md': {
    prints: [
      [1],
      ['payments', 'TOPIC_ALREADY_EXISTS'],
      [3, expect.any(Number)],
      [['0: null -> 0', '1: null -> 0', '2: null -> 0']],
      [0, 0],
    ],
    end: 'await kafka.close()',
  },
  'production.md': {
    prints: [
      ['billing 2 orders'],
      ['billing 1 orders'],
      ['billing 1 refunds'],
      ['orders-0 lags by 0'],
      ['refunds-0 lags by 0'],
      [200, { sent: 4, consumed: 4 }],
    ],
    sigtermAfter: [6],
    whileRunning: `async function processed(count) {
        const isCaughtUp = ({ records, isStale }) => records === 0 && !isStale
        while (collectMetrics().consumed < count || !consumer.lag().every(isCaughtUp))
          await new Promise((resolve) => setTimeout(resolve, 20))
      }
      await processed(3)
      await producer.send('refunds', { value: 'a lamp' })
      await processed(4)
      reportLag()
      console.log((await fetch('http://127.0.0.1:' + server.address().port)).status, collectMetrics())`,
  },
  'tracing.md': { prints: [['a book']], sigtermAfter: [1] },
  'kafkajs.md': { prints: [['anna orders a book']], end: 'export { consumer }' },
}

/** Helpers for the code around a recipe. `cluster` is the test cluster, and `tester` is a separate client. */
const RECIPE_HELPERS = `const tester = new Kafka({ brokers: cluster.brokers })
  const seed = (...records) => tester.producer().sendBatch('orders', records)
  const stored = async (name) => (await cluster.waitForRecords(name, { count: 0 })).map(({ value }) => String(value))
  const committed = async (groupId) =>
    (await tester.admin().groups.committed(groupId)).find(({ topic }) => topic === 'orders')?.offset`

const recipes: Readonly<Record<string, Page>> = {
  'headers.md': { prints: [['a book: gift, express']], sigtermAfter: [1] },
  'large-messages.md': { prints: [[8_000_000]] },
  'retries.md': {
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
        console.log(String((await cluster.waitForRecords('orders.dead', { timeout: '60s' }))[0].value))
      })`,
    end: 'await advancing',
    prints: [
      ['charging for a book, attempt 1'],
      ['charging for a lamp, attempt 1'],
      ['charging for a book, attempt 2'],
      ['charging for a book, attempt 3'],
      ['a book'],
    ],
    sigtermAfter: [5],
  },
  // The shutdown interrupts the wait for the lamp, which must stay uncommitted.
  'delayed-messages.md': {
    start: `const dueAt = Date.now() + 500
      await seed({ value: 'a book', timestamp: dueAt - 900_000 }, { value: 'a lamp' })`,
    end: `await kafka.close()
      console.log(Date.now() >= dueAt, await committed('reminders'))`,
    prints: [['reminder about a book'], [true, 1]],
    sigtermAfter: [1],
  },
  'request-reply.md': {
    start: `await cluster.createTopics({ name: 'requests', partitions: 3 }, { name: 'replies', partitions: 3 })`,
    whileRunning: `cluster.faults.loseResponse('Produce', { topic: 'replies' })
      console.log(await Promise.all([request('a lamp'), request('a desk')]))
      await service.close()
      console.log(await request('a pen', 10).catch(({ message }) => message), pending.size)`,
    prints: [['a book costs 12'], [['a lamp costs 12', 'a desk costs 12']], ['no reply within 10 ms', 0]],
    sigtermAfter: [3],
  },
  'poison-pills.md': {
    start: `await seed({ value: '{' }, { value: '{}' }, { value: '{"total":12}' })`,
    end: `await skip('stuck', 'orders', 0, 1)
      console.log(await stored('orders.dead'), await committed('stuck'))`,
    prints: [['billing 12'], [['{', '{}'], 2]],
    sigtermAfter: [1],
  },
  // The relay fails once before Kafka has stored the first event, and once after.
  'outbox.md': {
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
  // A failed effect must not mark its event as processed.
  'duplicates.md': {
    start: `await seed(...['1', '1', '2'].map((id) => ({ value: 'a book', headers: { id } })))`,
    end: `try { shipOnce('3', null) } catch { console.log(shipOnce('3', 'a lamp')) }
      console.log(db.prepare('select * from shipments').all().length)`,
    prints: [['shipped'], ['duplicate'], ['shipped'], [true], [3]],
    sigtermAfter: [3],
  },
  'ordering.md': {
    start: `const overtaken = Promise.withResolvers()
      async function updateStatus(key, status) {
        if (key === 'anna' && status === 'placed') await overtaken.promise
        console.log(key + ' ' + status)
        overtaken.resolve()
      }`,
    prints: [['ben placed'], ['anna placed'], ['anna paid']],
    sigtermAfter: [3],
  },
  'manual-commits.md': {
    start: `await seed({ value: 'a book' }, { value: 'a lamp' })`,
    end: `console.log(await committed('billing'))`,
    prints: [['billing a book'], [1]],
    sigtermAfter: [1],
  },
  'exactly-once.md': {
    start: `await seed({ value: 'a book' }, { value: 'a lamp' })
      await cluster.createTopics('bills')
      void cluster.waitForRecords('bills', { timeout: '60s' }).then(() => console.log('billed'))`,
    end: `console.log(await stored('bills'), await committed('billing'))`,
    prints: [['billed'], [['bill for a book', 'bill for a lamp'], 2]],
    sigtermAfter: [1],
  },
  'replay.md': {
    start: `await seed({ value: 'a', timestamp: Date.now() - 7_200_000 }, { value: 'b' }, { value: 'c' })`,
    end: `console.log(await committed('billing'))`,
    prints: [[['a', 'b', 'c']], [['b', 'c']], [3], [1]],
  },
  'backpressure.md': {
    start: `await seed(...Array.from({ length: 60 }, () => ({ value: 'a book' })))
      const insertRows = (rows) => console.log(rows.length)`,
    end: `await kafka.close()
      console.log(await committed('archive'))`,
    prints: [[50], [10], [60]],
    sigtermAfter: [2],
  },
  'delete-messages.md': {
    start: `await seed({ value: 'a book' })`,
    end: `console.log(await stored('orders'), await stored('customers'))
      await seed({ value: 'a lamp' })
      await cluster.clock.advance('2d')
      console.log(await stored('orders'))`,
    prints: [[[], ['null']], [[]]],
  },
  'serverless.md': {
    end: `await handler({ id: '1' })
      await cluster.broker(1).kill()
      await cluster.broker(1).start()
      await handler({ id: '2' })
      console.log(await stored('orders'))`,
    prints: [[['{"id":"1"}', '{"id":"2"}']]],
  },
  'topics.md': {
    start: `await tester.producer().send('orders.eu', { value: 'a book' })`,
    prints: [['orders.eu: a book']],
    sigtermAfter: [1],
  },
}

const cases: readonly (readonly [string, Page])[] = [
  ...Object.entries(pages).map(([name, page]) => [`client/${name}`, page] as const),
  ...Object.entries(recipes).map(([name, recipe]) => {
    const start = `${RECIPE_HELPERS}\n${recipe.start ?? ''}`
    const end = `${recipe.end ?? ''}\nawait kafka.close()\nawait tester.close()`
    return [`recipes/${name}`, { ...recipe, start, end }] as const
  }),
]

it('has a test for each page', () => {
  expect(Object.keys(pages).sort()).toEqual(readdirSync(join(DOCS, 'client')).sort())
  expect(Object.keys(recipes).sort()).toEqual(readdirSync(join(DOCS, 'recipes')).sort())
})

it.each(cases)(
  'the code of %s works',
  async (page, { prints, start = '', end = '', whileRunning = '', sigtermAfter }) => {
    const blocks = [...readFileSync(join(DOCS, page), 'utf8').matchAll(/```ts\n(.*?)```/gs)].map(([, code]) => code!)
    const topics = page === 'client/admin.md' ? [] : [{ name: 'orders', partitions: 1 }]
    await using server = await startKafka({ topics })
    vi.stubGlobal('cluster', server)
    const program = [start, ...blocks, end, '']
      .join('\n')
      .replace("'ottla/client'", JSON.stringify(new URL('index.ts', import.meta.url)))
      .replace("'ottla/kafkajs'", JSON.stringify(new URL('kafkajs.ts', import.meta.url)))
      .replace('shop.db', ':memory:')
      .replace('listen(3000)', "listen(0, '127.0.0.1')")
      .replace('await running', `${whileRunning}\nawait running`)
      .replaceAll('localhost:9092', server.bootstrapServers)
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
