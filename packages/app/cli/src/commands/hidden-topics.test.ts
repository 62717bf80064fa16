import { Kafka } from '@ottla/client'
import { serveConsole } from '@ottla/console/test-support'
import { startKafka } from '@ottla/testing'
import { expect, it } from 'vitest'
import { run } from '../commands.test-support.ts'

const config = {
  'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'allow.everyone.if.no.acl.found': 'true',
}

// Once a resource has an ACL, it is closed to other users.
it.for([
  { hidden: '*', assignment: [3] },
  { hidden: 'orders', assignment: [3, 1] },
])('reports no success while an ACL for $hidden hides replicas', async ({ hidden, assignment }) => {
  await using server = await startKafka({ brokers: 3, config })
  await using kafka = new Kafka({ brokers: server.brokers, logger: 'error' })
  const { topics, acls, cluster } = kafka.admin()
  const command = (...args: string[]) => run('cluster', ...args, '-b', server.bootstrapServers)
  await topics.create({ name: 'orders', assignments: [assignment] })
  await acls.create({ principal: 'User:owner', operation: 'all', resource: 'topic', name: hidden })
  await expect.poll(async () => (await command('health')).out).toContain('hidden topics')

  await server.broker(3).stop()
  for (const name of ['drain', 'remove-node']) {
    await expect.poll(async () => (await command(name, '3', '--dry-run')).err).toContain('DESCRIBE on all topics')
  }
  expect((await command('remove-node', '3', '--yes')).code).not.toBe(0)
  expect((await cluster.describe()).brokers).toHaveLength(3)
  const plan = await fetch(`${await serveConsole(server.bootstrapServers)}/api/moves/plan?drain=3`)
  expect(await plan.text()).toContain('DESCRIBE on all topics')
})
