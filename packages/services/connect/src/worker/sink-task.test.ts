import { Consumer, Kafka, KafkaError, topic } from '@ottla/client'
import { avro } from '@ottla/schema/serdes'
import { serviceContext } from '@ottla/service-kit'
import { startKafka } from '@ottla/testing'
import { expect, it, onTestFinished, vi } from 'vitest'
import { startConnect, WAIT } from '../connect.test-support.ts'
import { sinkConnector } from '../connector.ts'
import { RetriableError } from '../errors.ts'
import { Plugins } from './plugins.ts'
import { Worker } from './worker.ts'

it('a sink that buffers nothing commits long before the default flush interval', async () => {
  const sink = sinkConnector({ class: 'Direct', version: '1', config: {}, open: () => ({ write: () => {} }) })
  await using broker = await startKafka({ topics: [{ name: 't', partitions: 1 }] })
  await using kafka = new Kafka({ brokers: broker.brokers, logger: 'error' })
  const worker = await Worker.start({
    ...serviceContext(kafka),
    props: {},
    plugins: new Plugins([sink]),
    address: 'a:1',
  })
  await using _closing = { [Symbol.asyncDispose]: () => worker.close() }
  await kafka.producer().send('t', { value: null })
  const config = { name: 'direct', 'connector.class': 'Direct', topics: 't' }
  await worker.configs.write({ type: 'connector', connector: 'direct', config })
  await expect.poll(() => kafka.admin().groups.committed('connect-direct'), WAIT).toMatchObject([{ offset: 1 }])
}, 45_000)

it('a sink continues after a failed commit, and a repeatedly rejected record yields one dead letter', async () => {
  let attempts = 0
  const sink = sinkConnector({
    class: 'Picky',
    version: '1',
    config: {},
    open: ({ reject }) => ({
      write: async ([record]) => {
        // The message alone exceeds the size limit of the dead letter topic.
        await reject(record!, new Error(`no key in ${'x'.repeat(2_000_000)}`))
        if (++attempts < 3) throw new RetriableError('the database is away')
      },
    }),
  })
  const broker = await startKafka({ topics: ['t'], config: { 'group.initial.rebalance.delay.ms': '0' } })
  const kafka = new Kafka({ brokers: broker.brokers, logger: 'error' })
  const props = {
    'offset.flush.interval.ms': '50',
    'value.converter': 'org.apache.kafka.connect.storage.StringConverter',
  }
  const worker = await Worker.start({
    ...serviceContext(kafka),
    props,
    plugins: new Plugins([sink]),
    address: 'here:8083',
  })
  const refusal = new KafkaError('REBALANCE_IN_PROGRESS', 'the members of the group change')
  const commit = vi.spyOn(Consumer.prototype, 'commit').mockRejectedValueOnce(refusal)
  onTestFinished(async () => {
    commit.mockRestore()
    await worker.close()
    await kafka.close()
    await broker.stop()
  })
  await kafka.producer().send('t', { value: 'one' })
  const config = {
    name: 'c',
    'connector.class': 'Picky',
    topics: 't',
    'errors.tolerance': 'all',
    'errors.deadletterqueue.topic.name': 'dead',
    'errors.deadletterqueue.context.headers.enable': 'true',
  }
  await worker.configs.write({ type: 'connector', connector: 'c', config })
  await vi.waitFor(() => expect(commit).toHaveBeenCalledTimes(2), { timeout: 10_000 })
  await commit.mock.results[1]!.value
  expect(commit.mock.calls[1]).toEqual([[{ topic: 't', partition: 0, offset: 1, leaderEpoch: 0 }]])
  expect(attempts).toBe(3)
  expect(await kafka.admin().offsets.list('dead', 'end')).toMatchObject([{ offset: 1 }])
  expect(worker.host.statuses.get('c', 0)?.state).toBe('RUNNING')
})

it.each([
  ['failed', Error],
  ['retrying', RetriableError],
])('the status of a %s sink does not quote a tagged value', async (_state, Failure) => {
  const sink = sinkConnector({
    class: 'Quoting',
    version: '1',
    config: {},
    open: () => ({
      write: (records) =>
        Promise.reject(
          Object.assign(new Failure(`duplicate key ${JSON.stringify(records[0]!.value)}`), { code: '23505' }),
        ),
    }),
  })
  const broker = await startKafka({
    topics: ['t'],
    registry: true,
    config: { 'group.initial.rebalance.delay.ms': '0' },
  })
  const kafka = new Kafka({ brokers: broker.brokers, logger: 'error', registry: broker.registryUrl })
  const props = {
    'value.converter': 'io.confluent.connect.avro.AvroConverter',
    'value.converter.schema.registry.url': broker.registryUrl,
  }
  const worker = await Worker.start({
    ...serviceContext(kafka),
    props,
    plugins: new Plugins([sink]),
    address: 'here:8083',
  })
  onTestFinished(async () => {
    await worker.close()
    await kafka.close()
    await broker.stop()
  })
  const value = avro({
    type: 'record',
    name: 'User',
    fields: [{ name: 'email', type: 'string', 'confluent:tags': ['PII'] }],
  })
  await kafka.producer().send(topic('t', { value }), { value: { email: 'ada@example.com' } })
  await worker.configs.write({
    type: 'connector',
    connector: 'c',
    config: { name: 'c', 'connector.class': 'Quoting', topics: 't' },
  })
  await expect.poll(() => worker.host.statuses.get('c', 0)?.trace, { timeout: 20_000 }).toBeTruthy()
  expect(worker.host.statuses.get('c', 0)?.state).toBe(Failure === Error ? 'FAILED' : 'RUNNING')
  const status = JSON.stringify(worker.host.statuses.get('c', 0))
  expect(status).not.toContain('ada@')
  expect(status).toContain('23505')
})

it.each(['classic', 'consumer'])(
  'a buffering sink stores the records of a deleted topic, and commits none of its offsets for the new one (%s)',
  async (protocol) => {
    const buffered: unknown[] = []
    const stored: unknown[] = []
    const topicIds = new Set<unknown>()
    let offset = 0
    let flushes = 0
    const sink = sinkConnector({
      class: 'Buffering',
      version: '1',
      config: {},
      open: () => ({
        write: (records) => {
          buffered.push(...records.map(({ value }) => value))
          topicIds.add(records[0]!.log?.topicId)
          offset = records.at(-1)!.offset
        },
        flush: () => {
          flushes++
          return [{ topic: 't', partition: 0, offset }]
        },
        onLogChanged: () => void stored.push(...buffered),
        onPartitionsRevoked: () => void buffered.splice(0),
      }),
    })
    const { kafka, ask } = await startConnect(
      { 'value.converter': 'org.apache.kafka.connect.storage.StringConverter' },
      [sink],
    )
    await kafka.producer().sendBatch('t', [{ value: 'a' }, { value: 'b' }, { value: 'c' }])
    await ask('PUT', '/connectors/c/config', {
      'connector.class': 'Buffering',
      topics: 't',
      'consumer.override.group.protocol': protocol,
    })
    await expect.poll(() => buffered, WAIT).toHaveLength(3)
    await kafka.admin().topics.delete('t')
    await kafka.admin().topics.create({ name: 't', partitions: 1 })
    await kafka.engine.refresh(['t'])
    await expect.poll(() => flushes, WAIT).toBeGreaterThan(flushes + 3)
    expect(await ask('GET', '/connectors/c/offsets')).toEqual([200, { offsets: [] }])
    await kafka.producer().send('t', { value: 'new' })
    await expect.poll(() => buffered, WAIT).toEqual(['new'])
    expect([stored, topicIds.size]).toEqual([['a', 'b', 'c'], 2])
  },
)
