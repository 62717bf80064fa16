// Tables of MySQL and MariaDB change while the connectors are stopped. Each record must be what a SELECT has returned.
import { isDeepStrictEqual } from 'node:util'
import { Kafka } from '@ottla/client'
import { until } from '../../harness/process.ts'
import type { MariaDb } from '../servers/mariadb.ts'
import { LIMIT_MS, PLAIN_JSON, valuesOf } from '../stage.ts'
import { type ConnectWorker, createConnector, startWorker } from '../workers.ts'

/** Each step changes the table `hen`, and then inserts these values. The column `id` has the number of the step. */
const STEPS: readonly (readonly [change: string, values: string])[] = [
  ['', `state = 'paid', name = 'Bea'`],
  [`ALTER TABLE hen MODIFY state enum('draft', 'open', 'paid', 'früh')`, `state = 'früh'`],
  ['ALTER TABLE hen ADD color varchar(9) AFTER id, ADD eggs tinyint unsigned FIRST', `color = 'grün', eggs = 200`],
  ['ALTER TABLE hen CHANGE name color varchar(9), CHANGE color name varchar(9)', `name = 'a', color = 'b'`],
  ['TRUNCATE hen; ALTER TABLE hen MODIFY eggs tinyint AFTER name, DROP state', 'eggs = -56'],
  ['ALTER TABLE hen CONVERT TO CHARACTER SET utf16', `name = 'größer'`],
  [
    `ALTER TABLE hen CHARSET koi8r, ADD (note text, tags set('a', 'b'), KEY (note(5)))`,
    `note = 'привет', tags = 'a,b'`,
  ],
  ['ALTER TABLE hen RENAME COLUMN note TO remark, ADD twice int AS (id * 2)', `remark = 'да'`],
  ['CREATE TABLE copy LIKE hen; ALTER TABLE copy DROP name; RENAME TABLE hen TO old, copy TO hen', `color = 'ß'`],
  ['CREATE TABLE IF NOT EXISTS hen (other int); DROP TABLE old', `color = 'x'`],
  [`DROP TABLE hen; CREATE TABLE hen AS SELECT 1 AS id, 'abc' AS word FROM dual WHERE false`, `word = 'äöü'`],
  [
    'ALTER DATABASE DEFAULT CHARSET greek; DROP TABLE hen; CREATE TABLE hen (word char(3), id integer KEY)',
    `word = 'αβγ'`,
  ],
  [`SET sql_mode = ANSI_QUOTES; ALTER TABLE "hen" ADD "a ""b" int DEFAULT 3 COMMENT 'FIRST, )'`, `word = 'a'`],
  [
    'ALTER TABLE hen ADD born year, ADD place point, ADD size int unsigned, ADD last text CHARSET koi8r',
    `size = 4e9, last = 'я'`,
  ],
]

const CREATE = `CREATE TABLE hen (id int PRIMARY KEY, state enum('open', 'paid'), name varchar(9))`

export async function followChangedTables(
  servers: Readonly<Record<string, MariaDb>>,
  bootstrap: string,
  dir: string,
): Promise<void> {
  const worker = await startWorker('ottla', 'changed', bootstrap, dir)
  await using kafka = new Kafka({ brokers: [bootstrap], logger: 'error' })
  try {
    for (const [kind, server] of Object.entries(servers)) {
      for (const metadata of ['MINIMAL', 'FULL']) {
        await follow(`${kind}_${metadata.toLowerCase()}`, server, metadata, worker, kafka)
      }
    }
  } finally {
    await worker.kill()
  }
}

/** The connector `lost` loses its history, as after a move from Debezium. Only the log's metadata can replace it. */
async function follow(
  name: string,
  server: MariaDb,
  metadata: string,
  worker: ConnectWorker,
  kafka: Kafka,
): Promise<void> {
  const sql = (text: string): Promise<string> => server.sql(`SET NAMES utf8mb4; USE ${name}; ${text}`)
  await server.sql(`SET GLOBAL binlog_row_metadata = ${metadata}; CREATE DATABASE ${name} CHARSET latin1`)
  await sql(
    `${CREATE}; CREATE TABLE calm (id int PRIMARY KEY); CREATE TABLE signals (id varchar(64) KEY, type text, data text)`,
  )
  await sql('CREATE TABLE pairs (a binary(2), b varchar(3), c int, PRIMARY KEY (c, a, b))')
  await sql(`INSERT INTO pairs VALUES ('a', 'ä', -1), ('a', 'z', -1), ('ab', 'a', -1), ('a', 'a', 1)`)
  const [kept, lost] = [`${name}_kept`, `${name}_lost`]
  for (const [at, connector] of [kept, lost].entries()) {
    await createConnector(worker, connector, {
      ...server.changes,
      ...PLAIN_JSON,
      'database.include.list': name,
      'database.server.id': String((metadata === 'FULL' ? 200 : 300) + at),
      'topic.prefix': connector,
      'snapshot.mode': 'no_data',
      'incremental.snapshot.chunk.size': '1',
      ...(connector === kept ? { 'signal.data.collection': `${name}.signals` } : {}),
    })
    await stop(worker, connector, connector === lost)
  }
  await sql('INSERT INTO calm VALUES (1)')
  const wanted = await change(sql)
  await sql(`DROP TABLE hen; INSERT INTO signals VALUES ('1', 'execute-snapshot', '{"data-collections": [".*pairs"]}')`)
  for (const connector of [kept, lost]) await worker.ask('PUT', `/connectors/${connector}/resume`)
  const rows = async (topic: string, count: number): Promise<unknown[]> =>
    (await valuesOf(kafka, topic, ({ size }) => size >= count)).map(
      (value) => (JSON.parse(value) as { after: unknown }).after,
    )
  const expectRows = async (connector: string, table: string, all: readonly unknown[]): Promise<void> => {
    const got = await rows(`${connector}.${name}.${table}`, all.length)
    if (!isDeepStrictEqual(got, all)) {
      throw new Error(`${connector}: ${JSON.stringify(got)} instead of ${JSON.stringify(all)}\n${worker.output()}`)
    }
  }
  await expectRows(kept, 'hen', wanted)
  const pairs = [
    ['YQA=', 'z', -1],
    ['YQA=', 'ä', -1],
    ['YWI=', 'a', -1],
    ['YQA=', 'a', 1],
  ]
  await expectRows(
    kept,
    'pairs',
    pairs.map(([a, b, c]) => ({ a, b, c })),
  )
  await expectRows(lost, 'calm', [{ id: 1 }])
  if (metadata === 'FULL') await expectRows(lost, 'hen', wanted)
  else await shows(worker, `${lost}/status`, `the columns that ${name}.hen had at`)
  for (const connector of [kept, lost]) await worker.ask('DELETE', `/connectors/${connector}`)
}

async function change(sql: (text: string) => Promise<string>): Promise<unknown[]> {
  const wanted: unknown[] = []
  for (const [id, [statements, values]] of STEPS.entries()) {
    const insert = `INSERT INTO hen SET id = ${id}, ${values}; SHOW COLUMNS FROM hen; SELECT * FROM hen WHERE id = ${id}`
    const lines = (await sql(statements === '' ? insert : `${statements}; ${insert}`)).split('\n')
    const cells = lines.pop()!.split('\t')
    const valueOf = (text: string): unknown => (text === 'NULL' ? null : /^-?\d+$/.test(text) ? Number(text) : text)
    wanted.push(Object.fromEntries(lines.map((line, at) => [line.split('\t')[0], valueOf(cells[at]!)])))
  }
  return wanted
}

async function stop(worker: ConnectWorker, connector: string, losesHistory: boolean): Promise<void> {
  const { offsets } = (await shows(worker, `${connector}/offsets`, 'ottla_schema_history')) as {
    offsets: { offset: Record<string, unknown> }[]
  }
  await worker.ask('PUT', `/connectors/${connector}/stop`)
  await shows(worker, `${connector}/status`, '"tasks":[]')
  if (!losesHistory) return
  delete offsets[0]!.offset['ottla_schema_history']
  const [status, body] = await worker.ask('PATCH', `/connectors/${connector}/offsets`, { offsets })
  if (status !== 200) throw new Error(JSON.stringify(body))
}

function shows(worker: ConnectWorker, path: string, text: string): Promise<unknown> {
  const look = async (): Promise<unknown> => {
    const [, body] = await worker.ask('GET', `/connectors/${path}`)
    return JSON.stringify(body).includes(text) ? body : undefined
  }
  return until(`${path} has ${text}`, LIMIT_MS, look, worker.output)
}
