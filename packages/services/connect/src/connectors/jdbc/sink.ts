/** Writes records into tables. The settings are those of Confluent's JDBC sink. */
import { type Connector, type SinkRecord, type SinkTask, sinkConnector } from '../../connector.ts'
import { DataError } from '../../errors.ts'
import { type Database, openDatabase } from './database.ts'
import { retrying } from './retry.ts'
import { problemsOf, sinkConfig } from './sink-config.ts'
import { rowOf, type SinkRow } from './sink-row.ts'
import { statementOf } from './sink-sql.ts'
import { Tables } from './tables.ts'

interface Entry {
  readonly record: SinkRecord
  readonly table: string
  readonly row: SinkRow
}

type Reject = (record: SinkRecord, error: Error) => Promise<void>

export const jdbcSink: Connector = sinkConnector({
  class: 'io.confluent.connect.jdbc.JdbcSinkConnector',
  aliases: ['io.aiven.connect.jdbc.JdbcSinkConnector'],
  version: '1.0.0',
  config: sinkConfig,
  validate: problemsOf,
  open: async (context): Promise<SinkTask> => {
    const { config, reject } = context
    const database = await openDatabase(config)
    const entriesOf = async (records: readonly SinkRecord[]): Promise<Entry[]> => {
      const entries: Entry[] = []
      for (const record of records) {
        try {
          const table = config['table.name.format'].replaceAll('${topic}', record.topic)
          entries.push({ record, table, row: rowOf(config, record) })
        } catch (error) {
          if (!(error instanceof DataError)) throw error
          await reject(record, error)
        }
      }
      return entries
    }
    const store = async (entries: readonly Entry[]): Promise<void> => {
      const tables = new Tables(database, config['auto.create'], config['auto.evolve'])
      const kept: Entry[] = []
      for (const entry of entries) if (await tables.prepare(entry.table, entry.row)) kept.push(entry)
      await transact(database, config['insert.mode'], kept, reject)
    }
    // A wrong password shows when the task starts, and not with the first record.
    await retrying(database, context, () => database.query('SELECT 1'))
    return {
      write: async (records) => {
        for (let at = 0; at < records.length; at += config['batch.size']) {
          const entries = await entriesOf(records.slice(at, at + config['batch.size']))
          await retrying(database, context, () => store(entries))
        }
      },
      close: () => database.close(),
    }
  },
})

/** Stores all records or none. If the data of a record is wrong, a second run finds that record and rejects it. */
async function transact(database: Database, mode: string, entries: readonly Entry[], reject: Reject): Promise<void> {
  const write = ({ table, row }: Entry): Promise<void> => database.write(...statementOf(database, mode, table, row))
  try {
    await inTransaction(database, async () => {
      for (const entry of entries) await write(entry)
    })
  } catch (error) {
    if (database.failure(error) !== 'record') throw error
    await inTransaction(database, async () => {
      for (const entry of entries) await writeOrReject(database, () => write(entry), entry.record, reject)
    })
  }
}

async function inTransaction(database: Database, work: () => Promise<void>): Promise<void> {
  await database.query('BEGIN')
  try {
    await work()
    await database.query('COMMIT')
  } catch (error) {
    // If the connection is lost, the database has already rolled back.
    await database.query('ROLLBACK').catch(() => {})
    throw error
  }
}

/** If the connector does not tolerate errors, `reject` throws, and nothing of the transaction is stored. */
async function writeOrReject(
  database: Database,
  write: () => Promise<void>,
  record: SinkRecord,
  reject: Reject,
): Promise<void> {
  await database.query('SAVEPOINT record')
  try {
    await write()
  } catch (error) {
    if (database.failure(error) !== 'record') throw error
    await database.query('ROLLBACK TO SAVEPOINT record')
    await reject(record, error as Error)
  }
  await database.query('RELEASE SAVEPOINT record')
}
