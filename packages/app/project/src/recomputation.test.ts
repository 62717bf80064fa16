import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { output, removeScratch, run, scratchDir } from '@ottla/cli/test-support'
import { Kafka } from '@ottla/client'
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
  const cluster = await startKafka({ connect: true, sql: true })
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

it('rebuilds a table without consent for its copy, but not for other readers', async () => {
  const { kafka, id } = await setUp()
  const file = join(scratchDir(), 'reports.db')
  using reports = new DatabaseSync(file)
  reports.exec('PRAGMA journal_mode = WAL')
  await output('connect', 'create', `sqlite:${file}`, '--topics', 'SUMS', '--name', 'copy')
  await expect.poll(() => reports.prepare('SELECT total FROM sums').all().length, SOON).toBe(2)
  const rebuild = () => run('streams', 'rebuild', id, '--clear-outputs', '--yes')
  const { code, err } = await rebuild()
  expect(err).toMatch(/warning: .*again: connect-copy/)
  expect(code).toBe(0)
  await kafka.admin().groups.commit('connect-mailer', await kafka.admin().offsets.list('SUMS', 'end'))
  expect((await rebuild()).err).toContain('again: connect-mailer. If they tolerate that')
}, 60_000)
