import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { output, removeScratch, run, scratchDir } from '@ottla/cli/test-support'
import { Kafka, readRanges } from '@ottla/client'
import { findApplications, ManifestStore } from '@ottla/platform'
import { startKafka } from '@ottla/testing'
import { afterEach, expect, it, onTestFinished, vi } from 'vitest'

const SOON = { timeout: 30_000 }
const PAYMENTS = "create table payments with (kafka_topic = 'payments', format = 'json');"
const sums = (columns: string): string =>
  `create table sums as select customer, ${columns} from payments group by customer;`
const large = (limit: number): string => `create table large as select * from sums where total > ${limit};`

afterEach(() => {
  vi.unstubAllEnvs()
  removeScratch()
})

function apply(...statements: string[]): ReturnType<typeof run> {
  const file = join(scratchDir(), 'ottla.yaml')
  writeFileSync(file, JSON.stringify({ sql: [PAYMENTS, ...statements] }))
  return run('apply', '-f', file)
}

/** A row or a key as a connector writes it without a registry. */
function embedded(payload: Record<string, number>): string {
  const fields = Object.keys(payload).map((field) => ({ field, type: 'int32', optional: false }))
  return JSON.stringify({ schema: { type: 'struct', fields, optional: false }, payload })
}

async function expectRows(table: string, expected: string[]): Promise<void> {
  const rows = async (): Promise<string[]> => {
    const { out } = await run('sql', `select * from ${table}`, '-o', 'csv')
    return out.trim().split(/\r?\n/).slice(1).sort()
  }
  await expect.poll(rows, SOON).toEqual(expected)
}

async function setUp(): Promise<{ kafka: Kafka; id: string }> {
  const cluster = await startKafka({ connect: true, sql: true, config: { 'log.cleaner.backoff.ms': '100' } })
  const kafka = new Kafka({ brokers: cluster.brokers })
  onTestFinished(async () => {
    await kafka.close()
    await cluster[Symbol.asyncDispose]()
  })
  vi.stubEnv('OTTLA_BROKERS', cluster.bootstrapServers)
  vi.stubEnv('OTTLA_REGISTRY', cluster.registryUrl)
  vi.stubEnv('OTTLA_SQL', cluster.sqlUrl)
  vi.stubEnv('OTTLA_CONNECT', cluster.connectUrl)
  await kafka.admin().topics.create({ name: 'payments', partitions: 1, configs: { 'cleanup.policy': 'compact' } })
  for (const id of [1, 2]) {
    const value = embedded({ id, customer: id, amount: id * 10 })
    await kafka.producer().send('payments', { key: embedded({ id }), value })
  }
  expect(await apply(sums('sum(amount) as total'))).toMatchObject({ code: 0 })
  await expectRows('sums', ['1,10', '2,20'])
  return { kafka, id: (await findApplications(kafka)).declared[0]!.id }
}

it('recomputes an edited table of captured rows, also if it reads them through another table', async () => {
  await setUp()
  await apply(sums('sum(amount) as total'), large(0))
  await expectRows('large', ['1,10', '2,20'])
  const edited = sums('sum(amount) * 2 as total, sum(amount) + 1 as next')
  expect(await apply(edited, large(0))).toMatchObject({ code: 0 })
  await expectRows('sums', ['1,20,11', '2,40,21'])
  await expectRows('large', ['1,20', '2,40'])
  expect(await apply(edited, large(30))).toMatchObject({ code: 0 })
  await expectRows('large', ['2,40,21'])
}, 120_000)

it('recomputes `select *` once it is replaced to follow a new column', async () => {
  await setUp()
  const all = 'create table everything as select * from sums'
  await apply(sums('sum(amount) as total'), all)
  await expectRows('everything', ['1,10', '2,20'])
  await apply(sums('sum(amount) as total, sum(amount) + 1 as next'), all)
  await expectRows('sums', ['1,10,11', '2,20,21'])
  await output('sql', all.replace('create', 'create or replace'))
  await expectRows('everything', ['1,10,11', '2,20,21'])
}, 120_000)

it('keeps the state of a table that is replaced by the same text', async () => {
  const { kafka, id } = await setUp()
  const topicIds = async (): Promise<string[]> =>
    (await kafka.admin().topics.list({ internal: true })).flatMap((topic) =>
      topic.name.startsWith(id) ? topic.id : [],
    )
  const before = await topicIds()
  await output('sql', sums('sum(amount)  as total').replace('create', 'create or replace'))
  expect(await topicIds()).toEqual(before)
}, 60_000)

it('refuses an edit if the rows cannot be recomputed, and keeps the query running', async () => {
  const { kafka } = await setUp()
  await output('topic', 'config', 'payments', 'cleanup.policy=compact,delete')
  await kafka.admin().topics.deleteRecords([{ topic: 'payments', partition: 0, offset: 1 }])
  const { code, err } = await apply(sums('sum(amount) * 2 as total'))
  expect(err).toMatch(/cannot be recomputed.*have expired or were deleted/)
  expect(code).toBe(1)
  const value = embedded({ id: 3, customer: 3, amount: 30 })
  await kafka.producer().send('payments', { key: embedded({ id: 3 }), value })
  await expectRows('sums', ['1,10', '2,20', '3,30'])
}, 60_000)

it('does not ask for a rebuild that has just been made', async () => {
  const { kafka, id } = await setUp()
  await new ManifestStore(kafka, id).write('inexact', 'it was restored')
  await expect.poll(() => output('sql', 'show queries'), SOON).toContain('ERROR')
  expect((await apply(sums('sum(amount) as total'))).err).toContain('has failed: ')
  await expect.poll(() => output('sql', 'show queries'), SOON).toContain('ERROR')
  await output('streams', 'rebuild', id, '--clear-outputs', '--yes')
  expect((await apply(sums('sum(amount) as total'))).err).toContain('No changes')
}, 60_000)

it('stops a query that may have missed deletes while it was paused, until it is rebuilt', async () => {
  const { kafka, id } = await setUp()
  await output('sql', 'pause all')
  await kafka.producer().send('payments', { key: embedded({ id: 1 }), value: null })
  const value = embedded({ id: 2, customer: 2, amount: 25 })
  await kafka.producer().send('payments', { key: embedded({ id: 2 }), value })
  const configs = ['delete.retention.ms=1', 'segment.ms=1', 'max.compaction.lag.ms=1', 'min.cleanable.dirty.ratio=0']
  await output('topic', 'config', 'payments', ...configs)
  const hasTombstone = async (): Promise<boolean> => {
    await kafka.producer().send('payments', { key: embedded({ id: 2 }), value })
    let hasOldRecords = false
    await readRanges(kafka, await kafka.admin().offsets.ranges('payments'), async (records) => {
      hasOldRecords ||= records.some(({ offset }) => offset <= 2)
      return null
    })
    return hasOldRecords
  }
  await expect.poll(hasTombstone, { ...SOON, interval: 500 }).toBe(false)
  // The topic's configs no longer tell what has happened.
  await output('topic', 'config', 'payments', 'delete.retention.ms=60d')
  await output('sql', 'resume all')
  await expect
    .poll(() => output('sql', 'show queries'), { timeout: 10_000 })
    .toMatch(/ERROR[^]*further behind than delete.retention.ms of topic payments[^]*streams rebuild/)
  await output('streams', 'rebuild', id, '--clear-outputs', '--yes')
  await expectRows('sums', ['2,25'])
}, 90_000)

it('continues a paused query if compaction has removed only records that it has processed', async () => {
  const { kafka } = await setUp()
  await kafka.producer().send('payments', { key: embedded({ id: 1 }), value: null })
  await expectRows('sums', ['2,20'])
  await output('sql', 'pause all')
  await output('topic', 'config', 'payments', 'delete.retention.ms=1', 'cleanup.policy=compact,delete')
  await kafka.admin().topics.deleteRecords([{ topic: 'payments', partition: 0, offset: 3 }])
  await kafka.producer().send('payments', { key: embedded({ id: 2 }), value: null })
  await output('sql', 'resume all')
  await expectRows('sums', [])
}, 60_000)

it('rebuilds a table without consent for its copy, but not for other readers', async () => {
  const { kafka, id } = await setUp()
  const file = join(scratchDir(), 'reports.db')
  using reports = new DatabaseSync(file)
  reports.exec('PRAGMA journal_mode = WAL')
  await output('connect', 'create', `sqlite:${file}`, '--topics', 'SUMS', '--name', 'copy')
  await expect.poll(() => reports.prepare('SELECT total FROM sums').all().length, SOON).toBe(2)
  expect(await apply(sums('sum(amount) * 2 as total'))).toMatchObject({ code: 0 })
  await expectRows('sums', ['1,20', '2,40'])
  const rebuild = () => run('streams', 'rebuild', id, '--clear-outputs', '--yes')
  const { code, err } = await rebuild()
  expect(err).toMatch(/warning: .*again: connect-copy/)
  expect(code).toBe(0)
  await kafka.admin().groups.commit('connect-mailer', await kafka.admin().offsets.list('SUMS', 'end'))
  expect((await rebuild()).err).toContain('again: connect-mailer. If they tolerate that')
}, 60_000)

it('refuses an edit that would repeat rows to other readers, unless the statement allows it', async () => {
  const { kafka } = await setUp()
  await kafka.admin().groups.commit('mailer', await kafka.admin().offsets.list('SUMS', 'end'))
  const edited = sums('sum(amount) * 2 as total')
  const { code, err } = await apply(edited)
  expect(err).toMatch(/again: mailer.*set 'ottla.allow.reprocessing' = 'true'/)
  expect(code).toBe(1)
  await expectRows('sums', ['1,10', '2,20'])
  expect(await apply("set 'ottla.allow.reprocessing' = 'true';", edited)).toMatchObject({ code: 0 })
  await expectRows('sums', ['1,20', '2,40'])
}, 60_000)

it('refuses an edit if it could not delete the rows of the old text', async () => {
  const { kafka } = await setUp()
  await kafka.producer().send('SUMS', { key: '{"CUSTOMER":9}', value: '{"TOTAL":1}' })
  expect((await apply(sums('sum(amount) * 2 as total'))).err).toContain('would keep the rows that have no new result')
}, 60_000)

it('reports a query whose recomputation was interrupted', async () => {
  const { kafka, id } = await setUp()
  await new ManifestStore(kafka, id).write('rebuild', { root: id, clearsOutputs: false })
  await expect
    .poll(() => output('sql', 'show queries'), { timeout: 12_000 })
    .toMatch(/ERROR[^]*paused for a rebuild[^]*ottla streams rebuild/)
  await output('streams', 'rebuild', id, '--yes', '--no-wait')
  expect(await output('sql', 'show queries')).not.toContain('ERROR')
}, 60_000)
