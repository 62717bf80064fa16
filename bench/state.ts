/**
 * Compares the disk store of Streams with RocksDB. Writes a section of bench/results.md.
 *
 *     node bench/state.ts [--keys 100000,10000000] [--engines lmdb,rocksdb] [--out FILE]
 */
import assert from 'node:assert/strict'
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { digits, grouped, table, writeSection } from './report.ts'
import { installRocksDb, ROCKSDB_BINDING } from './state/rocksdb.ts'
import type { Message } from './state/workload.ts'
import { checkFreeSpace } from './workloads/disk.ts'

const { values: options } = parseArgs({
  options: {
    keys: { type: 'string', default: '100000,10000000' },
    engines: { type: 'string', default: 'lmdb,rocksdb' },
    out: { type: 'string', default: join(import.meta.dirname, 'results.md') },
  },
})
const ENGINES: Readonly<Record<string, string>> = { lmdb: 'LMDB', rocksdb: 'RocksDB' }
const engines = options.engines.split(',')
for (const engine of engines) assert(engine in ENGINES, '--engines takes lmdb and rocksdb')

checkFreeSpace(tmpdir())
const work = mkdtempSync(join(tmpdir(), 'ottla-bench-'))

async function measure(engine: string, keys: string): Promise<Map<string, number>> {
  const figures = new Map<string, number>()
  let changelogEnd = 0
  for (const phase of ['run', 'recover']) {
    const args = [phase, engine, work, keys, String(changelogEnd)]
    const child = fork(join(import.meta.dirname, 'state', 'workload.ts'), args)
    child.on('message', (message: Message) => {
      if ('figure' in message) {
        figures.set(message.figure, message.value)
        console.log(`${engine}, ${keys} keys. ${message.figure}: ${digits(message.value)}`)
      } else {
        changelogEnd = message.changelogEnd
        setTimeout(() => child.kill('SIGKILL'), message.killAfterMs)
      }
    })
    await once(child, 'close')
    assert(phase === 'run' ? child.killed : child.exitCode === 0, `the phase "${phase}" ended unexpectedly`)
  }
  rmSync(join(work, 'state'), { recursive: true })
  return figures
}

try {
  if (engines.includes('rocksdb')) installRocksDb(work)
  const columns = new Map<string, Map<string, number>>()
  for (const keys of options.keys.split(',')) {
    for (const engine of engines) {
      columns.set(`${ENGINES[engine]}, ${grouped(Number(keys))} keys`, await measure(engine, keys))
    }
  }
  const results = [...columns.values()]
  writeSection(options.out, '## State on disk', [
    `Written by \`node bench/state.ts\`; do not edit. One run of Ottla's store (LMDB), and of \`${ROCKSDB_BINDING}\` under the same write buffer, without a broker.`,
    'Each update reads and rewrites a uniformly random row of 100 bytes with an incompressible value. The files fit into the page cache.',
    'Updates run at full speed, with checkpoints spaced as they would be at 5,000 updates a second. Only the last series, of 4.5 million updates after a warm-up of 2.4 million, shows the steady state with merges and compaction.',
    'Write amplification is the bytes passed to write calls, per byte updated. The goal is at most 10. The figure for the device includes other processes.',
    'Finally, the process is killed during a checkpoint. Its successor replays the missing updates and verifies the rows of the last 500,000.',
    '',
    table(
      ['', ...columns.keys()],
      Array.from(results[0]!.keys(), (figure) => [figure, ...results.map((column) => digits(column.get(figure)!))]),
    ),
  ])
} finally {
  rmSync(work, { recursive: true, force: true })
}
