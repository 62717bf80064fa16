// Targets that are dropped or emptied, topics that are recreated, and names that collide. Each remedy is followed.
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { TopicInfo } from '@ottla/client'
import { openTableDescriptors } from '@ottla/platform'
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest'
import { startMongoDb } from '../connect/servers/mongodb.ts'
import { startOpenSearch } from '../connect/servers/opensearch.ts'
import { startLake } from '../connect/servers/seaweedfs.ts'
import { commandOutput, runCommand } from '../harness/process.ts'
import { dumpTable, startDatabaseServer } from './databases.ts'
import { Platform } from './platform.ts'
import { TIMEOUT_MS } from './round.ts'

interface Store {
  /** The arguments of `connect create` that copy `topic` to `table`. */
  readonly args: (topic: string, table: string) => readonly string[]
  readonly count: (table: string) => Promise<unknown>
  readonly drop: (table: string) => Promise<unknown>
  readonly empty: (table: string) => Promise<unknown>
  /** Resolves to a function that restores the backup. */
  readonly backUp: (table: string) => Promise<() => Promise<unknown>>
  /** Replaces the rows of a table by those with these ids, in one transaction. */
  readonly reload?: (table: string, ids: readonly number[]) => Promise<unknown>
  readonly stop: () => Promise<void>
}

const POLL = { timeout: TIMEOUT_MS, interval: 200 }
const STORES: Readonly<Record<string, () => Promise<Store>>> = {
  postgres: async () => {
    const server = await startDatabaseServer('postgres')
    const database = await server.createDatabase('reports')
    return {
      args: (_topic, table) => [database.url, '--tables', table],
      count: async (table) => (await database.query(`SELECT id FROM ${table}`)).length,
      drop: (table) => database.execute(`DROP TABLE ${table}`),
      empty: (table) => database.execute(`TRUNCATE TABLE ${table}`),
      reload: (table, ids) => database.execute(`TRUNCATE ${table}; INSERT INTO ${table} VALUES (${ids.join('), (')})`),
      backUp: async (table) => {
        const load = await dumpTable(database, table, join(platform.dir, `${table}.sql`))
        return () => database.execute(`DROP TABLE ${table}`).then(load)
      },
      stop: async () => {
        await database[Symbol.asyncDispose]()
        await server.stop()
      },
    }
  },
  mongodb: async () => {
    const { uri, client, stop } = await startMongoDb()
    const url = Object.assign(new URL(uri), { pathname: '/reports' }).href
    return {
      args: (_topic, table) => [url, '--tables', table],
      count: (table) => client.db('reports').collection(table).countDocuments(),
      drop: (table) => client.db('reports').dropCollection(table),
      empty: (table) => client.db('reports').collection(table).deleteMany(),
      backUp: async (table) => {
        const collection = client.db('reports').collection(table)
        const documents = await collection.find().toArray()
        return () => collection.drop().then(() => collection.insertMany(documents))
      },
      stop,
    }
  },
  opensearch: async () => {
    const location = join(platform.dir, 'snapshots')
    const { url, stop } = await startOpenSearch({ 'path.repo': location })
    const post = async (path: string, body?: object): Promise<void> => {
      const headers = { 'content-type': 'application/json' }
      const response = await fetch(`${url}/${path}`, { method: 'POST', headers, body: JSON.stringify(body) })
      expect(response.ok, await response.text()).toBe(true)
    }
    await post('_snapshot/all', { type: 'fs', settings: { location } })
    return {
      args: (topic, table) => [url, `topic.index.map=${topic}:${table}`],
      count: async (table) => ((await (await fetch(`${url}/${table}/_count`)).json()) as { count: number }).count,
      drop: (table) => fetch(`${url}/${table}`, { method: 'DELETE' }),
      empty: (table) => fetch(`${url}/${table}/_delete_by_query?q=*:*&refresh`, { method: 'POST' }),
      backUp: async (table) => {
        await post(`_snapshot/all/${table}?wait_for_completion=true`, { indices: table })
        return () =>
          post(`${table}/_close`).then(() => post(`_snapshot/all/${table}/_restore?wait_for_completion=true`))
      },
      stop,
    }
  },
  iceberg: async () => {
    const lake = await startLake()
    const settings = Object.entries({ ...lake.settings, 'iceberg.control.commit.interval-ms': 500 }).map((setting) =>
      setting.join('='),
    )
    return {
      args: (_topic, table) => [`iceberg+${lake.catalog['uri']}`, '--tables', `reports.${table}`, ...settings],
      count: (table) => lake.python(`result = len(catalog.load_table("reports.${table}").scan().to_arrow())`),
      drop: (table) => lake.python(`result = catalog.drop_table("reports.${table}")`),
      empty: (table) => lake.python(`result = catalog.load_table("reports.${table}").delete()`),
      backUp: async (table) => {
        const load = `table = catalog.load_table("reports.${table}")`
        const id = String(await lake.python(`${load}\nresult = str(table.current_snapshot().snapshot_id)`))
        return () => lake.python(`${load}\nresult = table.manage_snapshots().rollback_to_snapshot(${id}).commit()`)
      },
      stop: lake.stop,
    }
  },
}

const ENVELOPES = ['--key-format', 'envelope', '--value-format', 'envelope']

let platform: Platform
beforeAll(async () => {
  platform = await Platform.start(3)
})
afterAll(() => platform[Symbol.asyncDispose]())

async function send(topic: string, ids: readonly number[], isDelete = false): Promise<void> {
  const schema = { type: 'struct', fields: [{ field: 'id', type: 'int32' }] }
  await using producer = platform.kafka.producer()
  for (const id of ids) {
    const key = JSON.stringify({ schema, payload: { id } })
    await producer.send(topic, { key, value: isDelete ? null : key })
  }
}

async function createTopic(name: string, ids: readonly number[]): Promise<void> {
  await platform.kafka.admin().topics.create({ name, configs: { 'cleanup.policy': 'compact' } })
  await send(name, ids)
}

async function expectFailure(connector: string, reason: RegExp): Promise<void> {
  await vi.waitFor(async () => {
    expect((await platform.failures()).filter((text) => text.startsWith(`${connector}:`)).join()).toMatch(reason)
  }, POLL)
}

async function waitForCommit(connector: string, records: number): Promise<void> {
  await vi.waitFor(async () => {
    const response = await fetch(`${platform.connectUrl}/connectors/${connector}/offsets`)
    const { offsets } = (await response.json()) as { offsets: { offset: { kafka_offset: number } }[] }
    expect(offsets.reduce((sum, { offset }) => sum + offset.kafka_offset, 0)).toBe(records)
  }, POLL)
}

describe.each(Object.keys(STORES))('%s', (kind) => {
  let store: Store
  beforeAll(async () => {
    store = await STORES[kind]!()
  })
  afterAll(() => store.stop())

  /** Resolves to the connector's name. */
  async function copy(topic: string, table = topic, ...more: readonly string[]): Promise<string> {
    const output = await platform.cli(
      'connect',
      'create',
      ...store.args(topic, table),
      '--topics',
      topic,
      ...ENVELOPES,
      ...more,
    )
    return /^ {2}connector (\S+)/m.exec(output)![1]!
  }

  async function expectRows(table: string, count: number): Promise<void> {
    await vi.waitFor(async () => expect(await store.count(table), String(await platform.failures())).toBe(count), POLL)
  }

  async function startCopy(name: string): Promise<{ topic: string; connector: string }> {
    const topic = `${kind}_${name}`
    await createTopic(topic, [1, 2, 3, 4])
    const connector = await copy(topic)
    await waitForCommit(connector, 4)
    return { topic, connector }
  }

  test.concurrent('a rebuilt copy does not inherit the offsets of a deleted connector', async () => {
    const { topic, connector } = await startCopy('rebuilt')
    await platform.cli('connect', 'delete', connector)
    await store.drop(topic)
    await copy(topic)
    await send(topic, [5])
    await expectRows(topic, 5)
  })

  test.concurrent.each(['running', 'stopped'])('a target is dropped while its sink is %s', async (state) => {
    const { topic, connector } = await startCopy(state)
    if (state === 'stopped') await platform.cli('connect', 'stop', connector)
    await store.drop(topic)
    if (state === 'stopped') await platform.cli('connect', 'resume', connector)
    await send(topic, [5])
    await expectFailure(connector, /dropped/)
    await copy(topic)
    await expectRows(topic, 5)
  })

  test.concurrent.each(['idle', 'stopped'])('a target is emptied while its sink is %s', async (state) => {
    const { topic, connector } = await startCopy(`emptied_${state}`)
    await expectRows(topic, 4)
    if (state === 'stopped') await platform.cli('connect', 'stop', connector)
    await store.empty(topic)
    if (state === 'stopped') {
      await send(topic, [5])
      await platform.cli('connect', 'resume', connector)
    }
    await expectFailure(connector, /was emptied/)
    if (kind === 'opensearch' || kind === 'iceberg') await store.drop(topic)
    await copy(topic)
    await expectRows(topic, state === 'stopped' ? 5 : 4)
  })

  test.concurrent('a target that was emptied through its topic takes further rows', async () => {
    const { topic, connector } = await startCopy('drained')
    await send(topic, [1, 2, 3, 4], true)
    await waitForCommit(connector, 8)
    await expectRows(topic, 0)
    await send(topic, [1, 5])
    await expectRows(topic, 2)
  })

  test.concurrent('a new sink takes over existing rows only with --merge', async () => {
    const { topic, connector } = await startCopy('leftover')
    await copy(topic)
    await platform.cli('connect', 'delete', connector)
    await platform.kafka.admin().topics.delete(topic)
    await createTopic(topic, [9])
    await expect(copy(topic, topic, '--name', `${topic}_new`)).rejects.toThrow(/already has rows.*--merge/)
    await platform.cli('connect', 'delete', `${topic}_new`)
    await expect(copy(topic)).rejects.toThrow(/was recreated.*--merge/)
    await copy(topic, topic, '--merge')
    await expectRows(topic, 5)
    await platform.cli('connect', 'resync', connector)
    await send(topic, [10])
    await expectRows(topic, 6)
  })

  test.concurrent('a recreated topic stops its sink, even while it is empty', async () => {
    const { topic, connector } = await startCopy('recreated')
    await platform.kafka.admin().topics.delete(topic)
    await createTopic(topic, [])
    await expectFailure(connector, /was recreated/)
    await send(topic, [9])
    await expect(copy(topic)).rejects.toThrow('was recreated')
    await expectRows(topic, 4)
    await send(topic, [2])
    await platform.cli('connect', 'resync', connector)
    await expectRows(topic, 2)
    await send(topic, [1, 3])
    await expectRows(topic, 4)
  })

  test.concurrent.each([[[]], [['--merge']]])('a restored target catches up by itself, with %j', async (options) => {
    const topic = `${kind}_restored_${options.length}`
    await createTopic(topic, [1, 2, 3, 4])
    const connector = await copy(topic, topic, ...options)
    await waitForCommit(connector, 4)
    const restore = await store.backUp(topic)
    await send(topic, [1], true)
    await send(topic, [5, 6, 7])
    await waitForCommit(connector, 8)
    await platform.cli('connect', 'stop', connector)
    await vi.waitFor(async () => {
      expect(await platform.request('GET', `/connectors/${connector}`)).toMatchObject({ tasks: [] })
    }, POLL)
    await restore()
    await expectRows(topic, 4)
    await platform.cli('connect', 'resume', connector)
    await expectRows(topic, 6)
  })

  test.runIf(kind === 'postgres').concurrent('a target whose rows were reloaded catches up by itself', async () => {
    const { topic } = await startCopy('reloaded')
    await store.reload!(topic, [1, 9])
    await expectRows(topic, 4)
  })

  // The successor has the same name for its topic, as after a failover.
  test.concurrent.each([[[]], [['--merge']]])('a copy with %j stops once its successor merges', async (options) => {
    const [topic, successor] = [`${kind}_primary_${options.length}`, `${kind}_standby_${options.length}`]
    await createTopic(topic, [1, 2])
    const connector = await copy(topic, topic, ...options)
    await waitForCommit(connector, 2)
    await platform.cli('connect', 'stop', connector)
    await createTopic(successor, [1, 2, 3])
    const settings = ['ottla.target.address=standby', `ottla.table.writer=${topic}`]
    const declared = copy(successor, topic, '--name', successor, '--merge', ...settings)
    await (options.length === 0 ? declared : declared.catch(() => platform.cli('connect', 'resync', successor)))
    await expectRows(topic, 3)
    await send(topic, [1], true)
    await platform.cli('connect', 'resume', connector)
    await expectFailure(
      connector,
      options.length === 0 ? /has taken over/ : /has taken over.*rows that no longer exist/,
    )
    await expect(copy(topic, topic, ...options)).rejects.toThrow('has taken over')
    await expectRows(topic, 3)
  })

  test.concurrent('a copy that merges does not silently keep the deleted rows of its predecessor', async () => {
    const [topic, successor] = [`${kind}_lost`, `${kind}_mirrored`]
    await createTopic(topic, [1, 2, 3])
    await waitForCommit(await copy(topic, topic, '--merge'), 3)
    await createTopic(successor, [1, 2, 4])
    const options = ['--name', successor, '--merge', 'ottla.target.address=standby', `ottla.table.writer=${topic}`]
    for (let attempt = 0; attempt < 2; attempt++) {
      await expect(copy(successor, topic, ...options)).rejects.toThrow('may have rows that no longer exist')
    }
    await platform.cli('connect', 'resync', successor)
    await expectRows(topic, 4)
  })

  // The other address stands for a second cluster, which this worker knows nothing about.
  test.concurrent('a sink whose target another copy has taken over writes nothing more', async () => {
    const { topic, connector } = await startCopy('old')
    await createTopic(`${kind}_new`, [1, 2])
    const successor = ['--name', `${kind}_new`, 'ottla.target.address=elsewhere']
    await expect(copy(`${kind}_new`, topic, ...successor)).rejects.toThrow('already has rows')
    await platform.cli('connect', 'stop', connector)
    await platform.cli('connect', 'resync', `${kind}_new`)
    await expectRows(topic, 2)
    await send(topic, [5])
    await platform.cli('connect', 'resume', connector)
    await expectFailure(connector, /has taken over/)
    await expectRows(topic, 2)
  })

  test.concurrent('a copy stops deleting by itself once another one merges into its target', async () => {
    const { topic, connector } = await startCopy('shared')
    await createTopic(`${kind}_guest`, [11, 12])
    await copy(`${kind}_guest`, topic, '--name', `${kind}_guest`, '--merge', 'ottla.target.address=other')
    await expectRows(topic, 6)
    const [{ id: topicId }] = (await platform.kafka.admin().topics.describe(topic)) as [TopicInfo]
    const descriptor = { connector: 'capture', table: topic, topicId, startOffsets: [], request: '', rowsRead: null }
    await openTableDescriptors(platform.kafka).write(topic, { ...descriptor, generation: 'next' })
    await vi.waitFor(async () => {
      const stored = await platform.cli('consume', 'connect-offsets', '-e')
      expect(stored).toMatch(new RegExp(`${topicId}.*next`))
    }, POLL)
    await send(topic, [5])
    await expectRows(topic, 7)
    expect(String(await platform.failures())).not.toContain(connector)
  })

  // A target would accept most of the new values, but compare and sort them as the old type.
  test.runIf(kind !== 'mongodb').concurrent.each([
    ['int32', 'boolean', 5, true],
    ['string', 'int32', 'nine', 9],
    ['string', 'boolean', 'sure', true],
    ['bytes', 'int32', 'AQID', 1234],
    ['time', 'int32', 1000, 9],
  ])('a copy is rebuilt after a column has changed from %s to %s', async (from, to, oldValue, newValue) => {
    const topic = `${kind}_${from}_to_${to}`
    const sendRows = async (type: string, amount: unknown, ids: readonly number[]): Promise<void> => {
      const keySchema = { type: 'struct', fields: [{ field: 'id', type: 'int32' }] }
      const column = type === 'time' ? { type: 'int64', name: 'io.debezium.time.MicroTime' } : { type }
      const schema = { type: 'struct', fields: [...keySchema.fields, { field: 'amount', ...column, optional: true }] }
      await using producer = platform.kafka.producer()
      for (const id of ids) {
        const key = JSON.stringify({ schema: keySchema, payload: { id } })
        await producer.send(topic, { key, value: JSON.stringify({ schema, payload: { id, amount } }) })
      }
    }
    await createTopic(topic, [])
    await sendRows(from, oldValue, [1, 2, 3, 4])
    const connector = await copy(topic)
    await waitForCommit(connector, 4)
    await sendRows(to, newValue, [1, 2, 3, 4, 5])
    await expectFailure(connector, /amount.* run `ottla connect resync/)
    await store.drop(topic)
    await platform.cli('connect', 'resync', connector)
    await expectRows(topic, 5)
  })

  test.concurrent('a second copy takes neither the name nor the target of the first', async () => {
    const { topic } = await startCopy('first')
    const second = `${kind}_second`
    await expect(copy(topic, second)).rejects.toThrow('already exists')
    await copy(topic, second, '--name', second)
    await expectRows(second, 4)
    await createTopic(second, [1])
    await expect(copy(second, topic)).rejects.toThrow('would overwrite each other')
  })

  test.runIf(kind === 'postgres')('generated table names that would coincide are refused', async () => {
    const long = 'x'.repeat(64)
    for (const topic of [long, 'a-b', 'A.b']) await createTopic(topic, [1])
    const create = (topics: string): Promise<string> =>
      platform.cli('connect', 'create', store.args('', '')[0]!, '--topics', topics, ...ENVELOPES)
    await expect(create(long)).rejects.toThrow('63 bytes')
    await expect(create('a-b,A.b')).rejects.toThrow('would overwrite each other')
    await copy(`${long},a-b,A.b`, 'x,y,z')
    for (const table of ['x', 'y', 'z']) await expectRows(table, 1)
  })

  test.runIf(kind === 'postgres')('a sink that has seen only deletes still creates its table', async () => {
    await createTopic('sample', [1])
    const plan = await platform.cli(
      'connect',
      'create',
      ...store.args('', 'late'),
      '--topics',
      'sample',
      ...ENVELOPES,
      '--dry-run',
    )
    const config = { ...(JSON.parse(plan) as { config: object }).config, topics: 'late' }
    await createTopic('late', [])
    await send('late', [1, 2], true)
    await platform.cli('connect', 'create', 'late', ...Object.entries(config).map((setting) => setting.join('=')))
    await waitForCommit('late', 2)
    await send('late', [3])
    await expectRows('late', 1)
  })
})

// Both ALTER TABLE and a restore can replace a table's storage.
test.each(['postgres', 'mariadb', 'mysql'] as const)("%s: a sink's own DDL causes no resync", async (kind) => {
  await using resources = new AsyncDisposableStack()
  const server = resources.adopt(await startDatabaseServer(kind), (started) => started.stop())
  const database = resources.use(await server.createDatabase('reports'))
  const expectIds = (ids: readonly number[]): Promise<void> =>
    vi.waitFor(async () => {
      const rows = await database.query('SELECT id FROM copied ORDER BY id')
      expect(rows.flat().map(Number), String(await platform.failures())).toEqual(ids)
    }, POLL)
  const [name, wide] = [`altered_${kind}`, 2 ** 32]
  await createTopic(name, [1, 2])
  const target = [database.url, '--tables', 'copied']
  await platform.cli('connect', 'create', ...target, '--topics', name, '--name', name, ...ENVELOPES)
  await waitForCommit(name, 2)
  // A resync would delete this row.
  await database.execute('INSERT INTO copied VALUES (7)')

  // MySQL's creation times are whole seconds.
  await sleep(1000)
  const keySchema = { type: 'struct', fields: [{ field: 'id', type: 'int64' }] }
  const schema = { type: 'struct', fields: [...keySchema.fields, { field: 'note', type: 'string', optional: true }] }
  await resources.use(platform.kafka.producer()).send(name, {
    key: JSON.stringify({ schema: keySchema, payload: { id: wide } }),
    value: JSON.stringify({ schema, payload: { id: wide, note: 'new' } }),
  })
  await waitForCommit(name, 3)
  // A new task checks the target before its first write.
  await platform.cli('connect', 'restart', name)
  await send(name, [4])
  await waitForCommit(name, 4)
  await expectIds([1, 2, 4, 7, wide])

  await sleep(1000)
  const swap =
    kind === 'postgres'
      ? 'DROP TABLE copied; ALTER TABLE loaded RENAME TO copied'
      : 'RENAME TABLE copied TO replaced, loaded TO copied'
  await database.execute(`CREATE TABLE loaded (id bigint PRIMARY KEY); INSERT INTO loaded VALUES (1), (9); ${swap}`)
  await expectIds([1, 2, 4, wide])
  await platform.cli('connect', 'delete', name)
})

test('postgres: a copy heals by itself after `pg_restore --clean`, however slow each step is', async () => {
  await using resources = new AsyncDisposableStack()
  const server = resources.adopt(await startDatabaseServer('postgres'), (started) => started.stop())
  const database = resources.use(await server.createDatabase('reports'))
  const [name, file] = ['cleaned', join(platform.dir, 'cleaned.dump')]
  const status = async (): Promise<string> =>
    JSON.stringify(await platform.request('GET', `/connectors/${name}/status`))
  const expectIds = (ids: readonly number[]): Promise<void> =>
    vi.waitFor(async () => {
      const rows = await database.query('SELECT id FROM cleaned ORDER BY id')
      expect(rows.flat().map(Number), await status()).toEqual(ids)
      expect(await status()).not.toContain('trace')
    }, POLL)
  const restore = (...options: string[]) => commandOutput('pg_restore', [...options, '--dbname', database.url, file])
  await database.execute(`CREATE TABLE cleaned (id int PRIMARY KEY); CREATE USER sink PASSWORD 'secret';
    GRANT ALL ON cleaned TO sink; GRANT ALL ON SCHEMA public TO sink`)
  await createTopic(name, [1, 2, 3])
  const url = Object.assign(new URL(database.url), { username: 'sink', password: 'secret' }).href
  await platform.cli('connect', 'create', url, '--topics', name, '--name', name, ...ENVELOPES)
  await waitForCommit(name, 3)
  await commandOutput('pg_dump', [
    '--format=custom',
    '--table=cleaned',
    '--table=ottla_copies',
    '--file',
    file,
    database.url,
  ])
  await send(name, [1], true)
  await waitForCommit(name, 4)

  await database.execute('DROP TABLE cleaned, ottla_copies')
  await send(name, [4])
  await expect.poll(status, POLL).toMatch(/FAILED.*was dropped/)
  await restore('--section=pre-data')
  await expect.poll(status, POLL).toMatch(/FAILED.*was emptied/)
  await restore('--section=data')
  await expect.poll(status, POLL).toMatch(/FAILED.*is not the primary key/)
  // A whole restore grants the privileges last.
  await database.execute('REVOKE ALL ON cleaned FROM sink')
  await platform.cli('connect', 'restart', name)
  await expect.poll(status, POLL).toMatch(/FAILED.*permission denied/)
  await restore('--section=post-data')
  await database.execute('GRANT ALL ON cleaned TO sink')
  const ids = [2, 3, 4]
  await expectIds(ids)

  for (let round = 0; round < 3; round++) {
    const added = Array.from({ length: 100 }, (_, index) => ids.at(-1)! + 1 + index)
    // The sink may recreate ottla_copies first, which pg_restore reports, and skips.
    await Promise.all([send(name, added), runCommand('pg_restore', ['--clean', '--dbname', database.url, file])])
    ids.push(...added)
    await expectIds(ids)
  }
  await platform.cli('connect', 'delete', name)
})
