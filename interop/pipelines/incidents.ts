// What can happen to a pipeline during its life. Each incident includes only the steps that the user docs ask for.
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, vi } from 'vitest'
import { type Database, dumpTable } from './databases.ts'
import type { Platform } from './platform.ts'
import { TIMEOUT_MS } from './round.ts'

export interface Pipeline {
  readonly platform: Platform
  readonly source: Database
  readonly target: Database
  readonly capture: string
  /** The connector that copies each table, and its topic. */
  readonly copies: readonly { readonly table: string; readonly topic: string; readonly sink: string }[]
  /** Declares the connectors again, in the way that created them. */
  declare(): Promise<void>
  /** Inserts, updates and deletes rows, including some that the previous call has inserted. */
  change(): Promise<void>
  /** The table's rows may be missing until the target has converged after `replace`. */
  replaceTarget(table: string, replace: () => Promise<unknown>): Promise<void>
  /** Resolves once the target equals the source. */
  converge(): Promise<void>
}

export type Incident<Subject = Pipeline> = (pipeline: Subject) => Promise<void>

export const POLL: { readonly timeout: number; readonly interval: number } = { timeout: TIMEOUT_MS, interval: 200 }
const OWN_SLOT = 'FROM pg_replication_slots WHERE database = current_database()'

/** The source changes while the capture is stopped. */
function whileStopped(damage: (pipeline: Pipeline) => Promise<unknown>): Incident {
  return async (pipeline) => {
    const { platform, capture } = pipeline
    await platform.cli('connect', 'stop', capture)
    await vi.waitFor(async () => {
      const { tasks } = await platform.request<{ tasks: unknown[] }>('GET', `/connectors/${capture}`)
      const isReading = pipeline.source.dialect === 'postgres' && (await slotsOf(pipeline, 'AND active')).length > 0
      if (tasks.length > 0 || isReading) throw new Error(`${capture} is still running`)
    }, POLL)
    await pipeline.change()
    await damage(pipeline)
    await platform.cli('connect', 'resume', capture)
  }
}

async function slotsOf({ source }: Pipeline, condition = ''): Promise<readonly (string | null)[]> {
  return (await source.query(`SELECT slot_name ${OWN_SLOT} ${condition}`)).flat()
}

async function expectFailure(platform: Platform, pattern: string): Promise<void> {
  await expect.poll(async () => (await platform.failures()).join('\n'), POLL).toMatch(new RegExp(pattern))
}

/** The target receives rows after the backup, and some of them are deleted while Kafka is gone. */
const restore: Incident = async (pipeline) => {
  const { platform, source, copies } = pipeline
  const backup = join(platform.dir, `backup-${source.name}`)
  await platform.cli('backup', 'create', backup)
  await pipeline.change()
  await pipeline.converge()
  await platform.replaceCluster(async () => {
    await pipeline.change()
    await platform.cli('backup', 'restore', backup)
    if (source.dialect !== 'postgres') return
    const [publication] = (await source.query('SELECT pubname FROM pg_publication')).flat()
    await source.execute(`COMMENT ON PUBLICATION "${publication}" IS NULL`)
  })
  for (const { sink } of copies) await platform.cli('connect', 'resume', sink)
}

async function whileSinkIsStopped({ platform }: Pipeline, sink: string, work: () => Promise<unknown>): Promise<void> {
  await platform.cli('connect', 'stop', sink)
  await vi.waitFor(async () => {
    expect(await platform.request('GET', `/connectors/${sink}`)).toMatchObject({ tasks: [] })
  }, POLL)
  await work()
  await platform.cli('connect', 'resume', sink)
}

/** The dump lacks the tables beside it, which stay as they are. */
function restoreTargetTable(removal: 'DROP TABLE' | 'DELETE FROM' | 'TRUNCATE'): Incident {
  return async (pipeline) => {
    const { platform, target, copies } = pipeline
    const { table, sink } = copies[0]!
    const file = join(platform.dir, `${target.name}.sql`)
    const load = await dumpTable(target, table, file, { isDataOnly: removal !== 'DROP TABLE' })
    await pipeline.change()
    await pipeline.converge()
    await pipeline.replaceTarget(table, () =>
      whileSinkIsStopped(pipeline, sink, () => target.execute(`${removal} ${table}`).then(load)),
    )
  }
}

/** These statements replace the table's storage, but keep its rows. A resync would delete the added one. */
const maintainTarget: Incident = async (pipeline) => {
  const { target, copies } = pipeline
  const { table, sink } = copies[0]!
  const statements =
    target.dialect === 'postgres'
      ? [
          `VACUUM FULL ${table}`,
          `CLUSTER ${table} USING ${table}_pkey`,
          `ALTER TABLE ${table} ALTER region TYPE numeric(20, 2)`,
        ]
      : [`OPTIMIZE TABLE ${table}`, `ALTER TABLE ${table} MODIFY region decimal(20, 2)`]
  // The sink may still owe a resync for an earlier incident. A new task carries it out before its first write.
  await whileSinkIsStopped(pipeline, sink, async () => {})
  await pipeline.converge()
  await target.execute(`INSERT INTO ${table} (id, region) VALUES (-3, 1)`)
  await whileSinkIsStopped(pipeline, sink, async () => {
    for (const sql of [...statements, `ALTER TABLE ${table} ADD note int DEFAULT 1`]) await target.execute(sql)
  })
  // The sink checks its target before the first of these writes, or at the latest between the others.
  for (const amount of [-4, -5, -6]) {
    await pipeline.source.execute(`UPDATE ${table} SET amount = ${amount} WHERE id = 1`)
    await expect.poll(() => target.query(`SELECT amount FROM ${table} WHERE id = 1`), POLL).toEqual([[`${amount}`]])
    await sleep(2000)
  }
  expect(await target.query(`SELECT id FROM ${table} WHERE id < 0`), 'the added row').toEqual([['-3']])
  await target.execute(`DELETE FROM ${table} WHERE id < 0`)
}

/** As after a failover to a replica that was behind: the tables are the same, but all their rows go back in time. */
const rollBackTarget: Incident = async (pipeline) => {
  const { target } = pipeline
  const schema = target.dialect === 'postgres' ? 'public' : target.name
  const listed = await target.query(`SELECT table_name FROM information_schema.tables WHERE table_schema = '${schema}'`)
  const forAll = (sql: (table: string) => string): string => listed.map(([table]) => sql(table!)).join('; ')
  await target.execute(forAll((table) => `CREATE TABLE old_${table} AS SELECT * FROM ${table}`))
  await pipeline.change()
  await pipeline.converge()
  const replace = forAll((table) => `DELETE FROM ${table}; INSERT INTO ${table} SELECT * FROM old_${table}`)
  await target.execute(`BEGIN; ${replace}; COMMIT; ${forAll((table) => `DROP TABLE old_${table}`)}`)
}

/** What these do depends on the target's database. */
export const TARGET_INCIDENTS: Readonly<Record<string, Incident>> = {
  'restored target table': restoreTargetTable('DROP TABLE'),
  'old rows loaded after DELETE': restoreTargetTable('DELETE FROM'),
  'old rows loaded after TRUNCATE': restoreTargetTable('TRUNCATE'),
  'target that has lost commits': rollBackTarget,
  'maintenance of the target': maintainTarget,
}

const COMMON: Readonly<Record<string, Incident>> = {
  'repeated declaration': (pipeline) => pipeline.declare(),
  'reset offsets': whileStopped(({ platform, capture }) =>
    platform.request('DELETE', `/connectors/${capture}/offsets`),
  ),
  'deleted topic': whileStopped(({ platform, copies }) => platform.kafka.admin().topics.delete(copies[0]!.topic)),
  'edited target': async ({ platform, target, capture, copies }) => {
    const { table } = copies[0]!
    await target.execute(
      `INSERT INTO ${table} (id, region) VALUES (-1, 1); UPDATE ${table} SET amount = -1 WHERE id = 1`,
    )
    await platform.cli('connect', 'resync', capture, '--tables', table)
  },
  'crash during a resync': async ({ platform, target, capture, copies }) => {
    for (const { table } of copies) await target.execute(`INSERT INTO ${table} (id, region) VALUES (-2, 1)`)
    await platform.request('POST', `/connectors/${capture}/resync`)
    await platform.crash('connect')
  },
  // The other table must continue, and the first must return by the remedies that the errors print.
  'changed primary key': async (pipeline) => {
    const { platform, source, target, copies } = pipeline
    const [changed, other] = [copies[0]!, copies[1]!]
    const drop = source.dialect === 'postgres' ? `CONSTRAINT ${changed.table}_pkey` : 'PRIMARY KEY'
    await source.execute(`ALTER TABLE ${changed.table} DROP ${drop}, ADD PRIMARY KEY (id, region)`)
    await pipeline.change()
    await expectFailure(platform, `ottla topic delete ${changed.topic}`)
    await source.execute(`UPDATE ${other.table} SET amount = -3 WHERE id = 1`)
    await expect.poll(() => target.query(`SELECT amount FROM ${other.table} WHERE id = 1`), POLL).toEqual([['-3']])
    await platform.cli('topic', 'delete', changed.topic, '--yes')
    await expectFailure(platform, `${changed.sink}: .*drop the t`)
    await pipeline.replaceTarget(changed.table, async () => {
      await target.execute(`DROP TABLE ${changed.table}`)
      await pipeline.declare()
      await platform.cli('connect', 'resync', changed.sink)
    })
  },
  restore,
  ...TARGET_INCIDENTS,
}

export const INCIDENTS: Readonly<Record<Database['dialect'], Readonly<Record<string, Incident>>>> = {
  postgres: {
    ...COMMON,
    'lost slot': whileStopped(({ source }) => source.execute(`SELECT pg_drop_replication_slot(slot_name) ${OWN_SLOT}`)),
    'recreated slot': whileStopped(async (pipeline) => {
      const [slot] = await slotsOf(pipeline)
      await pipeline.source.execute(`SELECT pg_drop_replication_slot('${slot}')`)
      await pipeline.source.execute(`SELECT pg_create_logical_replication_slot('${slot}', 'pgoutput')`)
    }),
    'dropped publication': whileStopped(async (pipeline) => {
      const [publication] = (await pipeline.source.query('SELECT pubname FROM pg_publication')).flat()
      await pipeline.source.execute(`DROP PUBLICATION "${publication}"`)
      await pipeline.change()
    }),
    'advanced slot': whileStopped(({ source }) =>
      source.execute(`SELECT pg_replication_slot_advance(slot_name, pg_current_wal_lsn()) ${OWN_SLOT}`),
    ),
  },
  mariadb: {
    ...COMMON,
    'reset binary log': whileStopped(({ source }) => source.execute('RESET MASTER')),
    'partial row image': async ({ source, copies }) => {
      await using session = await source.connect()
      await session.execute(`SET binlog_row_image = MINIMAL; UPDATE ${copies[0]!.table} SET amount = 77 WHERE id = 2`)
    },
    'rolled-back XA transaction': async ({ source, copies }) => {
      await source.execute(`XA START 'x'; DELETE FROM ${copies[0]!.table} WHERE id > 20;
        UPDATE ${copies[0]!.table} SET amount = 78; XA END 'x'; XA PREPARE 'x'; XA ROLLBACK 'x'`)
    },
    'resync during an XA transaction': async ({ platform, source, capture, copies }) => {
      await using session = await source.connect()
      await session.execute(`XA START 'y'; UPDATE ${copies[0]!.table} SET amount = 79; XA END 'y'; XA PREPARE 'y'`)
      await platform.cli('connect', 'resync', capture)
      await session.execute(`XA COMMIT 'y'`)
    },
    // A temporary table makes the server log the transaction, followed by its rollback.
    'logged rollback': async ({ source, copies }) => {
      await using session = await source.connect()
      const update = (amount: number): string => `UPDATE ${copies[0]!.table} SET amount = ${amount} WHERE id = 3`
      await session.execute(`CREATE TABLE IF NOT EXISTS audit (n int) ENGINE=MyISAM;
        BEGIN; ${update(80)}; SAVEPOINT s; ${update(81)}; INSERT INTO audit VALUES (1); ROLLBACK TO s; COMMIT;
        BEGIN; CREATE TEMPORARY TABLE scratch (n int); ${update(82)}; ROLLBACK`)
    },
  },
}
