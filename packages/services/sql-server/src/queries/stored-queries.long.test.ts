// A mirror copies everything of a query but its statements, so these tests delete the command topic.
import { type Kafka, readRanges } from '@ottla/client'
import { ManifestStore } from '@ottla/platform'
import type { PersistentQuery } from '@ottla/sql'
import { SqlClient } from '@ottla/sql/client'
import { expect, it } from 'vitest'
import {
  clientOf,
  inserts,
  ORDERS,
  queriesOf,
  rowsOf,
  SALES,
  SECURED,
  SKIP,
  SOON,
  setUp,
} from '../servers.test-support.ts'

type Command = Record<'key' | 'value', Uint8Array | null>

const DOUBLED = SALES.replace(' from orders', ', sum(total) * 2 as twice from orders')
const replacing = (statement: string): string => statement.replace('create', 'create or replace')

async function sales(sql: SqlClient): Promise<string[]> {
  await sql.caughtUp()
  return (await rowsOf(sql, 'select * from sales')).map((row) => Object.values(row).join()).sort()
}

/** Runs the statements, and leaves a cluster with their state and without a server. */
async function leaveState(statements: string, options: Parameters<typeof setUp>[0] = {}) {
  const setup = await setUp(options)
  const { sql, kafka, first } = setup
  await sql.execute(ORDERS + statements + inserts('EU', 'EU', 'US'))
  await sql.caughtUp()
  const { applicationId } = (await queriesOf(sql))[0]!
  await first.close()
  const commands = await readCommands(kafka)
  await kafka.admin().topics.delete('_sql-commands')
  const store = new ManifestStore(kafka, applicationId)
  const edit = async (change: (query: PersistentQuery) => unknown): Promise<void> =>
    await store.write('query', change((await store.read()).query as PersistentQuery))
  return { ...setup, applicationId, commands, edit }
}

async function readCommands(kafka: Kafka): Promise<Command[]> {
  const [end] = await kafka.admin().offsets.list('_sql-commands', 'end')
  const commands: Command[] = []
  await readRanges(kafka, [{ topic: '_sql-commands', partition: 0, from: 0, to: end!.offset }], async (records) => {
    commands.push(...records.map(({ key, value }) => ({ key, value })))
    return null
  })
  return commands
}

it('continues a query whose text was edited meanwhile', async () => {
  const { another, applicationId } = await leaveState(SALES)
  const standby = new SqlClient(await another())
  await standby.execute(`${ORDERS + DOUBLED}insert into orders values (4, 'EU', 10)`)
  expect(await queriesOf(standby)).toMatchObject([{ applicationId }])
  expect(await sales(standby)).toEqual(['EU,13,26', 'US,3,'])
}, 60_000)

it.each([
  ['another aggregate', ORDERS + SALES.replace('sum(', 'max('), 'the aggregates'],
  ['its first version', ORDERS + SALES, 'column TWICE would be removed'],
  ['another topic', ORDERS.replace("'orders'", "'others'") + DOUBLED, 'the topics of the sources'],
])(
  'refuses to continue a query with %s, and names the text that keeps its results',
  async (_, script, problem) => {
    const { another } = await leaveState(SALES + replacing(DOUBLED))
    const standby = new SqlClient(await another())
    const message = await standby.execute(script).then(String, (error: Error) => error.message)
    expect(message).toContain(problem)
    expect(message).not.toMatch(/delete|terminate/)
    await standby.execute(replacing(ORDERS) + /as it last ran: (.*)/.exec(message)![1])
    expect(await sales(standby)).toEqual(['EU,3,6', 'US,3,6'])
  },
  60_000,
)

it('shows a stored text only to the readers and writers of its results', async () => {
  const { another, kafka } = await leaveState(SALES, { config: SECURED })
  await kafka.admin().acls.create({ principal: 'User:bob', operation: 'all', resource: 'topic', name: 'orders' })
  const statements = clientOf(await another(), 'bob').execute(ORDERS + SALES.replace('sum(', 'max('))
  await expect(statements).rejects.toThrow(/^permission denied: this statement requires WRITE on topic SALES/)
}, 60_000)

it('stops an outdated query after a failback, until it is replaced too', async () => {
  const { another, kafka, commands } = await leaveState(SALES)
  const standby = await another()
  await new SqlClient(standby).execute(`${ORDERS + DOUBLED}insert into orders values (4, 'EU', 10)`)
  await new SqlClient(standby).caughtUp()
  await standby.close()
  await kafka.admin().topics.delete('_sql-commands')
  await kafka.admin().topics.create({ name: '_sql-commands', partitions: 1, configs: { 'cleanup.policy': 'compact' } })
  await kafka.producer().sendBatch('_sql-commands', commands)

  const primary = new SqlClient(await another())
  await primary.execute("insert into orders values (5, 'US', 1)")
  await expect.poll(async () => (await queriesOf(primary))[0]!.error, SOON).toMatch(/another cluster.* as twice/)
  await expect(primary.execute(replacing(SALES))).rejects.toThrow('column TWICE would be removed')
  await primary.execute(replacing(DOUBLED))
  expect(await sales(primary)).toEqual(['EU,13,26', 'US,4,8'])
}, 60_000)

it('takes the tolerances from the declaration, and not from the stored query', async () => {
  const { another, kafka, edit } = await leaveState(SKIP + SALES + replacing(DOUBLED))
  await edit((query) => ({ ...query, skipsBadRecords: true }))
  await kafka.producer().send('orders', { key: new Uint8Array(4), value: 'not JSON' })
  const standby = new SqlClient(await another())
  await standby.execute(ORDERS + DOUBLED)
  await expect.poll(async () => (await queriesOf(standby))[0]!.error, SOON).toContain('ottla.on.bad.record')
}, 60_000)

it('refuses an invalid stored query', async () => {
  const { another, edit } = await leaveState(SALES)
  await edit((query) => ({ ...query, sink: { ...query.sink, columns: [{ name: 'REGION', role: 'key', type: {} }] } }))
  const statements = new SqlClient(await another()).execute(ORDERS + SALES)
  await expect(statements).rejects.toThrow('-topology-manifest has an invalid sink.columns.0.type.kind')
}, 60_000)

it('does not let a stored query choose the name of its table', async () => {
  const { another, edit } = await leaveState(SALES)
  await edit((query) => ({ ...query, sink: { ...query.sink, name: 'PAYMENTS' } }))
  const standby = new SqlClient(await another())
  await standby.execute(ORDERS + SALES)
  expect((await standby.sources()).map(({ name }) => name).sort()).toEqual(['ORDERS', 'SALES'])
}, 60_000)
