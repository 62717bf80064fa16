/**
 * Measures the CPU time of a SQL server and its broker while twenty persistent queries have no input. Writes a section
 * of bench/results.md.
 *
 *     node bench/sql-idle.ts [--seconds 60] [--out FILE]
 */
import assert from 'node:assert/strict'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { SqlClient } from '@ottla/sql/client'
import { startChild, stopChild, until } from '../interop/harness/process.ts'
import { digits, table, writeSection } from './report.ts'
import { ottlaCommand, startServer } from './servers.ts'
import { cpuSecondsOf } from './usage.ts'

const { values: options } = parseArgs({
  options: {
    seconds: { type: 'string', default: '60' },
    out: { type: 'string', default: join(import.meta.dirname, 'results.md') },
  },
})
const seconds = Number(options.seconds)
const COPIES = 4
const SOURCES = `
  create stream orders (id int key, customer int, total int) with (kafka_topic = 'orders', partitions = 4, value_format = 'json');
  create stream payments (id int key, amount int) with (kafka_topic = 'payments', partitions = 4, value_format = 'json');
  create table customers (id int primary key, name string) with (kafka_topic = 'customers', partitions = 4, value_format = 'json');`
const RECORDS = `
  insert into customers values (1, 'Ada');
  insert into orders values (1, 1, 20);
  insert into payments values (1, 20);`
const queries = (n: number): string => `
  create stream large${n} as select * from orders where total > 10;
  create table counts${n} as select customer, count(*) as n from large${n} window tumbling (size 1 minute) group by customer;
  create table finals${n} as select customer, count(*) as n from orders window tumbling (size 1 minute) group by customer emit final;
  create stream named${n} as select o.customer, c.name from orders o join customers c on o.customer = c.id;
  create stream paid${n} as select o.id, p.amount from orders o join payments p within 1 minute on o.id = p.id;`

const work = mkdtempSync(join(tmpdir(), 'ottla-bench-'))
const broker = await startServer('ottla', work, true)
const server = startChild(process.execPath, [
  ...ottlaCommand(),
  'sql',
  'server',
  '-b',
  broker.bootstrap,
  '--port',
  '0',
  '--state-dir',
  join(work, 'sql'),
])

/** The percentages of a core that the server, the broker and both use, once they have settled. */
async function measure(): Promise<string[]> {
  const cpuSeconds = (): number[] => [
    cpuSecondsOf(readFileSync(`/proc/${server.process.pid}/stat`, 'utf8')),
    broker.cpuSeconds(),
  ]
  await sleep(seconds * 1000)
  const before = cpuSeconds()
  await sleep(seconds * 1000)
  const used = cpuSeconds().map((after, index) => (100 * (after - before[index]!)) / seconds)
  return [...used, used[0]! + used[1]!].map(digits)
}

try {
  const sql = new SqlClient({
    url: await until('the server', 60_000, () => /http:\S+(?=\n)/.exec(server.output())?.[0]),
  })
  await sql.execute(SOURCES)
  const rows = [['No queries', ...(await measure())]]
  for (let n = 0; n < COPIES; n++) await sql.execute(queries(n))
  await sql.execute(RECORDS)
  await sql.caughtUp()
  rows.push(['Twenty idle queries', ...(await measure())])
  const [shown] = await sql.execute('show queries')
  assert(shown?.['@type'] === 'queries' && shown.queries.every(({ state }) => state === 'RUNNING'), server.output())
  writeSection(options.out, '## Idle SQL queries', [
    `Written by \`node bench/sql-idle.ts\`; do not edit. One run of ${seconds} s, which starts ${seconds} s after the last record, with four partitions per topic and state on disk.`,
    "There are four each of a filter, a window over that filter's results, a window with `emit final`, a table join and a stream join. The goal is under 2% of a core.",
    '',
    table(['CPU, % of a core', 'SQL server', 'Broker', 'Both'], rows),
  ])
} finally {
  await stopChild(server)
  await broker.stop()
  rmSync(work, { recursive: true, force: true })
}
