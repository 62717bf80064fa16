/** Three controllers on simulated machines, with real logs and connections. */
import { SimRandom } from '@ottla/io-sim'
import { expect, test } from 'vitest'
import { numbered, numberOf } from '../machine.test-support.ts'
import type { MetadataLogConfig } from '../options.ts'
import type { StoredLog } from '../stored-log.ts'
import { KRaftNodes } from './kraft-nodes.test-support.ts'

const VOTERS = [1, 2, 3]

async function threeNodes(seed: number, config: Partial<MetadataLogConfig> = {}): Promise<KRaftNodes> {
  const nodes = new KRaftNodes(seed, VOTERS, config)
  for (const id of VOTERS) await nodes.format(id)
  for (const id of VOTERS) await nodes.start(id)
  return nodes
}

async function committed(log: StoredLog): Promise<(number | null)[]> {
  const found: (number | null)[] = []
  for await (const { records } of log.readCommitted(0)) found.push(...records.map(numberOf))
  return found
}

test('three nodes elect a leader and copy its records, and elect another one when it dies', async () => {
  const nodes = await threeNodes(1)
  await nodes.elect()
  const first = nodes.leader!
  first.quorum.term!.append([numbered(1), numbered(2)], nodes.clock.now())
  await nodes.clock.runFor(1000)
  for (const id of VOTERS) expect(await nodes.clock.drive(committed(nodes.log(id)))).toEqual([1, 2])

  nodes.powerCut(first.id)
  const tookMs = await nodes.elect()
  // This is well below the fetch timeout of 2 s, because the followers notice the closed port.
  expect(tookMs).toBeLessThan(1000)
  const second = nodes.leader!
  expect(second.id).not.toBe(first.id)
  expect(second.quorum.leader.epoch).toBeGreaterThan(first.quorum.leader.epoch)
  second.quorum.term!.append([numbered(3)], nodes.clock.now())

  await nodes.start(first.id)
  await nodes.clock.runFor(5000)
  for (const id of VOTERS) expect(await nodes.clock.drive(committed(nodes.log(id)))).toEqual([1, 2, 3])
  expect(nodes.leader!.id).toBe(second.id)
})

test.for([
  [900, 'leader'],
  [1500, 'leader'],
  [4000, 'leader'],
  [4000, 'follower'],
] as const)('a voter with %i ms flushes sustains one leader after the %s dies', async ([flushMs, victim]) => {
  for (const seed of [1, 2, 3]) {
    const nodes = await threeNodes(seed)
    await nodes.elect()
    const first = nodes.leader!.id
    const [slow, fast] = VOTERS.filter((id) => id !== first)
    nodes.disk(slow!).latency = (operation) => (operation.startsWith('sync') ? flushMs : 1)
    nodes.powerCut(victim === 'leader' ? first : fast!)
    const writeFor = async (durationMs: number): Promise<void> => {
      for (let elapsedMs = 0; elapsedMs < durationMs; elapsedMs += 500) {
        nodes.leader?.quorum.term!.append([numbered(elapsedMs)], nodes.clock.now())
        await nodes.clock.runFor(500)
      }
    }
    await writeFor(20 * flushMs)
    const term = nodes.leader?.quorum.term
    expect(term, `seed ${seed}`).toBeDefined()
    const { committedOffset } = term!
    await writeFor(70_000)
    expect(term!.ended, `seed ${seed}`).toBeNull()
    expect(term!.committedOffset).toBeGreaterThan(committedOffset + 100)
  }
})

test('the normal timeouts return once the slow voter has recovered', async () => {
  const nodes = await threeNodes(1)
  await nodes.elect()
  const first = nodes.leader!.id
  const slow = nodes.disk(VOTERS.find((id) => id !== first)!)
  slow.latency = (operation) => (operation.startsWith('sync') ? 1500 : 1)
  nodes.powerCut(first)
  await nodes.elect()
  slow.latency = () => 1
  await nodes.clock.runFor(40_000)
  const second = nodes.leader!.id
  nodes.powerCut(nodes.running.find((id) => id !== second)!)
  await nodes.clock.runFor(3100)
  expect(nodes.leader).toBeNull()
  await nodes.start(first)
  expect(await nodes.elect()).toBeLessThan(5000)
})

test('a successor is elected immediately when the leader shuts down', async () => {
  const nodes = await threeNodes(2)
  await nodes.elect()
  const first = nodes.leader!
  await nodes.clock.runFor(100)
  await nodes.stop(first.id)
  expect(await nodes.elect()).toBeLessThan(200)
  expect(nodes.leader!.id).not.toBe(first.id)
})

test.for([3, 4, 5])('committed records survive power cuts, seed %i', async (seed) => {
  const nodes = await threeNodes(seed)
  const random = new SimRandom(seed)
  const acknowledged: number[] = []
  for (let value = 0; value < 40; value++) {
    await nodes.elect()
    const term = nodes.leader!.quorum.term!
    const end = term.append([numbered(value)], nodes.clock.now())
    await nodes.clock.runFor(random.below(30))
    if (term.ended === null && term.committedOffset >= end) acknowledged.push(value)
    if (random.below(4) > 0) continue
    const victim = nodes.running[random.below(3)]!
    nodes.powerCut(victim)
    await nodes.clock.runFor(random.below(1500))
    await nodes.start(victim)
  }
  await nodes.elect()
  await nodes.clock.runFor(5000)
  const first = await nodes.clock.drive(committed(nodes.log(1)))
  expect(first).toEqual(expect.arrayContaining(acknowledged))
  expect(acknowledged.length).toBeGreaterThan(10)
  for (const id of VOTERS) expect(await nodes.clock.drive(committed(nodes.log(id)))).toEqual(first)
})

test('a node that was down for too long gets a snapshot', async () => {
  const nodes = await threeNodes(6, { segmentBytes: 200, retentionBytes: 300 })
  await nodes.elect()
  const { id, quorum } = nodes.leader!
  const away = VOTERS.find((other) => other !== id)!
  nodes.powerCut(away)
  const log = nodes.log(id)
  for (let value = 0; value < 20; value++) {
    quorum.term!.append([numbered(value)], nodes.clock.now())
    await nodes.clock.runFor(20)
    if (value % 5 < 4) continue
    const lastContainedOffset = log.highWatermark - 1
    const state = { lastContainedOffset, lastContainedEpoch: log.lastEpoch, lastContainedLogTimeMs: 0, records: [] }
    await nodes.clock.drive(log.snapshots.write(state))
  }
  expect(log.startOffset).toBeGreaterThan(10)
  await nodes.start(away)
  await nodes.clock.runFor(5000)
  const caughtUp = nodes.log(away)
  expect(caughtUp.startOffset).toBe(log.snapshots.latest!.offset)
  expect(caughtUp.highWatermark).toBe(log.highWatermark)
  expect(caughtUp.voters.voters!.voters.map(({ voterId }) => voterId)).toEqual(VOTERS)
})

test('a single node becomes the leader immediately, and each restart begins a new epoch', async () => {
  const nodes = new KRaftNodes(7, [1])
  await nodes.format(1)
  for (const epoch of [1, 2]) {
    await nodes.start(1)
    expect(await nodes.elect()).toBeLessThan(50)
    expect(nodes.leader!.quorum.leader).toEqual({ leaderId: 1, epoch })
    await nodes.stop(1)
  }
})

test('a broker with a full disk catches up once space is freed', async () => {
  const [controller, broker] = [1, 2]
  const nodes = new KRaftNodes(8, [controller])
  for (const id of [controller, broker]) {
    await nodes.format(id)
    await nodes.start(id)
  }
  await nodes.elect()
  const { term } = nodes.leader!.quorum
  const disk = nodes.disk(broker)
  const values = Array.from({ length: 60 }, (_, value) => value)
  for (const value of values) {
    if (value === 10) disk.capacityBytes = disk.usedBytes + 100
    if (value === 40) disk.capacityBytes = Infinity
    term!.append([numbered(value)], nodes.clock.now())
    await nodes.clock.runFor(130)
  }
  await nodes.clock.runFor(5000)
  expect(await nodes.clock.drive(committed(nodes.log(broker)))).toEqual(values)
})
