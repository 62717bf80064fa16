// Partitions move between three brokers of Ottla again and again, while librdkafka and Kafka's Java client write and
// read as one group. No send may fail, and nothing that was acknowledged may be lost or doubled.

import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Kafka } from '@ottla/client'
import { afterAll, expect, test } from 'vitest'
import { sized } from '../harness/options.ts'
import { until } from '../harness/process.ts'
import { localNodes } from '../harness/targets/local-nodes.ts'
import { ClusterLoad } from './cluster-load.ts'

const ROUNDS = sized(5, 10)
/** A limit for a program that hangs, many times longer than the work takes. */
const LIMIT_MS = 120_000
const COPIES = 2

const dir = mkdtempSync(join(tmpdir(), 'interop-reassignment-'))
const nodes = await localNodes(dir)
const kafka = new Kafka({ brokers: nodes.map(({ address }) => address), logger: 'error' })
const { topics, replicas } = kafka.admin()

/**
 * Moves each replica of each partition to the next broker. This includes the internal topic with the offsets of the
 * group.
 */
async function rotate(): Promise<void> {
  const all = (await topics.list({ internal: true })).flatMap(({ name: topic, partitions }) =>
    partitions.map((one) => ({
      topic,
      partition: one.index,
      replicas: one.replicas.slice(0, COPIES).map((id) => (id % nodes.length) + 1),
    })),
  )
  await replicas.reassign(all)
  await until('the partitions have moved', LIMIT_MS, async () =>
    (await replicas.reassignments()).length === 0 ? true : undefined,
  )
  await replicas.electLeaders('preferred', all)
}

afterAll(() => kafka.close())

test(`no record is lost or doubled while all partitions move ${ROUNDS} times`, async () => {
  await Promise.all(nodes.map((node) => node.start()))
  const load = await ClusterLoad.begin(nodes.map(({ address }) => address).join(), COPIES)
  await load.healthy()
  const from = performance.now()
  for (let round = 0; round < ROUNDS; round++) {
    await rotate()
    await load.acknowledges()
  }
  console.log(`      longest time without an acknowledged write: ${load.pauseSince(from)} ms`)
  expect.soft(load.failedSends(), `no send failed while all partitions moved ${ROUNDS} times`).toHaveLength(0)
  await load.end()
})
