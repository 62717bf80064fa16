// Kills a node under load with `kill -9`, many times on the same directory. All acknowledged records and commits must
// be there, unchanged and only once. Sometimes the node is stopped by SIGTERM instead, or killed during its start. At
// the end Apache Kafka's dump tool reads the directory. The page cache survives the death of a process, so the
// durability `os` must pass too.

import { existsSync, mkdtempSync, readdirSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { freePort } from '../../tools/free-port.mjs'
import { seed, sized } from '../harness/options.ts'
import { type Child, killChild, sleep, until } from '../harness/process.ts'
import { startKafka } from '../harness/targets/kafka.ts'
import { runOttla } from '../harness/targets/ottla.ts'
import { dump } from './directories/handover.ts'
import { madePlace } from './directories/place.ts'
import { LiveNode } from './faults/live-node.ts'
import { commit, producersOf, TOPIC, Truth } from './faults/load.ts'
import { type Cycle, scheduleOf } from './faults/schedule.ts'

/** A limit for a program that hangs. Normal stops are many times faster. */
const STOP_LIMIT_MS = 30_000

const schedule = scheduleOf(seed, sized(15, 100))
const dir = mkdtempSync(join(tmpdir(), 'interop-kill-'))
const node = new LiveNode(dir, await freePort())
const marker = join(node.logs, '.kafka_cleanshutdown')
const truth = new Truth()
const producers = producersOf(truth, seed)

/** Sends SIGTERM. The node must exit with 0 in time and write the marker of a clean shutdown. */
async function terminate(child: Child): Promise<number> {
  const begin = performance.now()
  child.process.kill('SIGTERM')
  const code = await Promise.race([child.exited, sleep(STOP_LIMIT_MS).then(() => 'still running')])
  if (code !== 0) truth.wrong.push(`SIGTERM: ${code}, ${child.output().slice(-500)}`)
  if (!existsSync(marker)) truth.wrong.push('SIGTERM: no .kafka_cleanshutdown')
  if (existsSync(join(node.logs, 'ottla.wal'))) truth.wrong.push('SIGTERM: the write-ahead log remains')
  await killChild(child)
  return Math.round(performance.now() - begin)
}

/** Runs the load until the process has ended. Resolves to a text about its end. */
async function loadUntilDeath(child: Child, cycle: Cycle): Promise<string> {
  const peers = await Promise.all([...producers, null].map(() => node.connect()))
  let isOver = false
  const runs = producers.map((producer, at) => producer.run(peers[at]!, () => isOver))
  runs.push(commit(peers.at(-1)!, truth, () => isOver))
  await sleep(cycle.ending === 'early' ? 300 : cycle.afterMs)
  let note = 'killed'
  if (cycle.ending === 'term') note = `stopped in ${await terminate(child)} ms`
  else await killChild(child)
  isOver = true
  for (const peer of peers) peer.close()
  await Promise.all(runs)
  return note
}

async function live(cycle: Cycle): Promise<void> {
  let child = node.spawn(cycle.durability)
  try {
    if (cycle.ending === 'early') {
      await sleep(cycle.afterMs)
      await killChild(child)
      child = node.spawn(cycle.durability)
    }
    const readyMs = await node.ready(child)
    if (cycle.number === 1) await node.createTopics()
    else await node.check(truth)
    const note = await loadUntilDeath(child, cycle)
    const what = `cycle ${cycle.number} ${cycle.ending} after ${cycle.afterMs} ms, ${cycle.durability}`
    const wrong = truth.wrong.splice(0)
    expect(wrong, `${what}: ready in ${readyMs} ms, ${truth.acknowledgedRecords} acknowledged, ${note}`).toEqual([])
  } finally {
    await killChild(child)
  }
}

/** Starts the node one last time, reads everything and stops it cleanly. Then runs Kafka's own tool. */
async function last(): Promise<void> {
  const child = node.spawn('fsync')
  try {
    await node.ready(child)
    await node.check(truth)
    await terminate(child)
    if (truth.acknowledgedRecords === 0) truth.wrong.push('no record was acknowledged')
    if (truth.committed.every((one) => one.acknowledged < 0)) truth.wrong.push('no commit was acknowledged')
    expect(truth.wrong.splice(0), `all of ${truth.acknowledgedRecords} records are there at the end`).toEqual([])
  } finally {
    await killChild(child)
  }
  await dump(node.logs)
}

test(`no acknowledged record is lost in ${schedule.length} cycles with SEED=${seed}`, async () => {
  for (const cycle of schedule) await live(cycle)
  await last()
})

function segmentBytes(logs: string): number {
  return readdirSync(logs, { recursive: true, encoding: 'utf8' })
    .filter((path) => path.startsWith(TOPIC) && path.endsWith('.log'))
    .reduce((sum, path) => sum + statSync(join(logs, path)).size, 0)
}

test('Apache Kafka refuses a crashed directory, and serves all records after `ottla storage recover`', async () => {
  const place = await madePlace('ottla')
  const crashed = new LiveNode(place.dir, Number(place.bootstrap.split(':')[1]), place.properties)
  const expected = new Truth()
  const child = crashed.spawn('fsync')
  onTestFinished(() => killChild(child))
  await crashed.ready(child)
  await crashed.createTopics()
  const runs = producersOf(expected, seed).map((one) => crashed.withPeer((peer) => one.run(peer, () => child.ended())))
  runs.push(crashed.withPeer((peer) => commit(peer, expected, () => child.ended())))
  const isLoaded = (): boolean =>
    expected.acknowledgedRecords > 5000 && expected.committed.every(({ acknowledged }) => acknowledged > 0)
  await until('records and commits are acknowledged', 60_000, () => isLoaded() || undefined)
  await killChild(child)
  await Promise.all(runs)

  const startApacheKafka = async (): Promise<void> => {
    const kafka = await startKafka('4.4.0', place.dir, place.properties, place.bootstrap)
    onTestFinished(() => kafka.kill())
  }
  const bytesAfterCrash = segmentBytes(place.logs)
  await expect(startApacheKafka()).rejects.toThrow(/ended:.*ottla\.wal/s)
  await runOttla(['storage', 'recover', '-c', place.properties])
  expect(segmentBytes(place.logs), 'some records were only in the write-ahead log').toBeGreaterThan(bytesAfterCrash)
  await startApacheKafka()
  // Fetches fail until the partitions have a leader. Missing records are collected in `wrong`, and are not retried.
  await expect.poll(() => crashed.check(expected).then(() => true), { timeout: 60_000 }).toBe(true)
  expect(expected.wrong).toEqual([])
})
