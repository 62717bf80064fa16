// Three nodes of Ottla as processes. Leaders are killed again and again while clients write and read. Nothing that was acknowledged may be lost
// or doubled. Then the nodes restart one after the other. No send may fail at any time.
import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { Tally } from '../harness/tally.ts'
import { localNodes } from '../harness/targets/local-nodes.ts'
import { ClusterLoad } from './cluster-load.ts'
import { TransactionLoad } from './transaction-load.ts'

const { values: options } = parseArgs({ options: { kills: { type: 'string', default: '20' } } })
const KILLS = Number(options.kills)

const tally = new Tally()
const dir = mkdtempSync(join(tmpdir(), 'interop-failover-'))
const nodes = await localNodes(dir)
try {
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
  tally.result(`no send failed while ${KILLS} leaders were killed`, load.failedSends())

  await load.healthy()
  const restartsFrom = performance.now()
  for (const node of nodes) {
    await node.stop()
    await node.start()
    await load.healthy()
  }
  console.log(`      longest time without an acknowledged write: ${load.pauseSince(restartsFrom)} ms`)
  tally.result('no send failed while each node was restarted', load.failedSends())
  await transactions.end(tally)
  await load.end(tally)
} catch (error) {
  tally.result('the program runs to its end', (error as Error).stack ?? String(error))
}
for (const node of nodes) await node.kill()
tally.exit(dir)
