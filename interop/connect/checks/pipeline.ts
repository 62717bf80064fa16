// A table of PostgreSQL changes all the time. Its changes come into a topic with schemas, and through a transformation
// into MariaDB and into files of S3. The workers are killed at random times. In the end, the table, its copy and the
// files must be equal.
import { deepStrictEqual } from 'node:assert'
import { randomInt } from 'node:crypto'
import { setTimeout as pause } from 'node:timers/promises'
import { BUCKET, KEY, SECRET } from '../../harness/minio.ts'
import { stopChild, until } from '../../harness/process.ts'
import { startRegistry } from '../../registry/registry.ts'
import { Seeded } from '../../storage/faults/schedule.ts'
import { CONVERTERS } from '../converters.ts'
import type { MariaDb } from '../servers/mariadb.ts'
import { type Minio, startMinio } from '../servers/minio.ts'
import { PASSWORD, type Postgres, USER } from '../servers/postgres.ts'
import { LIMIT_MS } from '../stage.ts'
import { type ConnectWorker, createConnector, SHORT_SESSIONS, startWorker } from '../workers.ts'
import { SINK_OF_LOG } from './copies.ts'

const KILLS = 5
const LONGEST_LIFE_MS = 600
const ROWS = 10

type Kind = 'kafka' | 'ottla'
type Settings = Readonly<Record<string, string>>

interface Pipeline {
  readonly postgres: Postgres
  readonly mariaDb: MariaDb
  readonly store: Minio
  /** The name of both tables, of the slot and of the workers. */
  readonly table: string
}

/**
 * The source runs in a worker of `kind`, exactly once. The sinks run in a worker of Ottla, because Maven Central does
 * not have Confluent's connectors. It does not have Confluent's converters either, so with Apache Kafka's worker each
 * record contains its schema.
 */
export async function runPipeline(
  kind: Kind,
  postgres: Postgres,
  mariaDb: MariaDb,
  bootstrap: string,
  dir: string,
): Promise<void> {
  const seed = Number(process.env['SEED'] ?? randomInt(2 ** 31))
  const [store, registry] = await Promise.all([startMinio(), startRegistry(bootstrap)])
  const pipeline = { postgres, mariaDb, store, table: `orders_${kind}` }
  const connectors = connectorsOf(pipeline, kind === 'ottla' ? registry.url : null)
  const random = new Seeded(seed)
  const ended = new AbortController()
  let workers: ConnectWorker[] = []
  try {
    await postgres.sql(
      `CREATE TABLE ${pipeline.table} (id bigint PRIMARY KEY, name text, price numeric(10, 2), day date, count int NOT NULL)`,
    )
    let changing = Promise.resolve()
    for (let round = 0; round <= KILLS; round++) {
      const once = { ...SHORT_SESSIONS, 'exactly.once.source.support': 'enabled' }
      const [source, sink] = await Promise.all([
        startWorker(kind, `${pipeline.table}-source`, bootstrap, dir, once, ['debezium-3.7.1']),
        startWorker('ottla', `${pipeline.table}-sink`, bootstrap, dir, SHORT_SESSIONS),
      ])
      workers = [source, sink]
      if (round === 0) {
        await createAll(pipeline, connectors, source, sink)
        changing = keepChanging(pipeline, ended.signal)
      }
      if (round === KILLS) break
      await hasNewOrders(pipeline, workers)
      await Promise.all(workers.map((worker) => pause(random.between(0, LONGEST_LIFE_MS)).then(worker.kill)))
      if (outputOf(workers.slice(kind === 'ottla' ? 0 : 1)).includes(PASSWORD)) {
        throw new Error('a worker has logged the password')
      }
    }
    ended.abort()
    await changing
    await endsAreEqual(pipeline, workers)
  } catch (error) {
    const states = await Promise.allSettled(workers.map((worker) => worker.ask('GET', '/connectors?expand=status')))
    throw new Error(`with SEED=${seed}: ${(error as Error).message}\n${JSON.stringify(states)}`, { cause: error })
  } finally {
    ended.abort()
    await Promise.all([...workers.map((worker) => worker.stop()), stopChild(registry.child), store.stop()])
  }
}

const outputOf = (workers: readonly ConnectWorker[]): string => workers.map((worker) => worker.output()).join('\n')

function connectorsOf(
  { postgres, mariaDb, store, table }: Pipeline,
  registry: string | null,
): Record<'source' | 'table' | 'files', Settings> {
  const converter = (part: string): Settings =>
    registry === null
      ? { [part]: 'org.apache.kafka.connect.json.JsonConverter' }
      : { [part]: CONVERTERS.avro, [`${part}.schema.registry.url`]: registry }
  const converters = { ...converter('key.converter'), ...converter('value.converter') }
  const sink = {
    ...converters,
    topics: `shop.public.${table}`,
    transforms: 'row',
    'transforms.row.type': 'io.debezium.transforms.ExtractNewRecordState',
  }
  return {
    source: {
      ...postgres.changes,
      ...converters,
      'topic.prefix': 'shop',
      'table.include.list': `public.${table}`,
      'slot.name': table,
      'publication.name': table,
      'time.precision.mode': 'connect',
      'topic.creation.default.partitions': '2',
      'topic.creation.default.replication.factor': '1',
    },
    table: {
      ...SINK_OF_LOG,
      ...sink,
      'connection.url': `jdbc:mariadb://127.0.0.1:${mariaDb.port}/shop`,
      'connection.user': USER,
      'connection.password': PASSWORD,
      'table.name.format': table,
    },
    files: {
      ...sink,
      'connector.class': 'io.confluent.connect.s3.S3SinkConnector',
      'store.url': store.url,
      's3.bucket.name': BUCKET,
      'aws.access.key.id': KEY,
      'aws.secret.access.key': SECRET,
      'format.class': 'io.confluent.connect.s3.format.parquet.ParquetFormat',
      'flush.size': '1000',
      // The last file is never full.
      'rotate.schedule.interval.ms': '500',
      transforms: 'row,offset',
      'transforms.row.delete.tombstone.handling.mode': 'rewrite',
      'transforms.offset.type': 'org.apache.kafka.connect.transforms.InsertField$Value',
      'transforms.offset.offset.field': 'offset',
    },
  }
}

async function createAll(
  { postgres, table }: Pipeline,
  connectors: ReturnType<typeof connectorsOf>,
  source: ConnectWorker,
  sink: ConnectWorker,
): Promise<void> {
  await createConnector(source, table, connectors.source)
  await createConnector(sink, `${table}-table`, connectors.table)
  await createConnector(sink, `${table}-files`, connectors.files)
  // A snapshot that is interrupted begins again, so its rows could be there twice.
  const follows = `SELECT count(*) FROM pg_replication_slots WHERE active AND slot_name = '${table}'`
  await until(
    'the source follows the log',
    LIMIT_MS,
    async () => ((await postgres.sql(follows)) === '1' ? true : undefined),
    source.output,
  )
}

/** Each change of a row increases its count. */
async function keepChanging({ postgres, table }: Pipeline, signal: AbortSignal): Promise<void> {
  for (let step = 0; !signal.aborted; step++) {
    const first = step * ROWS
    await postgres.sql(`
      INSERT INTO ${table} SELECT id, nullif('it''s ' || id, 'it''s 7'), id / 100.0, date '2026-01-01' + id % 365, 0
        FROM generate_series(${first}, ${first + ROWS - 1}) AS id;
      UPDATE ${table} SET count = count + 1, price = -price WHERE id > ${first - 10 * ROWS} AND id % 7 = ${step % 7};
      DELETE FROM ${table} WHERE id > ${first - 5 * ROWS} AND id % 31 = ${step % 31}`)
    await pause(400)
  }
}

/** Both workers must have worked since their start. */
async function hasNewOrders({ postgres, mariaDb, table }: Pipeline, workers: readonly ConnectWorker[]): Promise<void> {
  const last = `SELECT coalesce(max(id), 0) FROM ${table}`
  const before = Number(await postgres.sql(last))
  // The table does not exist before the first record.
  const look = async (): Promise<true | undefined> =>
    Number(await mariaDb.sql(last).catch(() => 0)) > before ? true : undefined
  await until('new rows arrive', LIMIT_MS, look, () => outputOf(workers))
}

async function endsAreEqual(
  { postgres, mariaDb, store, table }: Pipeline,
  workers: readonly ConnectWorker[],
): Promise<void> {
  const select = `SELECT concat_ws('|', id, name, price, day, count) FROM ${table} ORDER BY id`
  const wanted = await postgres.sql(select)
  const isSame = (look: () => Promise<string>) => async (): Promise<true | undefined> =>
    (await look()) === wanted ? true : undefined
  const output = (): string => outputOf(workers)
  await until(
    'both databases are equal',
    LIMIT_MS,
    isSame(() => mariaDb.sql(select)),
    output,
  )
  let changes: readonly Change[] = []
  const replayed = async (): Promise<string> => {
    changes = (await store.read('topics')).flatMap(({ rows }) => rows as unknown as Change[])
    const rows = new Map(changes.toSorted((a, b) => a.offset - b.offset).map((row) => [row.id, row]))
    return [...rows.values()]
      .filter((row) => row.__deleted === 'false')
      .sort((a, b) => a.id - b.id)
      .map(({ id, name, price, day, count }) => [id, name, price, day, count].filter((one) => one !== null).join('|'))
      .join('\n')
  }
  await until('the files and the table are equal', LIMIT_MS, isSame(replayed), output)
  // Files that are stored at fixed times may have the same record. But the topic must have each change once.
  for (const rows of Map.groupBy(changes, ({ id }) => id).values()) {
    const records = new Map(rows.filter((row) => row.__deleted === 'false').map((row) => [row.offset, row.count]))
    const counts = [...records].sort(([a], [b]) => a - b).map(([, count]) => count)
    deepStrictEqual(counts, [...counts.keys()], `the row ${rows[0]!.id} has the counts ${counts.join()}`)
  }
}

/** A row of a file. */
interface Change {
  readonly id: number
  readonly name: string | null
  readonly price: string
  readonly day: string
  readonly count: number
  readonly __deleted: string
  readonly offset: number
}
