// Tests when the active controller fences a broker. It must not fence a broker that is only slow or hard to reach. It
// must fence a broker that was killed, long before its session ends: the session timeout is an hour. Each of the three
// nodes of Ottla has a network of its own.

import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type Admin, Kafka } from '@ottla/client'
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest'
import { sized } from '../harness/options.ts'
import { addRule, cannotMakeNetworks, heal, makePlaces } from '../harness/own-network.ts'
import { sleep, until } from '../harness/process.ts'
import { type LocalNode, localNodes } from '../harness/targets/local-nodes.ts'

/** A limit for a program that hangs, many times longer than the work takes. */
const LIMIT_MS = 60_000
const TOPIC = 'orders'
const IDS = [1, 2, 3]

const reason = cannotMakeNetworks()
beforeEach(({ skip }) => skip(reason !== null, reason ?? ''))

let nodes: LocalNode[] = []
let kafka: Kafka | undefined
let admin: Admin

beforeAll(async () => {
  if (reason !== null) return
  const dir = mkdtempSync(join(tmpdir(), 'interop-dead-broker-'))
  nodes = await localNodes(dir, {
    places: makePlaces(IDS.length),
    settings: { 'broker.session.timeout.ms': '3600000' },
  })
  await Promise.all(nodes.map((node) => node.start()))
  kafka = new Kafka({ brokers: nodes.map(({ address }) => address), logger: 'error' })
  admin = kafka.admin()
  await admin.topics.create({ name: TOPIC, assignments: [IDS] })
})
afterAll(() => kafka?.close())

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

for (const [what, suffer] of Object.entries(ALIVE)) {
  test(`a broker that ${what} is not fenced`, async () => {
    const node = await makeLeader()
    await suffer(node)
    await sleep(1000)
    expect(await leader()).toBe(node.id)
  })
}

test('a broker that was killed is fenced before its session ends', async () => {
  // The faults have left connections that are open on one side only. After this time the controller ignores them.
  await sleep(10_000)
  for (let kill = 0; kill < sized(2, 5); kill++) {
    const node = await makeLeader()
    const from = performance.now()
    await node.kill()
    await expect.poll(leader, { interval: 10, timeout: LIMIT_MS }).not.toBe(node.id)
    console.log(`      from kill to the next leader: ${Math.round(performance.now() - from)} ms`)
    await node.start()
  }
})
