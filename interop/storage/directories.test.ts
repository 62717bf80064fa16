// One server writes a data directory, and the other one reads it and writes more.
import { afterAll, afterEach, test } from 'vitest'
import { type Cell, writeResults } from '../protocol/results.ts'
import { compaction } from './directories/compaction.ts'
import { estate } from './directories/estate.ts'
import { formatted } from './directories/formatted.ts'
import { exchange, exchanges } from './directories/handover.ts'
import { oldSegments } from './directories/old-segments.ts'
import { recovered } from './directories/recovered.ts'

const cells: Cell[] = []
afterEach(({ task }) => {
  // An exchange between two versions of Apache Kafka only shows that the test itself is right.
  if (/^kafka\S+ > kafka/.test(task.name)) return
  cells.push({ scenario: 'directories', client: task.name, verdict: task.result?.state === 'fail' ? 'fail' : 'pass' })
})
afterAll(() => writeResults('directories', cells))

for (const one of exchanges) test(`${one.writer} > ${one.reader}`, () => exchange(one))
test('estate of kafka-4.4.0', () => estate())
test('format of kafka-4.4.0', () => formatted())
test('recovered ottla > kafka-4.4.0', () => recovered())
test('magic 0 and 1', () => oldSegments())
test('compaction ottla > kafka-4.4.0', () => compaction('ottla', 'kafka-4.4.0'))
test('compaction kafka-4.4.0 > ottla', () => compaction('kafka-4.4.0', 'ottla'))
