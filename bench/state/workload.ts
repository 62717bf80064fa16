/**
 * One process of `bench/state.ts`. It sends each figure to its parent.
 *
 *     workload.ts run|recover lmdb|rocksdb WORK_DIR KEYS [CHANGELOG_END]
 */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { readdirSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { StateDir } from '@ottla/streams-state'
import { mixed } from '../streams/fill.ts'
import { deviceWrites, flushDirtyPages } from '../workloads/disk.ts'
import { RocksDir } from './rocksdb.ts'

export type Message =
  { readonly figure: string; readonly value: number } | { readonly changelogEnd: number; readonly killAfterMs: number }

const KEY_BYTES = 16
const VALUE_BYTES = 84
const UPDATES_PER_SECOND = 5000
/** About as many rows as the write buffer holds. */
const BUFFERED_ROWS = 220_000
const READS = 50_000
const VERIFIED_UPDATES = 500_000

const [phase, engine, work, ...numbers] = process.argv.slice(2) as [string, string, string, ...string[]]
const [keys, changelogEnd] = numbers.map(Number) as [number, number]
const noise = randomBytes(2 ** 24)
const path = join(work, 'state')
const openedAt = performance.now()
const dir = engine === 'lmdb' ? new StateDir(path) : new RocksDir(work, path)
const table = dir.table('rows/0')
/** The next offset of an imaginary changelog, which first inserts each key and then updates random ones. */
let offset = table.checkpoint?.offset ?? 0

const send = (message: Message): void => void process.send!(message)
const report = (figure: string, value: number): void => send({ figure, value })
const rowAt = (position: number): number => (position < keys ? position : mixed(mixed(position)) % keys)
const idOf = (row: number): string => mixed(row).toString(16).padStart(8, '0').repeat(2)
const current = () => ({ table, checkpoint: { topicId: 'bench', offset, savedAt: Date.now() } })
const procField = (file: string, name: string): number =>
  Number(new RegExp(`${name}:\\s+(\\d+)`).exec(readFileSync(`/proc/self/${file}`, 'utf8'))![1])

function cpuMicros(): number {
  const { user, system } = process.cpuUsage()
  return user + system
}

/** A row's timestamp is the offset of its last change. */
function applyChanges(count: number, readsFirst: boolean): void {
  for (const end = offset + count; offset < end; offset++) {
    const id = idOf(rowAt(offset))
    if (readsFirst) assert(table.get(id) !== null)
    const start = mixed(offset) % (noise.length - VALUE_BYTES)
    table.set(id, Buffer.from(noise.subarray(start, start + VALUE_BYTES)), offset)
  }
}

async function settle(): Promise<void> {
  if (dir instanceof RocksDir) await dir.settle()
  flushDirtyPages(work)
}

async function load(): Promise<void> {
  const cpu = cpuMicros()
  if (dir instanceof StateDir) dir.beginLoad(table)
  while (offset < keys) {
    applyChanges(Math.min(BUFFERED_ROWS, keys - offset), false)
    await dir.write([current()])
  }
  if (dir instanceof StateDir) await dir.endLoad(current())
  await settle()
  report('Restore: CPU per key, µs', (cpuMicros() - cpu) / keys)
}

/** Resolves to the duration of each checkpoint, in ms. */
async function runCheckpoints(intervalSeconds: number, checkpoints: number): Promise<number[]> {
  const durations: number[] = []
  for (let round = 0; round < checkpoints; round++) {
    applyChanges(intervalSeconds * UPDATES_PER_SECOND, true)
    const startMs = performance.now()
    await dir.write([current()])
    durations.push(performance.now() - startMs)
  }
  return durations
}

/** Resolves to the mean duration of a checkpoint, in ms. */
async function update(intervalSeconds: number, checkpoints: number): Promise<number> {
  const deviceBytes = (): number => (deviceWrites(work)?.megabytes ?? Number.NaN) * 1e6
  // `write_bytes` would count a whole large folio for each dirty page.
  const before = { device: deviceBytes(), written: procField('io', 'wchar'), cpu: cpuMicros(), ms: performance.now() }
  const durations = await runCheckpoints(intervalSeconds, checkpoints)
  const checkpointMs = durations.reduce((sum, ms) => sum + ms)
  await settle()
  const updates = checkpoints * intervalSeconds * UPDATES_PER_SECOND
  const logicalBytes = updates * (KEY_BYTES + VALUE_BYTES)
  const label = `Checkpoint every ${intervalSeconds} s`
  report(`${label}: write amplification`, (procField('io', 'wchar') - before.written) / logicalBytes)
  report(`${label}: the same at the device`, (deviceBytes() - before.device) / logicalBytes)
  report(`${label}: duration of a checkpoint, ms`, checkpointMs / checkpoints)
  report(`${label}: longest checkpoint, ms`, Math.max(...durations))
  report(`${label}: CPU per update, µs`, (cpuMicros() - before.cpu) / updates)
  report(`${label}: elapsed time per update, µs`, ((performance.now() - before.ms) * 1000) / updates)
  return checkpointMs / checkpoints
}

function read(what: string, lookUp: (id: string) => unknown): void {
  const cpu = cpuMicros()
  for (let n = 0; n < READS; n++) assert(lookUp(idOf(mixed(n) % keys)))
  report(`${what}: CPU, µs`, (cpuMicros() - cpu) / READS)
}

async function run(): Promise<void> {
  await load()
  await update(1, 20)
  await update(10, 4)
  // Both stores put off work at first, which would flatter a series that began with none outstanding.
  await runCheckpoints(30, 16)
  await settle()
  const checkpointMs = await update(30, 30)
  read('Random read', (id) => table.get(id))
  read('Range of 10 rows', (id) => {
    let rows = 0
    for (const _ of table.range(id, 'g')) {
      if (++rows === 10) break
    }
    return rows
  })
  report('Size on disk, MB', readdirSync(path).reduce((sum, name) => sum + statSync(join(path, name)).size, 0) / 1e6)
  report('Memory without the page cache, MB', procField('status', 'RssAnon') / 1000)
  applyChanges(30 * UPDATES_PER_SECOND, true)
  // The parent kills this process halfway through the checkpoint.
  send({ changelogEnd: offset, killAfterMs: checkpointMs / 2 })
  await dir.write([current()])
  await sleep(checkpointMs)
}

async function recover(): Promise<void> {
  if (dir instanceof StateDir) await dir.recover(table)
  report('After `kill -9`: open, ms', performance.now() - openedAt)
  report('After `kill -9`: updates to replay', changelogEnd - offset)
  applyChanges(changelogEnd - offset, false)
  report('After `kill -9`: open and replay, ms', performance.now() - openedAt)
  const lastChanges = new Uint32Array(keys)
  for (let position = 0; position < changelogEnd; position++) lastChanges[rowAt(position)] = position
  for (let position = changelogEnd - VERIFIED_UPDATES; position < changelogEnd; position++) {
    const row = rowAt(position)
    assert.equal(table.get(idOf(row))?.timestamp, lastChanges[row], 'a row does not match the changelog')
  }
}

if (phase === 'run') await run()
else await recover()
