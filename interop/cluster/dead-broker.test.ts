// Tests when the active controller fences a broker. It must not fence a broker that is only slow or hard to reach. It must fence a broker that was
// killed, long before its session ends: the session timeout is an hour. Each of the three nodes of Ottla has a network of its own.
// node_modules/.bin/node interop/cluster/dead-broker.test.ts [--kills 5]
import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { Kafka } from '@ottla/client'
import { addRule, cannotMakeNetworks, enterOwnNetwork, heal, makePlaces } from '../harness/own-network.ts'
import { sleep, until } from '../harness/process.ts'
import { firstOf, Tally } from '../harness/tally.ts'
import { type LocalNode, localNodes } from '../harness/targets/local-nodes.ts'

const { values: options } = parseArgs({ options: { kills: { type: 'string', default: '5' } } })
/** A limit for a program that hangs, many times longer than the work takes. */
const LIMIT_MS = 60_000
const TOPIC = 'orders'
const IDS = [1, 2, 3]

const reason = cannotMakeNetworks()
if (reason !== null) {
  console.log(`skip  dead and slow brokers: ${reason}`)
  console.log('0 passed, 0 failed')
  process.exit()
}
enterOwnNetwork()

const tally = new Tally()
const dir = mkdtempSync(join(tmpdir(), 'interop-dead-broker-'))
const places = makePlaces(IDS.length)
const nodes = await localNodes(dir, { places, settings: { 'broker.session.timeout.ms': '3600000' } })
const kafka = new Kafka({ brokers: nodes.map(({ address }) => address), logger: 'error' })
const admin = kafka.admin()

async function filtered(node: LocalNode, chain: 'input' | 'output', rule: string, ms: number): Promise<void> {
  addRule(node.place, chain, rule)
  await sleep(ms)
  heal(node.place)
}

const portOf = ({ address }: LocalNode): string => address.slice(address.lastIndexOf(':') + 1)

/** Faults of a broker that still runs. The controller must not fence it. */
const ALIVE: Readonly<Record<string, (node: LocalNode) => Promise<void>>> = {
  'does nothing for 2 s': async (node) => await node.freeze(2000),
  'is behind a proxy that restarts': async (node) =>
    await filtered(node, 'input', `tcp dport ${portOf(node)} reject with tcp reset`, 2000),
  'reaches the others through a proxy that restarts': async (node) =>
    await filtered(
      node,
      'output',
      `ip daddr != ${node.place.host} tcp sport != ${portOf(node)} reject with tcp reset`,
      2000,
    ),
  'sends nothing': async (node) => await filtered(node, 'output', 'oifname eth0 drop', 3000),
  'receives nothing': async (node) => await filtered(node, 'input', 'iifname eth0 drop', 3000),
}

async function leader(): Promise<number> {
  return (await admin.topics.describe(TOPIC))[0]!.partitions[0]!.leader
}

/** Chooses a node that is not the active controller, and makes it the leader of the partition. */
async function makeLeader(): Promise<LocalNode> {
  const { leaderId } = await admin.cluster.quorum()
  const node = nodes.find(({ id }) => id !== leaderId)!
  const partition = { topic: TOPIC, partition: 0 }
  await until('all replicas are in sync', LIMIT_MS, async () =>
    // The broker that answers may not know the new topic yet.
    (await admin.topics.list()).find(({ name }) => name === TOPIC)?.partitions[0]!.isr.length === IDS.length
      ? true
      : undefined,
  )
  await admin.replicas.reassign({ ...partition, replicas: [node.id, ...IDS.filter((id) => id !== node.id)] })
  await admin.replicas.electLeaders('preferred', partition)
  await until(`broker ${node.id} leads`, LIMIT_MS, async () => ((await leader()) === node.id ? true : undefined))
  // Give the controller time to connect to the listeners of the broker.
  await sleep(2000)
  return node
}

try {
  await Promise.all(nodes.map((node) => node.start()))
  await admin.topics.create({ name: TOPIC, assignments: [IDS] })
  for (const [what, suffer] of Object.entries(ALIVE)) {
    const node = await makeLeader()
    await suffer(node)
    await sleep(1000)
    const now = await leader()
    tally.result(`a broker that ${what} is not fenced`, now === node.id ? null : `broker ${now} leads`)
  }
  // The faults have left connections that are open on one side only. After this time the controller ignores them.
  await sleep(10_000)
  const tookMs: number[] = []
  const wrong: string[] = []
  for (let kill = 0; kill < Number(options.kills); kill++) {
    const node = await makeLeader()
    const from = performance.now()
    await node.kill()
    try {
      while ((await leader()) === node.id && performance.now() - from < LIMIT_MS) await sleep(10)
      tookMs.push(Math.round(performance.now() - from))
      if (tookMs.at(-1)! >= LIMIT_MS) wrong.push(`broker ${node.id} still leads`)
    } finally {
      await node.start()
    }
  }
  console.log(`      from kill to the next leader: ${tookMs.join(', ')} ms`)
  tally.result('a broker that was killed is fenced before its session ends', firstOf(wrong))
} catch (error) {
  tally.result('the program runs to its end', (error as Error).stack ?? String(error))
}
await kafka.close()
for (const node of nodes) await node.kill()
tally.exit(dir)
