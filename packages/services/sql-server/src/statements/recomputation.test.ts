import type { Acl } from '@ottla/client'
import { startSql } from '@ottla/host/services'
import { openForTest, startCluster } from '@ottla/host/test-support'
import { expect, it } from 'vitest'
import { clientOf, queriesOf, rowsOf, SECURED, SOON } from '../servers.test-support.ts'

const JAAS = 'listener.name.sasl_plaintext.plain.sasl.jaas.config'
const PAYMENTS = "create table payments with (kafka_topic = 'payments', format = 'json');"
const ALLOW = "set 'ottla.allow.reprocessing' = 'true';"
const sums = (factor: number): string =>
  `create or replace table sums as select customer, sum(amount) * ${factor} as total from payments group by customer;`

function embedded(payload: Record<string, number>): string {
  const fields = Object.keys(payload).map((field) => ({ field, type: 'int32', optional: false }))
  return JSON.stringify({ schema: { type: 'struct', fields, optional: false }, payload })
}

/** The server has the ACLs of deploy/helm/accounts. Bob may read the source and write the result. */
async function setUp() {
  const config = { ...SECURED, [JAAS]: `${SECURED[JAAS]}`.replace(';', ' user_sql="secret";') }
  const { kafka, serviceOptions } = await startCluster({ registry: true, config })
  const grant = (user: string, resource: Acl['resource'], name: string, ...operations: Acl['operation'][]) =>
    kafka.admin().acls.create(
      operations.map((operation) => ({
        principal: `User:${user}`,
        operation,
        resource,
        name,
        ...(name.endsWith('-') && { pattern: 'prefixed' as const }),
      })),
    )
  await grant('sql', 'cluster', 'kafka-cluster', 'describe')
  await grant('sql', 'topic', '_sql-commands', 'all')
  for (const resource of ['topic', 'group', 'transactional-id'] as const) await grant('sql', resource, 'sql-', 'all')
  await grant('sql', 'topic', '*', 'read', 'write', 'describe-configs')
  await grant('bob', 'topic', 'payments', 'read')
  await grant('bob', 'topic', 'SUMS', 'read', 'write')
  await kafka.admin().topics.create({ name: 'payments', partitions: 1, configs: { 'cleanup.policy': 'compact' } })
  const value = embedded({ id: 1, customer: 1, amount: 10 })
  await kafka.producer().send('payments', { key: embedded({ id: 1 }), value })
  const sasl = { mechanism: 'plain', username: 'sql', password: 'secret' } as const
  const server = await openForTest(startSql({ ...serviceOptions, cluster: { ...serviceOptions.cluster, sasl } }))
  const [admin, bob] = [clientOf(server, 'admin'), clientOf(server, 'bob')]
  const expectTotal = async (total: number): Promise<void> => {
    await expect.poll(() => rowsOf(admin, 'select total from sums'), SOON).toEqual([{ TOTAL: total }])
    expect(await queriesOf(admin)).toMatchObject([{ state: 'RUNNING' }])
  }
  await admin.execute(PAYMENTS + sums(1))
  await expectTotal(10)
  return { kafka, admin, bob, grant, expectTotal }
}

it('recomputes a table only for a user who may replace its query', async () => {
  const { bob, grant, expectTotal } = await setUp()
  await expect(bob.execute(ALLOW + sums(2))).rejects.toThrow('requires ALTER_CONFIGS on topic SUMS')
  await expectTotal(10)
  await grant('bob', 'topic', 'SUMS', 'alter-configs')
  await bob.execute(sums(2))
  await expectTotal(20)
}, 60_000)

it("finds the readers that the server's account cannot describe, and names only those that the user can", async () => {
  const { kafka, admin, bob, grant, expectTotal } = await setUp()
  const { groups, offsets } = kafka.admin()
  await grant('bob', 'topic', 'SUMS', 'alter-configs')
  await groups.commit('unrelated', await offsets.list('payments', 'end'))
  await admin.execute(sums(2))
  await expectTotal(20)
  await groups.commit('mailer', await offsets.list('SUMS', 'end'))
  await expect(admin.execute(sums(3))).rejects.toThrow('would process the results again: mailer.')
  const refusal = await bob.execute(sums(3)).catch((error: Error) => error.message)
  expect(refusal).toContain('consumer groups that you may not describe')
  expect(refusal).not.toMatch(/mailer|unrelated/)
  await grant('sql', 'group', '*', 'describe')
  await expect(bob.execute(sums(3))).rejects.toThrow(/^(?!.*mailer).*that you may not describe/)
  await expectTotal(20)
  await bob.execute(ALLOW + sums(3))
  await expectTotal(30)
}, 60_000)
