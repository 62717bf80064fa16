// Kills a node under load with `kill -9`, many times on the same directory. All acknowledged records and commits must
// be there, unchanged and only once. Sometimes the node is stopped by SIGTERM instead, or killed during its start. At
// the end Apache Kafka's dump tool reads the directory. The page cache survives the death of a process, so the
// durability `os` must pass too.

import { existsSync, mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { freePort } from '../../tools/free-port.mjs'
import { seed, sized } from '../harness/options.ts'
import { type Child, killChild, sleep } from '../harness/process.ts'
import { dump } from './directories/handover.ts'
import { LiveNode } from './faults/live-node.ts'
import { commit, producersOf, Truth } from './faults/load.ts'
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
