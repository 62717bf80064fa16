import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { openTableDescriptors } from '@ottla/platform'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { startConnect, WAIT } from '../connect.test-support.ts'

type Id = number | null

const KEY_SCHEMA = { type: 'struct', fields: [{ field: 'id', type: 'int32', optional: true }] }

async function setUp(existingIds: readonly Id[] = []) {
  const connect = await startConnect()
  const { kafka, ask, dir } = connect
  const database = new DatabaseSync(join(dir, 'copy.db'))
  onTestFinished(() => database.close())
  database.exec('CREATE TABLE rows (id int UNIQUE)')
  // The sink runs on this thread, so a busy timeout would keep it from releasing its lock.
  const exec = (sql: string): Promise<void> => vi.waitFor(() => database.exec(sql), WAIT)
  const insert = (id: Id): Promise<void> => exec(`INSERT INTO rows VALUES (${id})`)
  for (const id of existingIds) await insert(id)
  const config = {
    'connector.class': 'JdbcSink',
    'connection.url': `jdbc:sqlite:${join(dir, 'copy.db')}`,
    topics: 'rows',
    'ottla.table.copy': 'true',
    'ottla.replica': 'true',
    'insert.mode': 'upsert',
    'pk.mode': 'record_key',
    'delete.enabled': 'true',
  }
  const send = async (ids: readonly Id[], isDelete = false): Promise<void> => {
    await using producer = kafka.producer()
    for (const id of ids) {
      const key = JSON.stringify({ schema: KEY_SCHEMA, payload: { id } })
      await producer.send('rows', { key, value: isDelete ? null : key })
    }
  }
  return {
    ...connect,
    config,
    exec,
    insert,
    send,
    declare: (settings = {}) => ask('PUT', '/connectors/copy/config', { ...config, ...settings }),
    /** Resolves to the id of the new topic. */
    createTopic: async (ids: readonly Id[]): Promise<string> => {
      const { topics } = kafka.admin()
      await topics.delete('rows').catch(() => {})
      await topics.create({ name: 'rows', partitions: 1, configs: { 'cleanup.policy': 'compact' } })
      await send(ids)
      return (await topics.describe('rows'))[0]!.id
    },
    publish: (topicId: string, startOffsets: readonly number[] | null, generation = '') =>
      openTableDescriptors(kafka).write('rows', {
        connector: 'capture',
        table: 'shop.rows',
        topicId,
        startOffsets,
        generation,
        request: '',
        rowsRead: null,
      }),
    expectIds: (ids: readonly Id[]) =>
      expect
        .poll(
          () =>
            database
              .prepare('SELECT id FROM rows ORDER BY id')
              .all()
              .map(({ id }) => id),
          WAIT,
        )
        .toEqual(ids),
    whileStopped: async (change: () => Promise<void>): Promise<void> => {
      await ask('PUT', '/connectors/copy/stop')
      await expect.poll(() => kafka.admin().groups.describe('connect-copy'), WAIT).toMatchObject([{ members: [] }])
      await change()
      await ask('PUT', '/connectors/copy/resume')
    },
    expectStatus: (pattern: RegExp) =>
      expect.poll(async () => JSON.stringify(await ask('GET', '/connectors/copy/status')), WAIT).toMatch(pattern),
  }
}

test('a copy waits for its topic instead of creating it', async () => {
  const { kafka, declare, createTopic, expectIds, expectStatus } = await setUp()
  await declare()
  await expectStatus(/waiting for topic rows/)
  expect((await kafka.admin().topics.list()).map(({ name }) => name)).not.toContain('rows')
  await createTopic([1])
  await expectIds([1])
})

test.each([
  [
    [null, 1, 7],
    [1, 2],
    [1, 2],
  ],
  [
    [null, 7],
    [null, 2],
    [null, 2],
  ],
  [[7], [], []],
])('a new copy refuses the rows %j, until a resync replaces them by %j', async (existing, ids, expected) => {
  const { ask, declare, createTopic, expectIds, expectStatus } = await setUp(existing)
  await createTopic(ids)
  await declare()
  await expectStatus(/FAILED.*already has rows/)
  await expectIds(existing)
  await ask('POST', '/connectors/copy/resync')
  await expectIds(expected)
})

test('a merging copy deletes nothing, even in a resync', async () => {
  const { ask, declare, createTopic, publish, expectIds, expectStatus } = await setUp([7])
  await createTopic([1])
  await declare({ 'ottla.table.merge': 'true' })
  await expectIds([1, 7])
  await publish(await createTopic([2]), [0])
  await expectStatus(/FAILED.*was recreated/)
  await ask('POST', '/connectors/copy/resync')
  await expectIds([1, 2, 7])
})

test('a copy keeps its rows until the capture vouches for a recreated topic', async () => {
  const { declare, createTopic, send, publish, expectIds, expectStatus } = await setUp()
  await publish(await createTopic([1, 2, 3]), [0])
  await declare()
  await expectIds([1, 2, 3])
  const topicId = await createTopic([9])
  await expectStatus(/waiting for connector capture/)
  await expectIds([1, 2, 3])
  await send([1, 4])
  await publish(topicId, [1])
  await expectIds([1, 4])
})

test('a new generation deletes foreign rows, but repeating the copy does not', async () => {
  const { ask, declare, createTopic, send, insert, publish, expectIds } = await setUp()
  const topicId = await createTopic([1])
  await publish(topicId, [0])
  await declare()
  await expectIds([1])
  await insert(7)
  await ask('POST', '/connectors/copy/resync?keepRows=true')
  await expect.poll(() => ask('GET', '/connectors/copy/resync'), WAIT).toMatchObject([200, { isPending: false }])
  await send([2])
  await expectIds([1, 2, 7])
  await publish(topicId, [0], 'second')
  await expectIds([1, 2])
})

test('the copy of an earlier release continues at its offsets, and deletes rows only on request', async () => {
  const { kafka, ask, worker, config, createTopic, publish, expectIds, expectStatus } = await setUp([7])
  const topicId = await createTopic([1, 2])
  await kafka.admin().groups.commit('connect-copy', { topic: 'rows', partition: 0, offset: 1 })
  const stored = { ...config, name: 'copy', 'ottla.topic.id': topicId }
  await worker().configs.write({ type: 'connector', connector: 'copy', config: stored })
  await expectIds([2, 7])
  await publish(await createTopic([3]), [0])
  await expectStatus(/FAILED.*was recreated.*ottla connect resync copy/)
  await expectIds([2, 7])
  await ask('POST', '/connectors/copy/resync')
  await expectIds([3])
})

test('a changed target is never reconciled without a request', async () => {
  const { declare, createTopic, publish, expectIds, expectStatus, insert, config, ask } = await setUp()
  await publish(await createTopic([1]), [0])
  await declare()
  await expectIds([1])
  await insert(7)
  await declare({ 'connection.url': config['connection.url'].replace('copy.db', './copy.db') })
  await expect.poll(() => ask('GET', '/connectors/copy/resync'), WAIT).toMatchObject([200, { isPending: false }])
  await publish(await createTopic([2]), [0])
  await expectStatus(/FAILED.*was recreated/)
  await expectIds([1, 7])
})

const RESTORE_PROGRESS = 'DELETE FROM ottla_copies; INSERT INTO ottla_copies SELECT * FROM old_copies;'

test.each([
  ['owns its target', 'the database', {}, RESTORE_PROGRESS, [2, 3]],
  ['owns its target', 'the table', {}, '', [2, 3]],
  ['merges', 'the database', { 'ottla.table.merge': 'true' }, RESTORE_PROGRESS, [2, 3, 7]],
  ['merges', 'the table', { 'ottla.table.merge': 'true' }, '', [2, 3, 7]],
])('a copy that %s repairs it after a restore of %s', async (_name, _scope, settings, more, expected) => {
  const { kafka, exec, declare, createTopic, send, insert, expectIds } = await setUp()
  await createTopic([1, 2])
  await declare(settings)
  await expectIds([1, 2])
  await insert(7)
  await exec('CREATE TABLE old_rows AS SELECT * FROM rows; CREATE TABLE old_copies AS SELECT * FROM ottla_copies')
  await send([1], true)
  await send([3])
  await expect.poll(() => kafka.admin().groups.committed('connect-copy'), WAIT).toMatchObject([{ offset: 4 }])
  await exec(`BEGIN IMMEDIATE; DELETE FROM rows; INSERT INTO rows SELECT * FROM old_rows; ${more} COMMIT`)
  await expectIds(expected)
})

test('a copy says so while it cannot use its progress table', async () => {
  const { ask, exec, declare, createTopic, expectIds, expectStatus } = await setUp()
  await exec('CREATE TABLE ottla_copies (table_name text)')
  await createTopic([1])
  await declare()
  await expectIds([1])
  await expectStatus(/RUNNING.*would not notice a restore of table rows.*ottla_copies has no column/)
  await exec('DROP TABLE ottla_copies')
  await expect.poll(async () => JSON.stringify(await ask('GET', '/connectors/copy/status')), WAIT).not.toMatch('trace')
})

test.each([
  ['its offsets', 'OffsetFetch', 'GROUP_AUTHORIZATION_FAILED'],
  ['its topic', 'Metadata', 'TOPIC_AUTHORIZATION_FAILED'],
] as const)('an idle copy fails if Kafka does not let it check %s', async (_name, api, error) => {
  const { faults, kafka, declare, createTopic, expectStatus } = await setUp()
  await createTopic([1])
  await declare()
  await expect.poll(() => kafka.admin().groups.committed('connect-copy'), WAIT).toMatchObject([{ offset: 1 }])
  faults.fail(api, error, { times: Infinity, ...(api === 'Metadata' && { topic: 'rows' }) })
  await expectStatus(/FAILED.*(AUTHORIZATION_FAILED|[Nn]ot authorized)/)
})

test('a copy outlasts a temporary error of its checks', async () => {
  const { faults, kafka, declare, createTopic, send, expectIds } = await setUp()
  await createTopic([1])
  await declare()
  await expect.poll(() => kafka.admin().groups.committed('connect-copy'), WAIT).toMatchObject([{ offset: 1 }])
  faults.fail('OffsetFetch', 'COORDINATOR_LOAD_IN_PROGRESS', { times: 3 })
  await expect.poll(() => faults.unused(), WAIT).toEqual([])
  await send([2])
  await expectIds([1, 2])
})

test('a user may move the offsets of a copy past a record', async () => {
  const { kafka, log, declare, createTopic, send, expectIds, whileStopped } = await setUp()
  await createTopic([1])
  await declare()
  await expectIds([1])
  await whileStopped(async () => {
    await send([2, 3])
    await kafka.admin().groups.commit('connect-copy', { topic: 'rows', partition: 0, offset: 2 })
  })
  await expectIds([1, 3])
  await send([4])
  await expectIds([1, 3, 4])
  expect(log.join()).not.toContain('resync')
})

describe('a copy that is further behind than delete.retention.ms', () => {
  /** The tombstone is gone, and the capture vouches for the rows from `startOffset` on. */
  async function missDelete(settings: object, startOffset = 3) {
    const context = await setUp()
    const { kafka, declare, createTopic, send, publish, expectIds, whileStopped } = context
    const topicId = await createTopic([1, 2])
    await publish(topicId, [0])
    await declare(settings)
    await expectIds([1, 2])
    await whileStopped(async () => {
      await send([1], true)
      await send([2, 3])
      await publish(topicId, [startOffset])
      await kafka
        .admin()
        .configs.change(
          { type: 'topic', name: 'rows' },
          { set: { 'delete.retention.ms': '1', 'cleanup.policy': 'compact,delete' } },
        )
      await kafka.admin().topics.deleteRecords([{ topic: 'rows', partition: 0, offset: 3 }])
    })
    return context
  }

  test('deletes the rows whose tombstones are gone', async () => {
    await (await missDelete({})).expectIds([2, 3])
  })

  test('continues if compaction has removed nothing', async () => {
    const { kafka, log, declare, createTopic, send, expectIds, whileStopped } = await setUp()
    await createTopic([1, 2])
    await declare({ 'ottla.table.merge': 'true' })
    await expectIds([1, 2])
    await whileStopped(async () => {
      await send([1], true)
      await kafka.admin().configs.change({ type: 'topic', name: 'rows' }, { set: { 'delete.retention.ms': '1' } })
    })
    await expectIds([2])
    expect(log.join()).not.toContain('resync')
  })

  test('stops if the topic has lost rows too', async () => {
    const { expectIds, expectStatus } = await missDelete({}, 0)
    await expectStatus(/FAILED.*further behind than delete.retention.ms/)
    await expectIds([1, 2])
  })

  test('stops if it merges, until a user accepts those rows', async () => {
    const { ask, expectIds, expectStatus } = await missDelete({ 'ottla.table.merge': 'true' })
    await expectStatus(/FAILED.*further behind than delete.retention.ms/)
    await ask('POST', '/connectors/copy/resync')
    await expectIds([1, 2, 3])
  })
})

test('copies of two topics share a table if both merge', async () => {
  const { kafka, ask, config, declare, createTopic, expectIds } = await setUp()
  await createTopic([1])
  await declare({ 'ottla.table.merge': 'true' })
  await kafka.admin().topics.create({ name: 'more', configs: { 'cleanup.policy': 'compact' } })
  const key = JSON.stringify({ schema: KEY_SCHEMA, payload: { id: 2 } })
  await using producer = kafka.producer()
  await producer.send('more', { key, value: key })
  const second = (settings: object) =>
    ask('PUT', '/connectors/second/config', { ...config, 'table.name.format': 'rows', ...settings })
  for (const settings of [{ topics: 'more' }, { 'ottla.table.merge': 'true' }]) {
    expect(JSON.stringify(await second(settings))).toContain("would overwrite each other's rows")
  }
  await second({ topics: 'more', 'ottla.table.merge': 'true' })
  await expectIds([1, 2])
})

test('the worker refuses a second copy into the same table, and a copy with another key', async () => {
  const { ask, config, declare, createTopic, expectStatus, exec } = await setUp()
  await exec('CREATE TABLE keyless (id int)')
  await createTopic([1])
  await declare({ 'table.name.format': 'keyless' })
  const response = await ask('PUT', '/connectors/second/config', { ...config, 'table.name.format': 'KEYLESS' })
  expect(JSON.stringify(response)).toMatch(/^\[400,.*would overwrite each other's rows/)
  await expectStatus(/FAILED.*is not the primary key of table keyless/)
})
