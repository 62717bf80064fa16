// A signal copies tables while they change. The SQL is the same for PostgreSQL, MySQL and MariaDB.
import { Kafka } from '@ottla/client'
import { expect } from 'vitest'
import { until } from '../../harness/process.ts'
import type { Postgres } from '../servers/postgres.ts'
import { createConnector, SHORT_SESSIONS, startWorker } from '../workers.ts'

const LIMIT_MS = 90_000
const ROWS = 3000
const JSON_CONVERTER = 'org.apache.kafka.connect.json.JsonConverter'

/** The order of these strings depends on the collation, and a double cannot tell the numbers apart. */
const SHELVES = ['a', 'B', 'ü', "it''s"]
const FIRST = 9_007_199_254_740_000n + 1000n

interface Row {
  readonly shelf: string
  readonly place: string
  readonly amount: number
}

/** What a consumer knows. `reads` counts the records of snapshots by topic. */
class Copy {
  readonly rows = new Map<string, number>()
  readonly reads = new Map<string, number>()

  take(topic: string, value: Buffer | null): void {
    if (value === null) return
    const text = String(value).replaceAll(/"place":(\d+)/g, '"place":"$1"')
    const { op, before, after, source } = JSON.parse(text) as {
      op: string
      before: Row
      after: Row | null
      source: object
    }
    if (op === 'r') expect(source).toMatchObject({ snapshot: 'incremental', table: topic.split('.').at(-1) })
    if (op === 'r' || op === undefined) this.reads.set(topic, (this.reads.get(topic) ?? 0) + 1)
    if (!topic.endsWith('.bins')) return
    const { shelf, place } = after ?? before
    if (after === null) this.rows.delete(`${shelf} ${place}`)
    else this.rows.set(`${shelf} ${place}`, after.amount)
  }
}

/** `owner` is the schema or database of the tables. */
export async function incrementalSnapshots(
  { sql, changes }: Pick<Postgres, 'sql' | 'changes'>,
  owner: string,
  bootstrap: string,
  dir: string,
  settings: Readonly<Record<string, string>>,
): Promise<void> {
  await sql(tables())
  const start = () => startWorker('ottla', 'incremental', bootstrap, dir, SHORT_SESSIONS)
  const [bins, days, heartbeats] = [`store.${owner}.bins`, `store.${owner}.days`, '__debezium-heartbeat.store']
  await using kafka = new Kafka({ brokers: [bootstrap], logger: 'error' })
  for (const name of [bins, days, heartbeats]) await kafka.admin().topics.create({ name, partitions: 1 })
  const copy = new Copy()
  const consumer = kafka.consumer({ topics: [bins, days, heartbeats], autoOffsetReset: 'earliest' })
  const reading = (async () => {
    for await (const { topic, value } of consumer) copy.take(topic, value)
  })()
  let worker = await start()
  const wait = (what: string, isDone: () => boolean | Promise<boolean>): Promise<unknown> =>
    Promise.race([
      reading,
      until(
        what,
        LIMIT_MS,
        async () => ((await isDone()) ? true : undefined),
        () => worker.output(),
      ),
    ])
  const signal = (id: string, data: object): Promise<string> =>
    sql(`INSERT INTO signals VALUES ('${id}', 'execute-snapshot', '${JSON.stringify(data)}')`)
  let round = 0
  const change = (): Promise<string> =>
    sql(
      `UPDATE bins SET amount = amount + 1 WHERE place % 97 = ${round++ % 30}; DELETE FROM bins WHERE place % 499 = ${round % 50}`,
    )
  try {
    await createConnector(worker, 'store', { ...changes, ...settingsFor(owner), ...settings })
    await wait('a heartbeat arrives', () => copy.reads.has(heartbeats))
    await signal('wrong', { 'data-collections': [`${owner}.days`], 'surrogate-key': 'none' })
    await signal('all', { 'data-collections': ['.*bins'] })
    const conditions = [{ 'data-collection': `${owner}.days`, filter: 'amount > 0' }]
    await signal('some', { 'data-collections': [`${owner}.days`], 'additional-conditions': conditions })
    await wait('a part is copied and its offset is stored', async () => {
      await change()
      return (
        JSON.stringify(await worker.ask('GET', '/connectors/store/offsets')).includes('\\"after\\":[') ||
        copy.reads.has(days)
      )
    })
    await wait('the wrong signal is logged', () => worker.output().includes('the table has no column none'))
    await worker.kill()
    worker = await start()
    await wait('both tables are copied', async () => (await change()) === '' && copy.reads.get(days)! >= 2)
    const wanted = (await sql(`SELECT concat(shelf, ' ', place, ' ', amount) FROM bins`)).split('\n').sort().join()
    await wait(
      'the copy is equal',
      () =>
        [...copy.rows]
          .map((pair) => pair.join(' '))
          .sort()
          .join() === wanted,
    )
    expect(copy.reads.get(days)! % 2).toBe(0)
  } finally {
    await consumer.close()
    await worker.stop()
  }
}

function settingsFor(owner: string): Record<string, string> {
  return {
    'topic.prefix': 'store',
    'table.include.list': `${owner}.bins,${owner}.days`,
    'snapshot.mode': 'no_data',
    'signal.data.collection': `${owner}.signals`,
    'incremental.snapshot.chunk.size': '20',
    'heartbeat.interval.ms': '500',
    'key.converter': JSON_CONVERTER,
    'value.converter': JSON_CONVERTER,
    'value.converter.schemas.enable': 'false',
    'topic.creation.default.partitions': '1',
    'topic.creation.default.replication.factor': '1',
  }
}

function tables(): string {
  const rows = Array.from({ length: ROWS }, (_, at) => `('${SHELVES[at % 4]}', ${FIRST + BigInt(at)}, 0)`)
  return `CREATE TABLE signals (id varchar(42) PRIMARY KEY, type varchar(32) NOT NULL, data varchar(2048));
    CREATE TABLE bins (shelf varchar(10), place bigint, amount int, PRIMARY KEY (shelf, place));
    CREATE TABLE days (day date PRIMARY KEY, amount int);
    INSERT INTO days VALUES ('2026-01-01', 1), ('2026-01-02', 0), ('2026-01-03', 1); INSERT INTO bins VALUES ${rows.join()}`
}
