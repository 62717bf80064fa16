/**
 * Measures how much a search of the console delays the broker after its start. Writes a section of docs/performance.md. A pair of rounds takes
 * 1.5 seconds.
 *
 *     node_modules/.bin/node bench/console-long-search.ts [--out FILE] [--pairs N]
 */
import { mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { keepProcessorsAwake } from './awake.ts'
import { startConsoleNode } from './console-node.ts'
import { SEARCH_HEAD, searchRow } from './console-rows.ts'
import { SearchTrial } from './console-search.ts'
import { writeSection } from './report.ts'

const { values } = parseArgs({
  options: { out: { type: 'string', default: 'docs/performance.md' }, pairs: { type: 'string', default: '2000' } },
})
const pairs = Number(values.pairs)
using awake = keepProcessorsAwake()
await using dir = await mkdtempDisposable(join(tmpdir(), 'ottla-bench-'))
await using node = await startConsoleNode(['--data', dir.path])
using trial = new SearchTrial(node)

writeSection(values.out, '## A long search in the console', [
  'Written by `node_modules/.bin/node bench/console-long-search.ts`; do not edit. The [table above](#console) shows the first half second of a search, which has many small reads.',
  `This table shows the time after that, with two reads of 1 MiB in a second. It has ${pairs} pairs of rounds, and the search reads one partition. The speed is that of a search in six partitions, with its start.`,
  awake === null ? 'Idle processors could go to sleep, which adds noise.' : 'Idle processors did not go to sleep.',
  '',
  ...SEARCH_HEAD,
  searchRow('default: flushes each write', await trial.delays(pairs, 'normal', 'later'), true),
])
