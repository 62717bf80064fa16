import { expect, it } from 'vitest'
import { startConnect } from '../connect.test-support.ts'
import { sinkConnector } from '../connector.ts'

const sink = sinkConnector({
  class: 'Broken',
  version: '1',
  config: {},
  open: () => ({ write: () => Promise.reject(new Error('the disk is full')) }),
})

async function setUp() {
  const connect = await startConnect({ 'heartbeat.interval.ms': '100' }, [sink])
  await connect.kafka.admin().topics.create({ name: 'in' })
  await connect.ask('PUT', '/connectors/c/config', { 'connector.class': 'Broken', topics: 'in' })
  const task = async (): Promise<unknown> => (await connect.ask('GET', '/connectors/c/tasks/0/status'))[1]
  await expect.poll(task).toMatchObject({ state: 'RUNNING' })
  return { ...connect, task }
}

it('reports a failure that it cannot store, and stores it later', async () => {
  const { kafka, faults, worker, task } = await setUp()
  const fault = faults.fail('Produce', 'TOPIC_AUTHORIZATION_FAILED', { topic: 'connect-status', times: 1000 })
  await kafka.producer().send('in', { value: 'not JSON' })
  await expect.poll(task).toMatchObject({ state: 'FAILED' })
  await expect.poll(() => worker().notReady()).toContain('cannot store the status')
  fault.cancel()
  await expect.poll(() => worker().host.statuses.get('c', 0)?.state).toBe('FAILED')
  await expect.poll(() => worker().notReady()).toBe(null)
})

it('does not report a task as running while its worker cannot join the group', async () => {
  const { faults, task } = await setUp()
  const denials = (['Heartbeat', 'JoinGroup'] as const).map((api) =>
    faults.fail(api, 'GROUP_AUTHORIZATION_FAILED', { times: 1000 }),
  )
  const trace: unknown = expect.stringContaining('cannot join group')
  await expect.poll(task).toMatchObject({ state: 'UNASSIGNED', trace })
  for (const denial of denials) denial.cancel()
  await expect.poll(task).toMatchObject({ state: 'RUNNING' })
})

it('is unhealthy without WRITE on the status topic, which the failed tasks of other workers would need', async () => {
  const { kafka, ask } = await startConnect({}, [], {
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'allow.everyone.if.no.acl.found': 'true',
    'ottla.control.require.literal.acls': 'false',
  })
  const health = () => ask('GET', '/health')
  await expect.poll(health).toMatchObject([200, {}])
  const topic = {
    principal: 'User:*',
    host: '*',
    resource: 'topic',
    name: 'connect-status',
    pattern: 'literal',
  } as const
  await kafka.admin().acls.create([{ ...topic, operation: 'read', permission: 'allow' }])
  const message = 'this worker may not write to topic connect-status, so the statuses may be out of date'
  await expect.poll(health, { timeout: 20_000 }).toEqual([503, { status: 'unhealthy', message }])
})
