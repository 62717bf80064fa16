// Three nodes of Ottla, each with a network of its own. The network of a leader is cut in one direction, in both, or becomes slow, while clients
// write and read. Then the network works again, and the cluster must heal by itself. Nothing that was acknowledged may be lost or doubled.
import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { addRule, cannotMakeNetworks, enterOwnNetwork, heal, makePlaces } from '../harness/own-network.ts'
import { sleep } from '../harness/process.ts'
import { Tally } from '../harness/tally.ts'
import { type LocalNode, localNodes, type Place } from '../harness/targets/local-nodes.ts'
import { ClusterLoad } from './cluster-load.ts'

const { values: options } = parseArgs({ options: { only: { type: 'string', multiple: true } } })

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

const reason = cannotMakeNetworks()
if (reason !== null) {
  console.log(`skip  cut networks: ${reason}`)
  console.log('0 passed, 0 failed')
  process.exit()
}
enterOwnNetwork()

const tally = new Tally()
const dir = mkdtempSync(join(tmpdir(), 'interop-partitions-'))
const places = makePlaces(3)
const nodes = await localNodes(dir, { places })

async function suffer(load: ClusterLoad, what: string): Promise<void> {
  await load.healthy()
  const leader = await load.leader()
  const { place }: LocalNode = nodes.find(({ id }) => id === leader)!
  const from = performance.now()
  FAULTS[what]!(
    place,
    places.filter((other) => other !== place),
  )
  await Promise.all([load.acknowledges(), sleep(FAULT_MS)])
  const pauseMs = load.pauseSince(from)
  heal(place)
  const healedAt = performance.now()
  await load.healthy()
  const healedMs = Math.round(performance.now() - healedAt)
  console.log(`      the leader ${what}: writes went on after ${pauseMs} ms, healthy ${healedMs} ms after the repair`)
  tally.result(`no send failed while the leader ${what}`, load.failedSends())
}

try {
  await Promise.all(nodes.map((node) => node.start()))
  const load = await ClusterLoad.begin(nodes.map(({ address }) => address).join(), nodes.length)
  for (const what of options.only ?? Object.keys(FAULTS)) await suffer(load, what)
  await load.end(tally)
} catch (error) {
  tally.result('the program runs to its end', (error as Error).stack ?? String(error))
}
for (const node of nodes) await node.kill()
tally.exit(dir)
