// Runs `ottla watch` and `ottla console` against two brokers of Apache Kafka, and kills one of the brokers.
import { mkdtempSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Kafka } from '@ottla/client'
import { expect, onTestFinished, test } from 'vitest'
import { freePort } from '../../tools/free-port.mjs'
import { killChild, outsideStart, sleep, startChild } from '../harness/process.ts'
import { formatKafka, type KafkaVersion, startKafka } from '../harness/targets/kafka.ts'
import { OTTLA } from '../harness/targets/local-nodes.ts'
import { combinedProperties } from '../harness/targets/properties.ts'
import type { Target } from '../harness/targets/target.ts'

const POLL = { timeout: 60_000, interval: 200 }
const SETTLE_MS = 1000

/** Node 1 is also the controller. */
async function startNode(version: KafkaVersion, id: number, controllerPort: number): Promise<Target> {
  const dir = mkdtempSync(join(tmpdir(), 'interop-kafka-'))
  const port = await freePort()
  const listeners = `PLAINTEXT://127.0.0.1:${port}`
  const brokerOnly = { 'process.roles': 'broker', 'node.id': id, listeners, 'advertised.listeners': listeners }
  const settings = {
    'offsets.topic.num.partitions': 1,
    'broker.session.timeout.ms': 9000,
    ...(id === 1 ? {} : brokerOnly),
  }
  const file = join(dir, 'server.properties')
  writeFileSync(file, combinedProperties(port, controllerPort, join(dir, 'kafka'), settings))
  const format = [id === 1 ? '--standalone' : '--no-initial-controllers']
  await formatKafka(version, file, 'AAAAAAAAAAAAAAAAAAAAAQ', { staticVoters: true, format })
  const node = await outsideStart(startKafka(version, dir, file, `127.0.0.1:${port}`))
  onTestFinished(() => node.kill())
  return node
}

test.each(['3.9.2', '4.4.0'] as const)('a broker failure resolves no alert on Kafka %s', async (version) => {
  const controllerPort = await freePort()
  const first = await startNode(version, 1, controllerPort)
  const second = await startNode(version, 2, controllerPort)
  await using kafka = new Kafka({ brokers: [first.bootstrap], logger: 'error' })
  const { topics, groups } = kafka.admin()
  await topics.create({ name: '__consumer_offsets', assignments: [[2]], configs: { 'cleanup.policy': 'compact' } })
  await topics.create({ name: 'orders', assignments: [[1]] })
  await kafka.producer().send('orders', { value: 'unread', timestamp: Date.now() - 60_000 })
  const commit = (offset: number) => groups.commit('billing', [{ topic: 'orders', partition: 0, offset }])
  await commit(0)

  const options = ['-b', first.bootstrap, '--after', `${SETTLE_MS}ms`, '--every', '200ms']
  const watch = startChild(OTTLA.command, [OTTLA.start[0]!, 'watch', ...options])
  onTestFinished(() => killChild(watch))
  await expect.poll(() => watch.output(), POLL).toContain('Problem: Group billing has no active members')
  await second.kill()
  await expect.poll(() => watch.output(), POLL).toContain('Problem: Topic __consumer_offsets is offline')
  await sleep(3 * SETTLE_MS)
  expect(watch.output()).toContain('Problem: Broker 2')
  expect(watch.output()).not.toContain('Resolved')

  await second.crash()
  await expect.poll(() => watch.output(), POLL).toMatch(/Resolved after .*: Broker 2/)
  await sleep(3 * SETTLE_MS)
  expect(watch.output()).not.toMatch(/Resolved after .*: Group billing/)
  await commit(1)
  await expect.poll(() => watch.output(), POLL).toMatch(/Resolved after .*: Group billing/)
})

test.each(['3.9.2', '4.4.0'] as const)('the console names a dead broker of Kafka %s', async (version) => {
  const controllerPort = await freePort()
  const first = await startNode(version, 1, controllerPort)
  const second = await startNode(version, 2, controllerPort)
  await using kafka = new Kafka({ brokers: [first.bootstrap], logger: 'error' })
  const { cluster, topics } = kafka.admin()
  await topics.create({ name: '__transaction_state', assignments: [[2]] })
  await second.kill()
  await expect
    .poll(async () => (await cluster.describe()).brokers.filter(({ isFenced }) => !isFenced), POLL)
    .toHaveLength(1)

  const port = await freePort()
  const server = startChild(OTTLA.command, [OTTLA.start[0]!, 'console', '-b', first.bootstrap, '--port', String(port)])
  onTestFinished(() => killChild(server))
  await expect.poll(() => server.output(), POLL).toContain('http://')
  const get = async (path: string): Promise<unknown> => (await fetch(`http://127.0.0.1:${port}/api/${path}`)).json()
  expect.soft(await get('transactions')).toMatchObject({ failures: [{ broker: 2, reason: 'down' }] })
  expect.soft(await get('overview')).toMatchObject({ brokers: 2 })
  expect.soft(await get('cluster')).toMatchObject({
    brokers: [
      { id: 1, isAlive: true },
      { id: 2, isAlive: false, replicas: 1 },
    ],
  })
})
