// Three nodes of Ottla as processes. Leaders are killed again and again while clients write and read. Nothing that was
// acknowledged may be lost or doubled. Then the nodes restart one after the other. No send may fail at any time.

import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { sized } from '../harness/options.ts'
import { localNodes } from '../harness/targets/local-nodes.ts'
import { ClusterLoad } from './cluster-load.ts'
import { TransactionLoad } from './transaction-load.ts'

const KILLS = sized(2, 20)

const dir = mkdtempSync(join(tmpdir(), 'interop-failover-'))
const nodes = await localNodes(dir)
test(`no record is lost or doubled in ${KILLS} kills and a rolling restart`, async () => {
  await Promise.all(nodes.map((node) => node.start()))
  const bootstrap = nodes.map(({ address }) => address).join()
  const load = await ClusterLoad.begin(bootstrap, nodes.length)
  const transactions = await TransactionLoad.begin(bootstrap, nodes.length)
  const pausesMs: number[] = []
  for (let round = 1; round <= KILLS; round++) {
    await load.healthy()
    const leader = await load.leader()
    const node = nodes.find(({ id }) => id === leader)!
    const killedAt = performance.now()
    await node.kill()
    await load.acknowledges()
    pausesMs.push(load.pauseSince(killedAt))
    console.log(`      kill ${round}: node ${leader}, writes went on after ${pausesMs.at(-1)} ms`)
    await node.start()
  }
  pausesMs.sort((a, b) => a - b)
  const median = pausesMs[pausesMs.length >> 1]
  console.log(`      from kill to next acknowledged write: median ${median} ms, worst ${pausesMs.at(-1)} ms`)
  expect.soft(load.failedSends(), `no send failed while ${KILLS} leaders were killed`).toHaveLength(0)

  await load.healthy()
  const restartsFrom = performance.now()
  for (const node of nodes) {
    await node.stop()
    await node.start()
    await load.healthy()
  }
  console.log(`      longest time without an acknowledged write: ${load.pauseSince(restartsFrom)} ms`)
  expect.soft(load.failedSends(), 'no send failed while each node was restarted').toHaveLength(0)
  await transactions.end()
  await load.end()
})
