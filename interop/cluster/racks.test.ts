// Several brokers per machine, with the machine's name as their `broker.rack`.
import { appendFileSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Kafka } from '@ottla/client'
import { expect, onTestFinished, test } from 'vitest'
import { until } from '../harness/process.ts'
import { localNodes } from '../harness/targets/local-nodes.ts'
import { runOttla } from '../harness/targets/ottla.ts'

const MACHINES = ['a', 'a', 'b', 'b', 'c', 'c']
const TIMEOUT_MS = 60_000

test('replicas are spread across machines even while one is shut down, and a rebalance separates the others', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'interop-racks-'))
  const nodes = await localNodes(dir, { places: MACHINES.map(() => ({ host: '127.0.0.1', namespace: null })) })
  onTestFinished(async () => {
    await Promise.all(nodes.map((node) => node.kill()))
    rmSync(dir, { recursive: true })
  })
  for (const { id, properties } of nodes) appendFileSync(properties, `broker.rack=${MACHINES[id - 1]}\n`)
  await Promise.all(nodes.map((node) => node.start()))
  const bootstrap = nodes[0]!.address
  await using kafka = new Kafka({ brokers: [bootstrap], logger: 'error' })
  const admin = kafka.admin()
  const allBrokersActive = () =>
    until('all brokers are active', TIMEOUT_MS, async () => {
      const { brokers } = await admin.cluster.describe()
      return brokers.filter(({ isFenced }) => !isFenced).length === nodes.length || undefined
    })
  const expectMachinesPerPartition = async (topic: string, count: number): Promise<void> => {
    const counts = async () => {
      const [described] = await admin.topics.describe(topic)
      return new Set(described!.partitions.map(({ replicas }) => new Set(replicas.map((id) => MACHINES[id - 1])).size))
    }
    await expect.poll(counts, { timeout: TIMEOUT_MS }).toEqual(new Set([count]))
  }

  await allBrokersActive()
  await admin.topics.create({ name: 'healthy', partitions: 12 })
  await expectMachinesPerPartition('healthy', 3)

  const lastMachine = nodes.slice(-2)
  for (const node of lastMachine) await node.stop()
  await admin.topics.create({ name: 'degraded', partitions: 6 })
  await expectMachinesPerPartition('degraded', 3)
  await admin.topics.create({ name: 'manual', assignments: Array.from({ length: 6 }, () => [1, 2, 3]) })
  await expectMachinesPerPartition('manual', 2)

  await Promise.all(lastMachine.map((node) => node.start()))
  await allBrokersActive()
  await runOttla(['cluster', 'rebalance', '--yes', '-b', bootstrap])
  await expectMachinesPerPartition('manual', 3)
  await expectMachinesPerPartition('degraded', 3)
  await expectMachinesPerPartition('healthy', 3)
})
