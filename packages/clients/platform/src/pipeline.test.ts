import { Kafka } from '@ottla/client'
import { startKafka } from '@ottla/testing'
import { expect, test } from 'vitest'
import { describePipeline } from './pipeline.ts'
import { openTableDescriptors } from './table-descriptors.ts'

const HOUR_MS = 3_600_000

function connector(type: 'source' | 'sink', config: Record<string, string>, task: object = {}) {
  const running = { state: 'RUNNING', worker_id: 'here' }
  return { status: { name: '', type, connector: running, tasks: [{ id: 0, ...running, ...task }] }, info: { config } }
}

test('reports the delay and the problem of each sink, and no delay behind a failed source', async () => {
  await using cluster = await startKafka({ topics: [{ name: 'orders', partitions: 1 }, 'other'] })
  await using kafka = new Kafka({ brokers: cluster.brokers, logger: 'error' })
  await kafka.producer().send('orders', { value: 'a', timestamp: Date.now() - HOUR_MS })
  await kafka.admin().groups.commit('connect-behind', { topic: 'orders', partition: 0, offset: 0 })
  await kafka.admin().groups.commit('connect-current', { topic: 'orders', partition: 0, offset: 1 })
  const sinks = {
    behind: connector('sink', { 'topics.regex': 'ord.*' }, { trace: 'retries: the database is down' }),
    current: connector('sink', { topics: 'other, orders' }),
    fresh: connector('sink', { topics: 'orders' }, { state: 'PAUSED' }),
    unrelated: connector('sink', { topics: 'other' }),
  }

  const parts = await describePipeline(kafka, 'shop', ['orders'], { ...sinks, shop: connector('source', {}) })
  expect(parts).toMatchObject([
    { name: 'shop', problem: null },
    { name: 'behind', problem: 'retries: the database is down' },
    { name: 'current', problem: null, delayMs: 0, inputs: ['orders'] },
    { name: 'fresh', problem: 'it is paused', delayMs: null },
  ])
  expect(parts[1]!.delayMs).toBeGreaterThanOrEqual(HOUR_MS)

  const failed = connector('source', {}, { state: 'FAILED', trace: 'no slot\n  at read' })
  expect(await describePipeline(kafka, 'shop', ['orders'], { current: sinks.current, shop: failed })).toMatchObject([
    { problem: 'it has failed: no slot' },
    { problem: null, delayMs: null },
  ])
})

test('reports a committed offset outside the log, instead of no delay', async () => {
  await using cluster = await startKafka({ topics: [{ name: 'orders', partitions: 1 }] })
  await using kafka = new Kafka({ brokers: cluster.brokers, logger: 'error' })
  const { groups, topics } = kafka.admin()
  const partition = { topic: 'orders', partition: 0 }
  await kafka.producer().sendBatch('orders', [{ value: 'a' }, { value: 'b' }, { value: 'c' }])
  await groups.commit('connect-ahead', { ...partition, offset: 50 })
  await groups.commit('connect-late', { ...partition, offset: 1 })
  expect(await groups.lag('connect-ahead', { time: true })).toMatchObject([{ lag: 3, lagMs: null, isOutOfRange: true }])
  expect(await groups.lag('connect-late')).toMatchObject([{ lag: 2, isOutOfRange: false }])
  await topics.deleteRecords([{ ...partition, offset: 3 }])
  expect(await groups.lag('connect-late')).toMatchObject([{ lag: 0, isOutOfRange: true }])
  const sink = connector('sink', { topics: 'orders' })
  const connectors = { shop: connector('source', {}), ahead: sink, late: sink }
  expect(await describePipeline(kafka, 'shop', ['orders'], connectors)).toMatchObject([
    { problem: null },
    { problem: 'it has committed offset 50 in orders-0, which ends at 3', delayMs: null },
    { problem: 'it has missed up to 2 deleted records of orders-0', delayMs: null },
  ])
})

test('follows the tables that a capture describes, and reports the readers of one that it has given up', async () => {
  await using cluster = await startKafka({ topics: ['orders', 'items'] })
  await using kafka = new Kafka({ brokers: cluster.brokers, logger: 'error' })
  const described = { table: 'orders', topicId: '', startOffsets: [], generation: '', request: '', rowsRead: null }
  await openTableDescriptors(kafka).write('orders', { ...described, connector: 'shop' })
  const connectors = {
    shop: connector('source', {}),
    orders: connector('sink', { topics: 'orders' }),
    items: connector('sink', { topics: 'items' }),
  }
  expect(await describePipeline(kafka, 'shop', ['items'], connectors)).toMatchObject([
    { name: 'shop', outputs: ['orders'] },
    { name: 'orders', problem: null },
    { name: 'items', problem: 'shop no longer captures topic items', delayMs: null },
  ])
})

test.each([
  ['_sql-commands', {}, 'whether copy reads the result of a terminated query'],
  ['_ottla_tables', { 'ottla.table.mode': 'true' }, 'which tables shop still captures'],
])('says what it cannot check without READ on %s', async (topic, config, question) => {
  await using cluster = await startKafka({ topics: ['orders', topic] })
  await using kafka = new Kafka({ brokers: cluster.brokers, logger: 'error' })
  await kafka.producer().send(topic, { key: 'other', value: null })
  cluster.faults.fail('Fetch', 'TOPIC_AUTHORIZATION_FAILED', { topic, times: Infinity })
  const connectors = { shop: connector('source', config), copy: connector('sink', { topics: 'LARGE' }) }
  const [source] = await describePipeline(kafka, 'shop', ['orders'], connectors)
  expect(source!.problem).toBe(`cannot check ${question}. Grant READ on topic ${topic}`)
  const direct = { shop: connector('source', {}), copy: connector('sink', { topics: 'orders' }) }
  expect(await describePipeline(kafka, 'shop', ['orders'], direct)).toMatchObject([
    { problem: null },
    { problem: null },
  ])
})

test('reports the readers of a SQL result as stopped while no query writes it', async () => {
  await using cluster = await startKafka({ topics: ['orders', 'other'], sql: true })
  await using kafka = new Kafka({ brokers: cluster.brokers, logger: 'error' })
  const sql = async (ksql: string): Promise<void> => {
    const headers = { 'content-type': 'application/json' }
    const response = await fetch(`${cluster.sqlUrl}/ksql`, { method: 'POST', headers, body: JSON.stringify({ ksql }) })
    expect(response.ok, await response.text()).toBe(true)
  }
  const connectors = {
    shop: connector('source', {}),
    copy: connector('sink', { topics: 'LARGE' }),
    unrelated: connector('sink', { topics: 'OTHERS' }),
  }
  const expectProblems = (...expected: [string, string | null][]) =>
    expect
      .poll(
        async () =>
          (await describePipeline(kafka, 'shop', ['orders'], connectors)).map(({ type, problem }) => [type, problem]),
        { timeout: 15_000 },
      )
      .toEqual([['source', null], ...expected])
  await sql(`create stream orders (total int) with (kafka_topic = 'orders', value_format = 'json');
    create stream other (total int) with (kafka_topic = 'other', value_format = 'json');
    create stream others as select * from other;
    create stream large as select * from orders where total > 10;`)
  await expectProblems(['query', null], ['sink', null])
  await sql('pause all;')
  await expectProblems(['query', 'it is paused'], ['sink', null])
  await sql('resume all;')
  await expectProblems(['query', null], ['sink', null])

  await sql('terminate all;')
  await expectProblems(['sink', 'no query writes topic LARGE any more'])
  await sql('drop stream large;')
  await expectProblems(['sink', 'no query writes topic LARGE any more'])
  await sql('create stream large as select * from orders where total > 20;')
  await expectProblems(['query', null], ['sink', null])
  await sql('drop stream large; create stream large as select * from other;')
  await expectProblems()
}, 60_000)
