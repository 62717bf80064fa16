// `ottla connect create` gets only the addresses of two databases. A row must come from one into the other, and a
// deleted row into a topic and out of a copy.
import { until } from '../../harness/process.ts'
import { ottlaChild, runOttla } from '../../harness/targets/ottla.ts'
import type { MariaDb } from '../servers/mariadb.ts'
import { PASSWORD, type Postgres, USER } from '../servers/postgres.ts'

const LIMIT_MS = 60_000
const LOGIN = `${USER}:${encodeURIComponent(PASSWORD)}`

export async function addressesAreEnough(postgres: Postgres, mariaDb: MariaDb, bootstrap: string): Promise<void> {
  const from = `postgres://${LOGIN}@127.0.0.1:${postgres.port}/postgres`
  const to = `mysql://${LOGIN}@127.0.0.1:${mariaDb.port}/shop`
  await postgres.sql(`CREATE TABLE visits (id serial PRIMARY KEY, page text, paid numeric(6, 2), at timestamptz NOT NULL DEFAULT now());
    INSERT INTO visits (page, paid) VALUES ('start', 1.50), ('shop', 2)`)
  await mariaDb.sql('CREATE TABLE visits (id int PRIMARY KEY, page text, paid decimal(6, 2))')
  await withWorker(bootstrap, async (create) => {
    await create(from, '--tables', 'visits', '--poll')
    // Repeating the command without the option must not replace the polling by a capture.
    await create(from, '--tables', 'visits')
    if (
      (await postgres.sql(`SELECT count(*) FROM pg_publication_tables WHERE pubname LIKE '%visits%'`)).trim() !== '0'
    ) {
      throw new Error('the repeated command has started a capture')
    }
    await create(to, '--topics', 'postgres-visits', '--tables', 'visits', '--omit-fields')
    await untilSame('the rows in the other database', '1\tstart\t1.50\n2\tshop\t2.00', () =>
      mariaDb.sql('SELECT id, page, paid FROM visits ORDER BY id'),
    )
    await create(from, '--tables', 'visits', '--changes')
    await mariaDb.sql('CREATE TABLE seen (id int PRIMARY KEY, page text)')
    await create(to, '--topics', 'postgres.public.visits', '--tables', 'seen', '--omit-fields')
    await untilSame('the rows in the copy', '1\n2', () => mariaDb.sql('SELECT id FROM seen ORDER BY id'))
    await postgres.sql('DELETE FROM visits WHERE id = 1')
    await untilSame('the deleted row in the copy', '2', () => mariaDb.sql('SELECT id FROM seen ORDER BY id'))
    await untilSame(
      'the deleted row in the topic',
      '{"id":1}\n{"id":2}\n{"id":1}\n',
      keys(bootstrap, 'postgres.public.visits'),
    )
    await create(to, '--tables', 'visits')
    await untilSame('the rows of the other database', '{"id":1}\n{"id":2}\n', keys(bootstrap, 'shop.shop.visits'))
  })
}

/** `--changes` must find out that the server is MySQL, and follow its log. */
export async function addressOfMySqlIsEnough(mySql: MariaDb, bootstrap: string): Promise<void> {
  await mySql.sql('CREATE TABLE visits (id int PRIMARY KEY); INSERT INTO visits VALUES (1), (2)')
  await withWorker(bootstrap, async (create) => {
    await create(`mysql://${LOGIN}@127.0.0.1:${mySql.port}/shop`, '--tables', 'visits', '--changes')
    const look = keys(bootstrap, 'shop.shop.visits')
    await untilSame('the rows in the topic', '{"id":1}\n{"id":2}\n', look)
    await mySql.sql('DELETE FROM visits WHERE id = 1')
    await untilSame('the deleted row in the topic', '{"id":1}\n{"id":2}\n{"id":1}\n', look)
  })
}

/** Without a registry, each key embeds its schema. */
function keys(bootstrap: string, topic: string): () => Promise<string> {
  return async () => {
    const lines = await runOttla(['consume', topic, '-e', '-b', bootstrap, '-f', '%k\\n'])
    return lines.replaceAll(/.+/g, (line) => JSON.stringify((JSON.parse(line) as { payload: unknown }).payload))
  }
}

type Create = (...args: readonly string[]) => Promise<string>

async function withWorker(bootstrap: string, work: (create: Create) => Promise<void>): Promise<void> {
  const worker = ottlaChild(['connect', 'start', '-b', bootstrap, '--port', '0'])
  try {
    const url = await until(
      'the worker',
      LIMIT_MS,
      () => /connect: (\S+)/.exec(worker.output())?.[1],
      () => worker.output(),
    )
    await work((...args) => runOttla(['connect', 'create', ...args, '-u', url]))
  } finally {
    worker.process.kill('SIGTERM')
    await worker.exited
  }
}

async function untilSame(what: string, wanted: string, look: () => Promise<string>): Promise<void> {
  let last = ''
  const compare = async (): Promise<true | undefined> => {
    // The topic does not exist before the first record.
    last = await look().catch(String)
    return last === wanted ? true : undefined
  }
  await until(what, LIMIT_MS, compare, () => last)
}
