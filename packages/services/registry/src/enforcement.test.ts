import { SCHEMAS_TOPIC } from '@ottla/base/system-topics'
import { Kafka } from '@ottla/client'
import { startKafka } from '@ottla/testing'
import { expect, it, onTestFinished } from 'vitest'

const WAIT = { timeout: 20_000, interval: 20 }

function rule(topic: string, id: number) {
  const version = { subject: `${topic}-value`, version: 1 }
  const metadata = { properties: { 'ottla.enforce': 'id' } }
  return {
    key: JSON.stringify({ keytype: 'SCHEMA', ...version, magic: 1 }),
    value: JSON.stringify({ ...version, id, schema: '"string"', metadata, deleted: false }),
  }
}

const DELETE_RULE = {
  key: JSON.stringify({ keytype: 'DELETE_SUBJECT', subject: 'orders-value', magic: 0 }),
  value: JSON.stringify({ subject: 'orders-value', version: 1 }),
}

async function enforceOrders(config: Record<string, string> = {}, partitions = 1) {
  const cluster = await startKafka({ topics: ['orders', 'payments', { name: SCHEMAS_TOPIC, partitions }], config })
  const kafka = new Kafka({ brokers: cluster.brokers, logger: 'error' })
  onTestFinished(async () => {
    await kafka.close()
    await cluster.stop()
  })
  const producer = kafka.producer()
  const sendGarbage = (topic: string): Promise<string> =>
    producer.send(topic, { value: 'garbage' }).then(
      () => 'accepted',
      (error: { code: string }) => error.code,
    )
  const enforce = async (topic: string, id: number): Promise<void> => {
    await kafka.producer().send(SCHEMAS_TOPIC, rule(topic, id))
    await expect.poll(() => sendGarbage(topic), WAIT).toBe('INVALID_RECORD')
  }
  await enforce('orders', 1)
  return { cluster, kafka, sendGarbage, enforce, transactional: kafka.producer({ transactionalId: 'writer' }) }
}

it('keeps enforcing a rule that an aborted transaction deleted', async () => {
  const { transactional, sendGarbage, enforce } = await enforceOrders()
  const aborted = transactional.transact(async (transaction) => {
    await transaction.send(SCHEMAS_TOPIC, DELETE_RULE)
    throw new Error('abort')
  })
  await expect(aborted).rejects.toThrow('abort')
  // A later rule proves that the broker has read past the transaction.
  await enforce('payments', 2)
  expect(await sendGarbage('orders')).toBe('INVALID_RECORD')
})

it('enforces a rule until its deletion commits, also across a restart', async () => {
  const { cluster, transactional, sendGarbage } = await enforceOrders()
  await transactional.transact(async (transaction) => {
    await transaction.send(SCHEMAS_TOPIC, DELETE_RULE)
    expect(await sendGarbage('orders')).toBe('INVALID_RECORD')
    await cluster.broker(1).stop()
    await cluster.broker(1).start()
    expect(await sendGarbage('orders')).toBe('INVALID_RECORD')
    expect(await sendGarbage('payments')).toBe('accepted')
  })
  await expect.poll(() => sendGarbage('orders'), WAIT).toBe('accepted')
})

it('replaces the rules when the schema topic is recreated, and fails closed for the lost ones', async () => {
  const { kafka, sendGarbage, enforce } = await enforceOrders()
  await kafka.admin().topics.delete(SCHEMAS_TOPIC)
  await kafka.admin().topics.create(SCHEMAS_TOPIC)
  await enforce('payments', 1)
  expect(await sendGarbage('orders')).toBe('INVALID_RECORD')
  await kafka.admin().topics.delete('orders')
  await kafka.admin().topics.create('orders')
  expect(await sendGarbage('orders')).toBe('accepted')
})

it.each([0, 1])(
  'requires ALTER_CONFIGS to delete a rule that an open transaction hides in partition %i',
  async (partition) => {
    const { kafka, transactional, sendGarbage } = await enforceOrders(
      {
        'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
        'allow.everyone.if.no.acl.found': 'true',
      },
      partition + 1,
    )
    const { acls } = kafka.admin()
    await transactional.transact(async (transaction) => {
      await transaction.send(SCHEMAS_TOPIC, { key: '{"keytype":"NOOP","magic":0}', value: null, partition })
      await kafka.producer().send(SCHEMAS_TOPIC, { ...rule('payments', 2), partition })
      await acls.create({ resource: 'topic', name: 'payments', principal: 'User:ANONYMOUS', operation: 'write' })
      await expect.poll(() => acls.list(), WAIT).toHaveLength(1)
      const tombstone = { key: rule('payments', 2).key, value: null, partition }
      const deletion = kafka.producer({ deliveryTimeoutMs: 500 }).send(SCHEMAS_TOPIC, tombstone)
      await expect(deletion).rejects.toThrow('the latest schemas are unavailable')
    })
    await expect.poll(() => sendGarbage('payments'), WAIT).toBe('INVALID_RECORD')
  },
)

it('catches up with every partition of the schema topic before it refuses a record', async () => {
  const { kafka } = await enforceOrders({}, 2)
  const producer = kafka.producer()
  const backlog = Array.from({ length: 50 }, () => ({ key: '{}', value: ' '.repeat(500_000) }))
  await producer.sendBatch(
    SCHEMAS_TOPIC,
    [...backlog, rule('orders', 2)].map((one) => ({ ...one, partition: 1 })),
  )
  await expect(producer.send('orders', { value: Buffer.of(0, 0, 0, 0, 2, 0) })).resolves.toBeDefined()
})
