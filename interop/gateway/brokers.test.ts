// The gateway relies on how a broker treats producer ids, permissions and share sessions, so these also run with Kafka.

import { Kafka } from '@ottla/client'
import { Gateway } from 'ottla/web'
import { expect, onTestFinished } from 'vitest'
import { startGateway } from '../../packages/app/host/src/services/gateway-service.ts'
import { testBothServers } from '../harness/both-servers.ts'
import { runCommand } from '../harness/process.ts'
import type { Target } from '../harness/targets/target.ts'

/** A client whose requests go to two gateways in turn. */
async function balanced({ bootstrap }: Target, topic: string): Promise<Gateway> {
  const cluster = { brokers: [bootstrap], logger: 'error' } as const
  await using kafka = new Kafka(cluster)
  const admin = kafka.admin()
  await admin.topics.create({ name: topic, partitions: 2 })
  await admin.configs.change({ type: 'group', name: topic }, { set: { 'share.auto.offset.reset': 'earliest' } })
  await admin.offsets.list(topic, 'end')
  const both = await Promise.all([0, 1].map(() => startGateway({ host: '127.0.0.1', port: 0, cluster })))
  for (const one of both) onTestFinished(() => one.close())
  let turn = 0
  const inTurn: typeof fetch = (url, request) =>
    fetch(Object.assign(new URL(url as URL), { port: both[turn++ % 2]!.address.port }), request)
  return new Gateway({ url: both[0]!.url, fetch: inTurn })
}

testBothServers(
  {
    'a repeated POST writes nothing, and events have each record': async (target) => {
      const topic = (await balanced(target, 'once')).topic<string, number>('once')
      const records = [0, 1, 2].map((value) => ({ value, partition: value % 2 }))
      const first = await topic.sendBatch(records, { idempotencyKey: 'a' })
      for (let n = 0; n < 6; n++) await topic.send({ value: 3, partition: 0 }, { idempotencyKey: `b${n}` })
      expect(await topic.sendBatch(records, { idempotencyKey: 'a' })).toEqual(first)
      const values: number[] = []
      for await (const { value } of topic.events({ from: 'earliest' })) {
        if (values.push(value!) === 9) await topic.send({ value: 4, partition: 1 })
        if (value === 4) break
      }
      expect(values.sort((a, b) => a - b)).toEqual([0, 1, 2, 3, 3, 3, 3, 3, 3, 4])
      expect((await topic.read({ partition: 0, offset: 'latest' })).next).toBe(8)
    },
    'a tombstone is refused unless it names the partition in which kcat stored its key': async (target) => {
      const topic = (await balanced(target, 'accounts')).topic('accounts')
      const keys = Array.from({ length: 20 }, (_, index) => `user-${index}`)
      const stdin = keys.map((key) => `${key}:a\n`).join('')
      const kcat = await runCommand('kcat', ['-P', '-b', target.bootstrap, '-t', 'accounts', '-K:'], { stdin })
      expect(kcat).toMatchObject({ code: 0 })
      const stored = await Promise.all([0, 1].map((partition) => topic.read({ partition })))
      const records = stored.flatMap((page) => page.records)
      expect(records).toHaveLength(keys.length)
      for (const { key, partition } of records) {
        await expect(topic.send({ key, value: null })).rejects.toThrow('Specify the `partition`')
        expect(await topic.send({ key, value: null, partition })).toMatchObject({ partition })
      }
    },
    'one gateway receives, and the other acknowledges': async (target) => {
      const topic = (await balanced(target, 'jobs')).topic<string, number>('jobs')
      await topic.sendBatch([0, 1, 2].map((value) => ({ value, partition: 0 })))
      const first = await topic.receive('jobs', { waitMs: 30_000 })
      expect(first.records).toMatchObject([{ value: 0 }, { value: 1 }, { value: 2 }])
      // Meanwhile, the receiving gateway looks at its session.
      for (const _ of [0, 1]) expect((await topic.receive('jobs', { waitMs: 1200 })).records).toEqual([])
      await first.acknowledge(({ value }) => (['accept', 'release', 'reject'] as const)[value!]!)
      await expect(first.acknowledge()).rejects.toMatchObject({ status: 409 })
      expect((await topic.receive('jobs')).records).toMatchObject([{ value: 1, deliveryCount: 2 }])
    },
  },
  { 'share.coordinator.state.topic.replication.factor': '1', 'share.coordinator.state.topic.min.isr': '1' },
)
