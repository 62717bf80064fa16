// Kills a node under load with `kill -9`, many times on the same directory. All acknowledged records and commits must be there,
// unchanged and only once. Sometimes the node is stopped by SIGTERM instead, or killed during its start. At the end Apache
// Kafka's dump tool reads the directory. The page cache survives the death of a process, so the durability `os` must pass too.
import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { freePort } from '../../tools/free-port.mjs'
import { type Child, killChild, sleep } from '../harness/process.ts'
import { dump } from './directories/handover.ts'
import { LiveNode } from './faults/live-node.ts'
import { commit, producersOf, Truth } from './faults/load.ts'
import { type Cycle, scheduleOf } from './faults/schedule.ts'

/** A limit for a program that hangs. Normal stops are many times faster. */
const STOP_LIMIT_MS = 30_000

const { values: options } = parseArgs({
  options: {
    cycles: { type: 'string', default: '15' },
    seed: { type: 'string', default: '1' },
    keep: { type: 'boolean', default: false },
  },
})
const seed = Number(options.seed)
const schedule = scheduleOf(seed, Number(options.cycles))
const dir = mkdtempSync(join(tmpdir(), 'interop-kill-'))
const node = new LiveNode(dir, await freePort())
const marker = join(node.logs, '.kafka_cleanshutdown')
const truth = new Truth()
const producers = producersOf(truth, seed)
let passed = 0
let failed = 0

function result(what: string, wrong: readonly string[]): void {
  if (wrong.length === 0) passed++
  else failed++
  console.log(`${wrong.length === 0 ? 'pass' : 'FAIL'}  ${what}`)
  for (const one of wrong) console.log(`      ${one}`)
}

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
    result(`${what}: ready in ${readyMs} ms, ${truth.acknowledgedRecords} acknowledged, ${note}`, wrong)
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
    result(`all of ${truth.acknowledgedRecords} records are there at the end`, truth.wrong.splice(0))
  } finally {
    await killChild(child)
  }
  const wrong: string[] = []
  await dump(node.logs).catch((error: unknown) => wrong.push(String(error)))
  result('DumpLogSegments of Apache Kafka reads the directory', wrong)
}

console.log(`seed ${seed}, ${schedule.length} cycles, ${dir}`)
try {
  for (const cycle of schedule) await live(cycle)
  await last()
} catch (error) {
  result('the program runs to its end', [...truth.wrong, error instanceof Error ? (error.stack ?? '') : String(error)])
}
if (failed === 0 && !options.keep) rmSync(dir, { recursive: true, force: true })
console.log(`${passed} passed, ${failed} failed`)
process.exit(failed === 0 ? 0 : 1)
