/** Tiered storage together with other features. */

import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createBackup } from '@ottla/backup'
import { Kafka } from '@ottla/client'
import { SimBucket } from '@ottla/io-sim'
import { TwoClusters } from '@ottla/mirror/test-support'
import { Mirrors, RemoteUsage } from '@ottla/platform'
import { addressOf, startSecured } from '@ottla/server/test-support'
import { expect, it, onTestFinished } from 'vitest'
import { AT, TieredCluster } from './tiered.test-support.ts'

const configs = { 'remote.storage.enable': 'true', 'local.retention.ms': '1' }

it('works with authentication and ACLs, and a reader needs no right for the metadata', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'ottla-store-'))
  onTestFinished(() => rmSync(dir, { recursive: true }))
  const login = 'org.apache.kafka.common.security.plain.PlainLoginModule required username="root" password="root"'
  await using node = await startSecured('SASL_PLAINTEXT', {
    'sasl.enabled.mechanisms': 'PLAIN',
    'sasl.mechanism.inter.broker.protocol': 'PLAIN',
    'listener.name.clients.plain.sasl.jaas.config': `${login} user_root="root" user_bob="bob";`,
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'super.users': 'User:root;User:ANONYMOUS',
    'ottla.remote.storage': dir,
    'remote.log.manager.task.interval.ms': '50',
  })
  const clientOf = (username: string) =>
    new Kafka({ brokers: [addressOf(node)], sasl: { mechanism: 'plain', username, password: username } })
  await using root = clientOf('root')
  await using bob = clientOf('bob')
  await root.admin().topics.create({ name: AT.topic, configs })
  await root.admin().acls.create({ principal: 'User:bob', operation: 'read', resource: 'topic', name: AT.topic })
  await root.producer().send(AT.topic, { value: 'old' })
  await expect
    .poll(() => bob.admin().offsets.list(AT, 'local-start'), { timeout: 60_000 })
    .toMatchObject([{ offset: 1 }])
  const consumer = bob.consumer()
  consumer.assign([{ ...AT, offset: 0 }])
  expect(String((await consumer[Symbol.asyncIterator]().next()).value?.value)).toBe('old')
  expect(await new RemoteUsage(bob).refresh()).toBe(false)
})

it('a mirror copies remote records, and its own topic can be tiered', async () => {
  const properties = { 'remote.log.storage.system.enable': 'true', 'remote.log.manager.task.interval.ms': '500' }
  const two = await TwoClusters.start({ targetNodes: 3, properties })
  const isRemote = async (kafka: Kafka, offset: number): Promise<void> => {
    await two.source.clock.runFor(5000)
    expect(await two.run(kafka.admin().offsets.list(AT, 'local-start'))).toMatchObject([{ offset }])
  }
  await two.run(two.a.admin().topics.create({ name: AT.topic, configs }))
  await two.write(two.a, AT.topic, 'a', 'b')
  await isRemote(two.a, 2)
  await two.mirror()
  await two.run(two.b.admin().configs.change({ type: 'topic', name: AT.topic }, { set: configs }))
  await isRemote(two.b, 2)
  // The new leader has no batch on its disk that it could compare with the source.
  await two.target.stop(two.target.leaderOf(AT.topic))
  await two.write(two.a, AT.topic, 'c')
  await two.caughtUp()
  await two.run(new Mirrors(two.b).failover('dr'))
  await two.write(two.b, AT.topic, 'd')
  expect(await two.read(two.b, AT.topic)).toEqual(['0:a', '1:b', '2:c', '3:d'])
})

it('a backup fails at a missing object, and says where to look', async () => {
  const t = await TieredCluster.start()
  await t.write(2)
  await t.allRemote()
  t.bucket.objects.delete(t.keys()[1]!)
  await expect(
    t.run(createBackup(t.kafka, new SimBucket().connect(t.cluster.clock), t.kafka.engine.world)),
  ).rejects.toThrow('partition history-0 has damaged or missing records at offset 3. The leader')
})

it('a share group gets remote records', async () => {
  const properties = { 'share.coordinator.state.topic.num.partitions': '1' }
  const t = await TieredCluster.start({ properties })
  await t.write(3)
  await t.allRemote()
  await t.run(t.admin.configs.change({ type: 'group', name: 'g' }, { set: { 'share.auto.offset.reset': 'earliest' } }))
  const offsets: number[] = []
  const worker = t.kafka.shareConsumer({ groupId: 'g', topics: [AT.topic] })
  await t.run(
    worker.run({
      eachRecord: ({ offset }) => {
        if (offsets.push(offset) === 9) worker.stop()
      },
    }),
  )
  expect(offsets).toEqual([0, 1, 2, 3, 4, 5, 6, 7, 8])
})

it('the metadata topic cannot be deleted, compacted or get partitions while a topic needs it', async () => {
  const t = await TieredCluster.start()
  await t.write(1)
  await expect(t.run(t.admin.topics.delete('__remote_log_metadata'))).rejects.toThrow('while any topic uses tiered')
  await expect(t.run(t.admin.topics.addPartitions('__remote_log_metadata', 9))).rejects.toThrow(
    'while any topic uses tiered',
  )
  const compact = { set: { 'cleanup.policy': 'compact,delete' } }
  await expect(
    t.run(t.admin.configs.change({ type: 'topic', name: '__remote_log_metadata' }, compact)),
  ).rejects.toThrow('requires cleanup.policy=delete')
  await t.run(t.admin.topics.delete(AT.topic))
  await t.run(t.admin.topics.delete('__remote_log_metadata'))
  await t.create([1])
  const written = await t.write(1)
  await t.allRemote()
  expect(await t.read()).toEqual(written)
})
