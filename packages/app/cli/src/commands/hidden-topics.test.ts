import { Kafka, type NewAcl } from '@ottla/client'
import { hasHiddenTopics } from '@ottla/client/moves'
import { serveConsole } from '@ottla/console/test-support'
import { startKafka } from '@ottla/testing'
import { expect, it, onTestFinished, vi } from 'vitest'
import { removeScratch, scratchDir } from '../child.test-support.ts'
import { run } from '../commands.test-support.ts'

const config = {
  'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'allow.everyone.if.no.acl.found': 'true',
}
const DENY = { principal: 'User:ANONYMOUS', operation: 'describe', resource: 'topic', permission: 'deny' } as const
const ADVICE = 'DESCRIBE on all topics'

it('reports no success while an ACL hides a topic whose only broker is down', async () => {
  await using server = await startKafka({ brokers: 3, config })
  await using kafka = new Kafka({ brokers: server.brokers, logger: 'error' })
  const { topics, acls, cluster } = kafka.admin()
  const command = (...args: string[]) => run('cluster', ...args, '-b', server.bootstrapServers)
  await topics.create({ name: 'orders', assignments: [[3]] })
  await acls.create(['orders', 'absent'].map((name): NewAcl => ({ ...DENY, name })))
  await expect.poll(async () => (await command('health')).out).toContain('hidden topics')

  await server.broker(3).stop()
  await expect.poll(async () => (await command('health')).out).toContain('fenced')
  expect.soft((await command('health')).out).toContain('hidden topics')
  for (const args of [['elect-unclean'], ['drain', '3'], ['remove-node', '3']]) {
    const { code, err } = await command(...args, '--yes')
    expect.soft(err, args[0]).toContain(ADVICE)
    expect.soft(code).not.toBe(0)
  }
  const url = await serveConsole(server.bootstrapServers)
  expect.soft(await (await fetch(`${url}/api/moves/plan?drain=3`)).text()).toContain(ADVICE)
  expect((await cluster.describe()).brokers).toHaveLength(3)

  // The remaining rule matches no topic, so it must not prevent the removal.
  await acls.delete({ name: 'orders' })
  await topics.delete('orders')
  await expect.poll(async () => (await command('remove-node', '3', '--yes')).err).toContain('Node 3 is removed')
})

it('a backup is incomplete if an ACL hides a topic, unless that is allowed', async () => {
  await using server = await startKafka({ config, topics: ['orders', 'payments'] })
  await using kafka = new Kafka({ brokers: server.brokers, logger: 'error' })
  await kafka.admin().acls.create({ ...DENY, name: 'payments' })
  await expect.poll(() => hasHiddenTopics(kafka.admin())).toBe(true)
  const url = scratchDir()
  onTestFinished(removeScratch)
  const codes = async (...args: string[]): Promise<number[]> => [
    (await run('backup', 'create', url, '-b', server.bootstrapServers, ...args)).code,
    (await run('backup', 'verify', url)).code,
  ]
  expect(await codes()).toEqual([10, 10])
  expect(await codes('--allow-hidden-topics')).toEqual([0, 0])
})

it('falls back on the ACLs if the broker does not report hidden topics', async () => {
  await using server = await startKafka({ config })
  await using kafka = new Kafka({ brokers: server.brokers, logger: 'error' })
  const admin = kafka.admin()
  vi.spyOn(admin.cluster, 'hidesTopics').mockResolvedValue(null)
  const allow = { ...DENY, permission: 'allow' } as const
  const all = { ...allow, name: '*' }
  const principal = 'User:owner'
  const cases: [acls: NewAcl[], isHidden: boolean][] = [
    [[all, { ...DENY, name: 'orders' }], true],
    [[all, { ...DENY, name: 'orders', principal }], false],
    [
      [
        { ...allow, name: 'pay' },
        { ...allow, name: 'pay', pattern: 'prefixed', principal },
      ],
      true,
    ],
    [[all, { ...DENY, name: '_unmask.orders' }], false],
    [[{ ...all, principal }], true],
  ]
  for (const [acls, isHidden] of cases) {
    await admin.acls.delete({})
    const created = await admin.acls.create(acls)
    await expect.poll(async () => new Set(await admin.acls.list())).toEqual(new Set(created))
    expect(await hasHiddenTopics(admin), JSON.stringify(acls)).toBe(isHidden)
  }
  await admin.acls.create({ ...DENY, resource: 'cluster', name: 'kafka-cluster' })
  await vi.waitFor(() => expect(hasHiddenTopics(admin)).rejects.toMatchObject({ code: 'CLUSTER_AUTHORIZATION_FAILED' }))
})
