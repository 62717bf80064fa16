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
