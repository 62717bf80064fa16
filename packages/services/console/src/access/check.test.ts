/** The responses of the check, compared with what a broker really does. */
import { type Acl, Kafka } from '@ottla/client'
import { startKafka } from '@ottla/testing'
import { expect, it, onTestFinished } from 'vitest'
import type { AccessResponse } from '../api-types.ts'
import { serveConsole } from '../console.test-support.ts'

const BASE = { principal: 'User:ANONYMOUS', host: '*', pattern: 'literal', permission: 'allow' } as const
const CLUSTER = { ...BASE, resource: 'cluster', name: 'kafka-cluster' } as const
const TOPIC = { ...BASE, resource: 'topic', name: 'orders' } as const

it.each<[string, boolean, Acl[]]>([
  ['no rule', false, []],
  ['CREATE for the topic', true, [{ ...TOPIC, operation: 'create' }]],
  ['CREATE for the cluster', true, [{ ...CLUSTER, operation: 'create' }]],
  [
    'CREATE for the cluster, but not for the topic',
    true,
    [
      { ...CLUSTER, operation: 'create' },
      { ...TOPIC, operation: 'create', permission: 'deny' },
    ],
  ],
])('with %s, a user may create the topic: %s', async (_, isAllowed, acls) => {
  const broker = await startKafka({
    config: {
      'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
      'allow.everyone.if.no.acl.found': 'true',
    },
  })
  const kafka = new Kafka({ brokers: broker.brokers, logger: 'error' })
  onTestFinished(async () => {
    await kafka.close()
    await broker.stop()
  })
  await kafka.admin().acls.create([
    { ...CLUSTER, operation: 'alter' },
    // The brokers of the test are anonymous, too.
    { ...CLUSTER, operation: 'cluster-action' },
    { ...TOPIC, operation: 'describe' },
    ...acls,
  ])
  await expect.poll(() => kafka.admin().acls.list({})).toHaveLength(3 + acls.length)
  const url = await serveConsole(broker.bootstrapServers)
  const question = 'principal=User:ANONYMOUS&operation=create&resource=topic&name=orders'
  const response = (await (await fetch(`${url}/api/acls/check?${question}`)).json()) as AccessResponse
  const [created] = await Promise.allSettled([kafka.admin().topics.create({ name: 'orders' })])
  expect([created.status === 'fulfilled', response.isAllowed]).toEqual([isAllowed, isAllowed])
})

it('names the hosts that get the opposite result', async () => {
  const config = {
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'allow.everyone.if.no.acl.found': 'true',
  }
  await using broker = await startKafka({ config, topics: ['orders'] })
  await using kafka = new Kafka({ brokers: broker.brokers, logger: 'error' })
  await kafka.admin().acls.create([
    { ...TOPIC, operation: 'write' },
    { ...TOPIC, operation: 'write', permission: 'deny', host: '127.0.0.1' },
  ])
  await expect.poll(() => kafka.admin().acls.list({})).toHaveLength(2)
  await expect(kafka.producer().send('orders', { value: 'a' })).rejects.toThrow()
  const url = await serveConsole(broker.bootstrapServers)
  const question = 'principal=User:ANONYMOUS&operation=write&resource=topic&name=orders'
  const ask = async (host: string): Promise<unknown> => (await fetch(`${url}/api/acls/check?${question}${host}`)).json()
  expect(await ask('')).toMatchObject({ isAllowed: true, exceptions: [{ host: '127.0.0.1', isAllowed: false }] })
  expect(await ask('&host=127.0.0.1')).toMatchObject({ isAllowed: false, exceptions: [] })
  expect(await ask('&host=10.0.0.0/8')).toMatchObject({ isAllowed: true, exceptions: [] })
  expect(await ask('&host=localhost')).toMatchObject({ error: { code: 'INVALID_REQUEST' } })
})
