import { Kafka } from '@ottla/client'
import { startKafka } from '@ottla/testing'
import { afterAll, expect, it, vi } from 'vitest'
import { output, run } from '../commands.test-support.ts'

afterAll(() => vi.unstubAllEnvs())

it('adds, shows and deletes ACLs', async () => {
  await using server = await startKafka({
    config: {
      'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
      'super.users': 'User:ANONYMOUS',
    },
  })
  vi.stubEnv('OTTLA_BROKERS', server.bootstrapServers)
  expect(await output('acl', 'add', 'read', '--user', 'carol', '--topic', 'orders', '--group', 'billing')).toBe(
    'added: allow carol read topic orders\nadded: allow carol read group billing\n',
  )
  await output('acl', 'add', 'READ', '--user', 'carol', '--topic', 'orders', '--prefix', '--deny')
  await output('acl', 'add', 'describe', '--user', 'prometheus', '--cluster', '--host', '10.0.0.1')
  const list = async (...args: string[]): Promise<string[]> =>
    (await output('acl', 'ls', '-o', 'csv', ...args)).trimEnd().split('\n').slice(1).sort()
  expect(await list()).toEqual([
    'carol,allow,read,group,billing,literal,*',
    'carol,allow,read,topic,orders,literal,*',
    'carol,deny,read,topic,orders,prefixed,*',
    'prometheus,allow,describe,cluster,kafka-cluster,literal,10.0.0.1',
  ])
  const carol = ['read', '--user', 'carol', '--topic', 'orders']
  expect(await output('acl', 'delete', ...carol)).toBe('deleted: allow carol read topic orders\n')
  expect(await list('--user', 'carol')).toEqual([
    'carol,allow,read,group,billing,literal,*',
    'carol,deny,read,topic,orders,prefixed,*',
  ])
  expect(await run('acl', 'delete', ...carol)).toMatchObject({
    code: 3,
    err: 'ottla: ACL "allow carol read topic orders" does not exist.\n',
  })
  expect(await run('acl', 'delete', ...carol, '--topic', 'payments')).toMatchObject({
    code: 2,
    err: expect.stringContaining('--topic takes one value, but got "orders" and "payments"') as string,
  })
  // A missing ACL must not leave the later ones in force.
  expect(await run('acl', 'delete', ...carol, '--group', 'billing')).toMatchObject({
    code: 3,
    out: 'deleted: allow carol read group billing\n',
  })
})

it.each([
  [['read'], 'Add --topic, --group, --transactional-id or --cluster.'],
  [['write', '--group', 'a'], 'invalid operation "write" for --group. Valid operations: read, delete, describe'],
  [['read', '--topic', 'a', '--deny', '--host', 'example.com'], 'host example.com would match no client.'],
  [['read', '--topic', 'ord*', '--deny'], '"ord*" would match no topic'],
  [['read', '--group', '*', '--prefix', '--deny'], 'the prefix "*"'],
  [['read', '--topic', 'a', '--user', 'User:bob'], 'Did you mean "bob"?'],
])('rejects %j', async (args, text) => {
  const { code, err } = await run('acl', 'add', ...(args.includes('--user') ? [] : ['--user', 'carol']), ...args)
  expect(code).toBe(2)
  expect(err).toContain(text)
})

it('refuses new names that match nothing, but removes existing ones', async () => {
  await using server = await startKafka({
    config: {
      'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
      'super.users': 'User:ANONYMOUS',
    },
  })
  vi.stubEnv('OTTLA_BROKERS', server.bootstrapServers)
  for (const command of [
    'quota set --user User:bob produce=1MB',
    'user create User:bob --generate',
    `kafka acls --bootstrap-server ${server.bootstrapServers} --add --deny-principal User:bob --topic ord*`,
    `kafka configs --bootstrap-server ${server.bootstrapServers} --alter --user User:bob --add-config producer_byte_rate=1`,
  ]) {
    expect((await run(...command.split(' '))).err, command).toMatch(/Did you mean "bob"|would match no topic/)
  }
  await using kafka = new Kafka({ brokers: server.brokers, logger: 'error' })
  const { acls, quotas } = kafka.admin()
  expect([await acls.list(), await quotas.list()]).toEqual([[], []])
  await acls.create({ principal: 'User:User:bob', resource: 'topic', name: 'ord*', operation: 'read' })
  await quotas.set({ user: 'User:bob' }, { producer_byte_rate: 1 })
  await output('acl', 'delete', 'read', '--user', 'User:bob', '--topic', 'ord*')
  await output('quota', 'unset', '--user', 'User:bob', 'produce')
  await expect.poll(async () => [await acls.list(), await quotas.list()]).toEqual([[], []])
})
