// Three nodes of Ottla, each with a network of its own. The network of a leader is cut in one direction, in both, or
// becomes slow, while clients write and read. Then the network works again, and the cluster must heal by itself.
// Nothing that was acknowledged may be lost or doubled.

import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { sized } from '../harness/options.ts'
import { addRule, cannotMakeNetworks, heal, makePlaces } from '../harness/own-network.ts'
import { sleep } from '../harness/process.ts'
import { type LocalNode, localNodes, type Place } from '../harness/targets/local-nodes.ts'
import { ClusterLoad } from './cluster-load.ts'

/** A fault stays for at least this long. Kafka's controller gives up a silent broker after 9 s. */
const FAULT_MS = 12_000

/** What happens to the network of `leader`. */
const FAULTS: Readonly<Record<string, (leader: Place, others: readonly Place[]) => void>> = {
  'sends nothing to the other nodes': (leader, others) => {
    for (const { host } of others) addRule(leader, 'output', `ip daddr ${host} drop`)
  },
  'receives nothing from the other nodes': (leader, others) => {
    for (const { host } of others) addRule(leader, 'input', `ip saddr ${host} drop`)
  },
  'is cut off from everybody': (leader) => {
    addRule(leader, 'output', 'oifname eth0 drop')
    addRule(leader, 'input', 'iifname eth0 drop')
  },
  'has a slow network': (leader) => {
    addRule(leader, 'output', 'oifname eth0 limit rate over 50 kbytes/second drop')
  },
}

async function suffer(nodes: readonly LocalNode[], load: ClusterLoad, what: string): Promise<void> {
  await load.healthy()
  const leader = await load.leader()
  const { place }: LocalNode = nodes.find(({ id }) => id === leader)!
  const from = performance.now()
  FAULTS[what]!(
    place,
    nodes.map((node) => node.place).filter((other) => other !== place),
  )
  await Promise.all([load.acknowledges(), sleep(FAULT_MS)])
  const pauseMs = load.pauseSince(from)
  heal(place)
  const healedAt = performance.now()
  await load.healthy()
  const healedMs = Math.round(performance.now() - healedAt)
  console.log(`      the leader ${what}: writes went on after ${pauseMs} ms, healthy ${healedMs} ms after the repair`)
  expect.soft(load.failedSends(), `no send failed while the leader ${what}`).toHaveLength(0)
}

test('the cluster heals, and no record is lost or doubled', async ({ skip }) => {
  const reason = cannotMakeNetworks()
  if (reason !== null) skip(reason)
  const nodes = await localNodes(mkdtempSync(join(tmpdir(), 'interop-network-')), { places: makePlaces(3) })
  await Promise.all(nodes.map((node) => node.start()))
  const load = await ClusterLoad.begin(nodes.map(({ address }) => address).join(), nodes.length)
  for (const what of Object.keys(FAULTS).slice(0, sized(1, Infinity))) await suffer(nodes, load, what)
  await load.end()
})
