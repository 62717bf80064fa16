/** @module-tag heavy */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { json, Kafka, readRanges, type Serde, string, topic } from '@ottla/client'
import { ManifestStore } from '@ottla/platform'
import { avro } from '@ottla/schema/serdes'
import { KafkaStreams, StreamsBuilder } from '@ottla/streams'
import { startKafka } from '@ottla/testing'
import { afterAll, expect, it, onTestFinished, vi } from 'vitest'
import { removeScratch, scratchDir } from '../child.test-support.ts'
import { output, run } from '../commands.test-support.ts'

const POLL = { timeout: 40_000 }
const HOUR_MS = 3_600_000

const server = await startKafka({ registry: true })
const kafka = new Kafka({ brokers: server.brokers, registry: server.registryUrl, logger: 'error' })
const { groups, topics, offsets } = kafka.admin()
vi.stubEnv('OTTLA_BROKERS', server.bootstrapServers)
vi.stubEnv('OTTLA_REGISTRY', server.registryUrl)
vi.setConfig({ testTimeout: 120_000 })
afterAll(async () => {
  await kafka.close()
  await server.stop()
  removeScratch()
})

const numbers = (name: string) => topic(name, { key: string(), value: json<number>() })

async function create(name: string, keys: string, options: { compact?: boolean; ageMs?: number } = {}): Promise<void> {
  await topics.create({ name, partitions: 2, configs: { 'cleanup.policy': options.compact ? 'compact' : 'delete' } })
  await send(name, keys, options.ageMs)
}

async function send(name: string, keys: string, ageMs = 0): Promise<void> {
  const records = keys.split('').map((key) => ({ key, value: 1, timestamp: Date.now() - ageMs }))
  await kafka.producer().sendBatch(numbers(name), records)
}

function start(applicationId: string, build: (builder: StreamsBuilder) => unknown) {
  const builder = new StreamsBuilder()
  build(builder)
  const streams = new KafkaStreams(builder.build(), { kafka, applicationId, commitIntervalMs: 100 })
  onTestFinished(() => streams.close())
  const ended = streams.run().then(() => '', String)
  const expectCount = (key: string, count: number): Promise<void> =>
    expect.poll(() => streams.store('counts').get(key), POLL).toBe(count)
  const caughtUp = (): Promise<void> => streams.caughtUp(AbortSignal.timeout(POLL.timeout), 'records')
  return { streams, ended, expectCount, caughtUp }
}

const counting = (input: string) => (builder: StreamsBuilder) =>
  builder.stream(numbers(input)).groupByKey().count({ store: 'counts' })

it('replays a stream from a time, but its table from the start', async () => {
  await create('replay.customers', 'ab', { compact: true, ageMs: 5 * HOUR_MS })
  await create('replay.orders', 'a', { ageMs: 3 * HOUR_MS })
  await send('replay.orders', 'aab')
  const build = (builder: StreamsBuilder) =>
    builder
      .stream(numbers('replay.orders'))
      .join(builder.table(numbers('replay.customers')), () => 1)
      .groupByKey()
      .count({ store: 'counts' })
  const first = start('replay', build)
  await first.expectCount('a', 3)
  await first.streams.close()
  const reset = ['streams', 'reset', 'replay', '--to', '@-1h', '--yes']
  expect((await run(...reset)).err).toContain('lack about 1 earlier records of replay.orders')
  await output(...reset, '--allow-inexact')
  await start('replay', build).expectCount('a', 2)
})

it('refuses partitions that would split keys, in add-partitions and in apply', async () => {
  await create('grow.in', 'ab')
  await start('grow-safe', (builder) =>
    builder
      .stream(numbers('grow.in'))
      .groupBy((key) => key)
      .count({ store: 'counts' }),
  ).expectCount('a', 1)
  expect(await output('topic', 'add-partitions', 'grow.in', '1', '--dry-run')).toContain(
    'grow-safe keeps its store counts',
  )
  const keyed = start('grow-keyed', counting('grow.in'))
  await keyed.expectCount('a', 1)
  const file = join(scratchDir(), 'ottla.yaml')
  writeFileSync(file, 'topics:\n  grow.in: { partitions: 3 }\n')
  for (const command of [
    ['topic', 'add-partitions', 'grow.in', '1'],
    ['apply', '-f', file, '--yes'],
  ]) {
    expect((await run(...command)).err).toContain('grow-keyed would stop')
  }
  writeFileSync(file, 'topics:\n  other:\n')
  expect((await run('apply', '-f', file, '--prune', '--dry-run')).err).toContain('grow-keyed reads grow.in')
  expect((await run('topic', 'add-partitions', 'grow-keyed-counts-changelog', '1')).err).toContain('internal topic')
  await output('topic', 'add-partitions', 'grow.in', '1', '--allow-inexact')
  expect(await keyed.ended).toContain('went from 2 to 3 partitions')
  expect(await output('streams', 'rebuild', 'grow-keyed', '--yes')).toContain(
    'starts only if its store counts no longer relies',
  )
  expect(await start('grow-keyed', counting('grow.in')).ended).toContain('went from 2 to 3 partitions')
  await send('grow.in', 'ab')
  const repartitioned = start('grow-keyed', (builder) =>
    builder.stream(numbers('grow.in')).repartition().groupByKey().count({ store: 'counts' }),
  )
  await repartitioned.expectCount('a', 2)
  await repartitioned.expectCount('b', 2)
})

it('does not take an application without a manifest for unaffected', async () => {
  await create('java.in', 'a')
  await create('java.table', 'a')
  await topics.create({ name: 'java-counts-changelog', configs: { 'message.timestamp.type': 'CreateTime' } })
  await groups.commit('java', [...(await offsets.list('java.in', 'end')), ...(await offsets.list('java.table', 'end'))])
  expect((await run('topic', 'add-partitions', 'java.in', '1')).err).toContain('java reads java.in and may have state')
  expect((await run('group', 'reset', 'java', '--to', 'start', '--yes')).err).toContain('twice')
  expect((await run('streams', 'reset', 'java', '--to', 'end', '--yes')).err).toContain(
    '--input-topic or --table-topic',
  )
  await output(
    'streams',
    'reset',
    'java',
    '--to',
    'end',
    '--yes',
    '--input-topic',
    'java.in',
    '--table-topic',
    'java.table',
    '--allow-inexact',
  )
  expect((await groups.committed('java')).filter(({ offset }) => offset > 0)).toMatchObject([{ topic: 'java.in' }])
})

it('rebuilds running applications together with those that count their output', async () => {
  await create('chain.in', 'aab')
  await create('chain.mid', '')
  await create('chain.out', '', { compact: true })
  start('chain-copy', (builder) => builder.stream(numbers('chain.in')).to(numbers('chain.mid')))
  const counter = start('chain-count', (builder) => counting('chain.mid')(builder).toStream().to(numbers('chain.out')))
  await counter.expectCount('a', 2)
  await counter.caughtUp()
  expect(await output('streams', 'ls')).toMatch(/chain-count +chain.mid \(stream\) +1 +chain.out/)
  expect((await run('streams', 'rebuild', 'chain-copy', '--yes')).err).toMatch(
    /chain-count would count .* --clear-outputs/,
  )
  expect(await output('streams', 'rebuild', 'chain-copy', '--yes', '--clear-outputs')).toContain(
    'chain-count is rebuilt',
  )
  const latest = new Map<string, string | null>()
  await readRanges(kafka, await offsets.ranges('chain.out'), async (records) => {
    for (const { key, value } of records) latest.set(String(key), value && String(value))
    return null
  })
  expect(Object.fromEntries(latest)).toEqual({ a: '2', b: '1' })
  // The records that the rebuild has deleted are no loss.
  await output('streams', 'rebuild', 'chain-count', '--dry-run', '--clear-outputs')
})

it.for(['plain', 'transactional'])('does not clear the records of another %s producer', async (id) => {
  await create(`${id}.in`, 'a')
  await create(`${id}.out`, '', { compact: true })
  await start(id, (builder) => builder.stream(numbers(`${id}.in`)).to(numbers(`${id}.out`))).caughtUp()
  if (id === 'plain') {
    await send(`${id}.out`, 'z')
  } else {
    await using producer = kafka.producer({ transactionalId: 'importer' })
    await producer.transact((transaction) => transaction.send(numbers(`${id}.out`), { key: 'z', value: 1 }))
  }
  const rebuild = ['streams', 'rebuild', id, '--yes', '--clear-outputs']
  expect((await run(...rebuild)).err).toMatch(/\.out has records that .* may not have written/)
  await output(...rebuild, '--allow-inexact')
  const latest = new Map<string, string | null>()
  await readRanges(kafka, await offsets.ranges(`${id}.out`), async (records) => {
    for (const { key, value } of records) latest.set(String(key), value && String(value))
    return null
  })
  expect(Object.fromEntries(latest)).toEqual({ a: '1', z: null })
})

it('refuses to replay records that are older than a row of their global table', async () => {
  await create('global.rates', 'a', { compact: true, ageMs: 2 * HOUR_MS })
  await create('global.orders', 'a', { ageMs: HOUR_MS })
  const joiner = start('global', (builder) =>
    builder.stream(numbers('global.orders')).join(
      builder.globalTable(numbers('global.rates')),
      (key) => key,
      () => 1,
    ),
  )
  await joiner.caughtUp()
  await output('streams', 'rebuild', 'global', '--dry-run')
  await send('global.rates', 'a')
  expect((await run('streams', 'rebuild', 'global', '--dry-run')).err).toContain('global.rates has changed since')
})

it('says beforehand that input has expired, and finishes an interrupted rebuild', async () => {
  await create('expired.in', 'aa')
  const first = start('expired', counting('expired.in'))
  await first.expectCount('a', 2)
  await first.streams.close()
  await topics.deleteRecords(await offsets.list('expired.in', 'end'))
  await send('expired.in', 'a')
  expect((await run('streams', 'rebuild', 'expired', '--yes')).err).toContain(
    'about 2 records of expired.in have expired',
  )
  const store = new ManifestStore(kafka, 'expired')
  await store.write('rebuild', { root: 'upstream', clearsOutputs: true })
  expect((await run('streams', 'rebuild', 'expired', '--yes')).err).toContain('rebuild upstream --clear-outputs')
  await store.write('rebuild', { root: 'expired', clearsOutputs: false })
  expect((await run('streams', 'ls')).err).toContain('`ottla streams rebuild expired`')
  await topics.delete('expired-counts-changelog')
  const waiting = start('expired', counting('expired.in'))
  expect(await output('streams', 'rebuild', 'expired', '--yes', '--allow-inexact', '--wait')).toContain('is rebuilt')
  await waiting.expectCount('a', 1)
})

it('stops at input that has expired unprocessed, until the user skips it', async () => {
  await create('missed.in', 'a')
  const first = start('missed', counting('missed.in'))
  await first.expectCount('a', 1)
  await first.streams.close()
  await send('missed.in', 'a')
  await topics.deleteRecords(await offsets.list('missed.in', 'end'))
  await send('missed.in', 'a')
  expect(await start('missed', counting('missed.in')).ended).toContain('no longer has offset 1')
  const [, command] = /`ottla (.*)`/.exec(await start('missed', counting('missed.in')).ended)!
  await output(...command!.split(' '), '--yes')
  await start('missed', counting('missed.in')).expectCount('a', 2)
})

it('refuses to replay a join against a table that has been compacted', async () => {
  await create('price.orders', 'a')
  await create('price.table', 'aa', { compact: true })
  const joiner = start('price', (builder) =>
    builder.stream(numbers('price.orders')).join(builder.table(numbers('price.table')), () => 1),
  )
  await joiner.caughtUp()
  await output('streams', 'rebuild', 'price', '--dry-run')
  await output('topic', 'config', 'price.table', 'segment.ms=1', 'min.cleanable.dirty.ratio=0')
  const plan = async (): Promise<string> => {
    await send('price.table', 'a')
    return (await run('streams', 'rebuild', 'price', '--dry-run')).err
  }
  await expect.poll(plan, { ...POLL, interval: 1000 }).toContain('compaction has removed earlier rows of price.table')
})

it('does not clear the outputs of a stateless application whose input has expired', async () => {
  await create('copy.in', 'a')
  await create('copy.out', '')
  const copier = start('copy', (builder) => builder.stream(numbers('copy.in')).to(numbers('copy.out')))
  await copier.caughtUp()
  await topics.deleteRecords(await offsets.list('copy.in', 'end'))
  expect((await run('streams', 'rebuild', 'copy', '--clear-outputs', '--dry-run')).err).toContain('have expired')
})

it('knows that an application without offsets repeats its output too', async () => {
  await create('forgot.in', 'a')
  await create('forgot.mid', '')
  const copier = start('forgot', (builder) => builder.stream(numbers('forgot.in')).to(numbers('forgot.mid')))
  await start('forgot-count', counting('forgot.mid')).expectCount('a', 1)
  await copier.streams.close()
  await groups.delete('forgot')
  expect((await run('streams', 'rebuild', 'forgot', '--dry-run')).err).toContain('forgot-count would count')
})

it('names the consumer groups that would process the results again', async () => {
  await create('bill.in', 'a')
  await create('bill.out', '')
  const copier = start('bill', (builder) => builder.stream(numbers('bill.in')).to(numbers('bill.out')))
  await copier.caughtUp()
  await groups.commit('biller', await offsets.list('bill.out', 'end'))
  for (const flags of [[], ['--clear-outputs']]) {
    expect((await run('streams', 'rebuild', 'bill', '--yes', ...flags)).err).toContain('the results again: biller')
  }
  await output('streams', 'rebuild', 'bill', '--dry-run', '--allow-reprocessing')
})

it('refuses to add partitions, and then to rebuild, if a store may need the order of a key', async () => {
  await create('order.in', 'a')
  const last = start('order', (builder) =>
    builder
      .stream(numbers('order.in'))
      .repartition()
      .groupByKey()
      .reduce((_, next) => next, { store: 'counts' }),
  )
  await last.expectCount('a', 1)
  expect((await run('topic', 'add-partitions', 'order.in', '1')).err).toContain('out of order')
  await output('topic', 'add-partitions', 'order.in', '1', '--allow-inexact')
  expect((await run('streams', 'rebuild', 'order', '--yes')).err).toContain('out of order')
})

it('lets a store start over with an incompatible schema', async () => {
  await create('schema.in', 'a')
  const storing = (type: 'int' | 'string', value: unknown) => (builder: StreamsBuilder) => {
    const serde = avro({ type: 'record', name: 'R', fields: [{ name: 'n', type }] }) as Serde<unknown>
    builder
      .stream(numbers('schema.in'))
      .groupByKey()
      .aggregate<unknown>(
        () => null,
        () => ({ n: value }),
        { store: 'last', value: serde },
      )
  }
  const first = start('schema', storing('int', 1))
  await first.caughtUp()
  await first.streams.close()
  expect(await start('schema', storing('string', 'x')).ended).toContain('ottla streams rebuild schema')
  expect(await output('streams', 'rebuild', 'schema', '--yes')).toContain('delete subject schema-last-changelog-value')
  const { streams } = start('schema', storing('string', 'x'))
  await expect.poll(() => streams.store('last').get('a'), POLL).toEqual({ n: 'x' })
})

it('rewinds a group without its retry topics', async () => {
  await create('pay', 'a')
  await create('pay.dead.retry.100', 'a')
  await groups.commit('mail', await offsets.list(['pay', 'pay.dead.retry.100'], 'end'))
  await output('group', 'reset', 'mail', '--to', 'start', '--yes')
  expect((await groups.committed('mail')).filter(({ offset }) => offset > 0)).toMatchObject([
    { topic: 'pay.dead.retry.100' },
  ])
})
