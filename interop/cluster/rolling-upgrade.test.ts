// Upgrades a cluster from each release, one node at a time, while clients write, read and transact.

import { appendFileSync, mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { sleep } from '../harness/process.ts'
import { RELEASES, releaseCheckout } from '../harness/releases.ts'
import { localNodes, ottlaAt } from '../harness/targets/local-nodes.ts'
import { ClusterLoad } from './cluster-load.ts'
import { TransactionLoad } from './transaction-load.ts'

/** Several heartbeats, so a shutdown that is not deferred would have begun. */
const DEFERRAL_MS = 8000

test.for(RELEASES)('a rolling upgrade from %s loses no record, and then defers an unsafe shutdown', async (release) => {
  const previous = ottlaAt(releaseCheckout(release))
  const nodes = await localNodes(mkdtempSync(join(tmpdir(), 'interop-upgrade-')), { program: previous })
  await Promise.all(nodes.map((node) => node.start(previous)))
  const bootstrap = nodes.map(({ address }) => address).join()
  const load = await ClusterLoad.begin(bootstrap, nodes.length)
  const transactions = await TransactionLoad.begin(bootstrap, nodes.length)
  for (const node of nodes) {
    await load.healthy()
    await load.acknowledges()
    // The new version must also recover the logs of an old one that crashed.
    await (node.id === 2 ? node.kill() : node.stop())
    appendFileSync(node.properties, 'ottla.safe.shutdown.timeout.ms=600000\n')
    await node.start()
  }
  await load.healthy()

  const [first, second] = [nodes[0]!, nodes[1]!]
  await first.stop()
  const stopping = second.stop()
  await sleep(DEFERRAL_MS)
  await load.acknowledges()
  await first.start()
  await stopping
  await second.start()
  await load.healthy()

  expect.soft(load.failedSends()).toEqual([])
  await transactions.end()
  await load.end()
  await Promise.all(nodes.map((node) => node.stop()))
})
