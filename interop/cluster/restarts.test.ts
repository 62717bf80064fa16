// All three nodes stop at once and start again, while librdkafka and Kafka's Java client write with idempotence and in
// transactions. Nothing is lost, so no producer may fail. With INTEROP_SERVER=4.4.0, the nodes are Apache Kafka.

import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, expect, test } from 'vitest'
import { askedServer, sized, version } from '../harness/options.ts'
import { killAllChildren, sleep } from '../harness/process.ts'
import { apacheKafka, type LocalNode, localNodes, OTTLA } from '../harness/targets/local-nodes.ts'
import { ClusterLoad } from './cluster-load.ts'
import { TransactionLoad } from './transaction-load.ts'

const REPETITIONS = sized(1, 5)
const LIBRDKAFKA_PRODUCERS = sized(8, 16)

const program = askedServer === undefined || askedServer === 'ottla' ? OTTLA : apacheKafka(version)

/** While its followers are frozen, the leader appends pipelined batches that its shutdown then fails. */
async function stopAll(nodes: readonly LocalNode[], leaderId: number): Promise<void> {
  await Promise.all(
    nodes.map(async (node) => {
      await (node.id === leaderId ? sleep(500) : node.freeze(1000))
      await node.stop()
    }),
  )
}

afterEach(killAllChildren)

test.for([
  ['fsync', ['SIGTERM', 'SIGKILL']],
  ['os', ['SIGKILL']],
] as const)('with ottla.durability=%s, producers survive %s of all nodes', async ([durability, signals]) => {
  const dir = mkdtempSync(join(tmpdir(), 'interop-restarts-'))
  const nodes = await localNodes(dir, { program, settings: { 'ottla.durability': durability } })
  await Promise.all(nodes.map((node) => node.start(program)))
  const bootstrap = nodes.map(({ address }) => address).join()
  const load = await ClusterLoad.begin(bootstrap, nodes.length, LIBRDKAFKA_PRODUCERS)
  const transactions = [
    await TransactionLoad.begin(bootstrap, nodes.length, 'java-4.4.0', 'java-payments'),
    await TransactionLoad.begin(bootstrap, nodes.length, 'confluent-python', 'librdkafka-payments'),
  ]
  const allWrite = async (): Promise<void> => {
    await Promise.all([load.acknowledges(), ...transactions.map((producer) => producer.commits())])
    await load.healthy()
  }
  await allWrite()
  for (let repetition = 0; repetition < REPETITIONS; repetition++) {
    for (const signal of signals) {
      if (signal === 'SIGTERM') await stopAll(nodes, await load.leader())
      else await Promise.all(nodes.map((node) => node.kill()))
      const stoppedAt = performance.now()
      await Promise.all(nodes.map((node) => node.start(program)))
      await allWrite()
      console.log(`      ${signal}: writes went on after ${load.pauseSince(stoppedAt)} ms`)
    }
  }
  await Promise.all([load.end(), ...transactions.map((producer) => producer.end())])
  expect(load.failedSends(), 'no send failed').toEqual([])
})
