// Two servers compact the same log, one after the other. The last value of each key must always be the one that a
// simple model expects.
import assert from 'node:assert/strict'
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Estate } from '../../harness/drivers/estate.ts'
import { runCommand, until } from '../../harness/process.ts'
import { dump } from './handover.ts'
import { madePlace, type Place, removed, type ServerName, turn } from './place.ts'

const TOPIC = 'compacted'
const KEYS = 70
/** The smallest segments that Apache Kafka allows. */
const SEGMENT_BYTES = 1024 * 1024
const CONFIGS = {
  'cleanup.policy': 'compact',
  'segment.bytes': String(SEGMENT_BYTES),
  'min.cleanable.dirty.ratio': '0.01',
  'delete.retention.ms': '0',
}
const SIZE = 400
/** After a compaction, the log has at most the records of the active segment and one value of each key. */
const MOST_RECORDS = SEGMENT_BYTES / SIZE + KEYS

/** The last value of each key. */
type Model = Map<string, string>

/** Writes records as `Estate.java` does, and remembers them. */
async function write(estate: Estate, model: Model, prefix: string, count: number, compression: string): Promise<void> {
  await estate.do('produce', { topic: TOPIC, partition: 0, count, keys: KEYS, prefix, size: SIZE, compression })
  remember(model, prefix, count)
}

function remember(model: Model, prefix: string, count: number): void {
  for (let n = 0; n < count; n++) {
    if (n % 7 === 3) model.delete(`k${n % KEYS}`)
    else model.set(`k${n % KEYS}`, `${prefix} ${n} ${'x'.repeat(SIZE)}`)
  }
}

/** Writes an aborted and a committed transaction. The compaction must remove the aborted records. */
async function transactions(estate: Estate, model: Model): Promise<void> {
  const of = { topic: TOPIC, partition: 0, count: 200, keys: KEYS, size: SIZE, group: 'g', offsets: {} }
  await estate.do('transaction', { ...of, id: 'aborted', prefix: 'aborted', end: 'abort' })
  await estate.do('transaction', { ...of, id: 'committed', prefix: 'committed', end: 'commit' })
  remember(model, 'committed', 200)
}

async function read({ bootstrap }: Place): Promise<{ readonly values: Model; readonly records: number }> {
  const args = ['-b', bootstrap, '-C', '-t', TOPIC, '-p', '0', '-o', 'beginning', '-e', '-f', '%k\t%S\t%s\n']
  const { code, stdout, stderr } = await runCommand('kcat', args)
  assert.equal(code, 0, stderr)
  const lines = stdout.split('\n').slice(0, -1)
  const values: Model = new Map()
  for (const line of lines) {
    const [key = '', size, value = ''] = line.split('\t')
    if (size === '-1') values.delete(key)
    else values.set(key, value)
  }
  return { values, records: lines.length }
}

function cleanedOffset({ logs }: Place): number {
  const path = join(logs, 'cleaner-offset-checkpoint')
  const text = existsSync(path) ? readFileSync(path, 'utf8') : ''
  return Number(new RegExp(`^${TOPIC} 0 (\\d+)$`, 'm').exec(text)?.[1] ?? 0)
}

/** Waits until the server has compacted everything except the active segment, and compares the values. */
async function check(place: Place, model: Model, before: number): Promise<void> {
  await until('the log is compacted', 60_000, () => cleanedOffset(place) > before || undefined)
  const { values } = await until('old values are gone', 60_000, async () => {
    const found = await read(place)
    return found.records < MOST_RECORDS ? found : undefined
  })
  assert.deepEqual(values, model)
}

/** Throws an error with the differences. */
export async function compaction(first: ServerName, second: ServerName): Promise<void> {
  const place = await madePlace(first, { more: { 'log.cleaner.backoff.ms': '200' } })
  const model: Model = new Map()
  await turn(first, place, 'stop', async (estate) => {
    await estate.do('topic', { topic: TOPIC, partitions: 1, configs: CONFIGS })
    await write(estate, model, 'one', 6_000, 'none')
    if (first !== 'ottla') await transactions(estate, model)
    await write(estate, model, 'two', 150, 'lz4')
    await write(estate, model, 'three', 4_000, 'none')
    await check(place, model, 0)
  })
  await dump(place.logs, [TOPIC])
  for (const server of [second, first]) {
    const before = cleanedOffset(place)
    await turn(server, place, server === second ? 'kill' : 'stop', async (estate) => {
      assert.deepEqual((await read(place)).values, model, `${server} after the other server`)
      await write(estate, model, `${server} one`, 60, 'zstd')
      await write(estate, model, `${server} two`, 6_000, 'none')
      await check(place, model, before)
    })
    await dump(place.logs, [TOPIC])
  }
  removed(place)
}
