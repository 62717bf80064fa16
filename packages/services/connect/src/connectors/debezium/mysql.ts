/**
 * Changes of the tables of MySQL and MariaDB. The settings, the records and the stored offsets are those of Debezium's
 * connectors.
 */
import {
  type Connector,
  type SourceContext,
  type SourceProgress,
  type SourceRecord,
  sourceConnector,
} from '../../connector.ts'
import { ConfigError } from '../../errors.ts'
import { MySql } from '../jdbc/mysql.ts'
import { reconnecting } from '../reconnect.ts'
import { BinlogStream } from './binlog-stream.ts'
import { type MySqlConfig, mySqlConfig, problemsOfMySql } from './mysql-config.ts'
import { MYSQL_VERSION, MySqlLog } from './mysql-log.ts'
import { type MySqlPosition, mySqlPositionOf } from './mysql-position.ts'
import { hasLogFrom, type Server, serverOf } from './mysql-server.ts'
import { readMySqlSnapshot } from './mysql-snapshot.ts'
import { type ConnectorName, MySqlTables } from './mysql-tables.ts'
import { otherCaptureSettings } from './other-settings.ts'
import { snapshotPlan } from './snapshot.ts'

type Records = readonly (SourceRecord | SourceProgress)[]

export const mySqlChanges: Connector = changes('mysql', 'MySqlConnector')
export const mariaDbChanges: Connector = changes('mariadb', 'MariaDbConnector')

function changes(connector: ConnectorName, name: string): Connector {
  return sourceConnector({
    class: `io.debezium.connector.${connector}.${name}`,
    version: MYSQL_VERSION,
    config: mySqlConfig,
    otherSettings: otherCaptureSettings,
    validate: problemsOfMySql,
    read: (context) => {
      const capture = new Capture(connector, context)
      return reconnecting(
        context,
        () => capture.read(),
        (error) => capture.isRetriable(error),
      )
    },
  })
}

class Capture {
  readonly #connector: ConnectorName
  readonly #context: SourceContext<typeof mySqlConfig>
  readonly #config: MySqlConfig
  readonly #database: MySql
  /** Where a new connection goes on. null: it begins with a snapshot. */
  #position: MySqlPosition | null

  constructor(connector: ConnectorName, context: SourceContext<typeof mySqlConfig>) {
    this.#connector = connector
    this.#context = context
    this.#config = context.config
    this.#database = open(context.config)
    const server = context.config['topic.prefix']
    this.#position = snapshotPlan(context.config).isRepeated ? null : mySqlPositionOf(context.offsetOf({ server }))
  }

  isRetriable(error: unknown): boolean {
    return this.#database.failure(error) === 'passing'
  }

  /** Reads until the worker stops, or the connection fails. */
  async *read(): AsyncIterable<Records> {
    const log = open(this.#config)
    try {
      const server = await serverOf(this.#database)
      const isLost = await this.#checkPosition(server)
      const tables = new MySqlTables(this.#database, server, this.#connector, this.#context)
      const { readsRows, followsLog } = snapshotPlan(this.#config)
      if (this.#position === null) {
        const isRead = readsRows || isLost
        this.#position = yield* readMySqlSnapshot(this.#database, server, this.#config, tables, isRead)
      }
      if (followsLog) yield* this.#changes(server, tables, log, this.#position)
    } finally {
      await log.close()
      await this.#database.close()
    }
  }

  /** Returns true if the log is lost, and the tables must be read again. */
  async #checkPosition(server: Server): Promise<boolean> {
    if (this.#position === null || (await hasLogFrom(this.#database, server, this.#position))) return false
    const { file } = this.#position
    if (!snapshotPlan(this.#config).recovers) {
      throw new ConfigError(
        `the server has removed ${file}, so changes are missing. With snapshot.mode=when_needed, the connector reads the tables again`,
      )
    }
    this.#position = null
    return true
  }

  async *#changes(
    { findsGtids }: Server,
    tables: MySqlTables,
    database: MySql,
    start: MySqlPosition,
  ): AsyncIterable<Records> {
    const log = new MySqlLog(this.#config, tables, start)
    // The server sends checksums and the numbers of transactions only to clients that know them.
    await database.query(
      'SET @master_binlog_checksum = @@global.binlog_checksum, @source_binlog_checksum = @@global.binlog_checksum, @mariadb_slave_capability = 4',
    )
    const [row] = await database.query('SELECT @master_binlog_checksum AS checksum')
    const stream = new BinlogStream(
      findsGtids ? start : { ...start, gtids: '' },
      this.#config['database.server.id'],
      row!['checksum'] !== 'NONE',
    )
    for await (const events of stream.events(await database.connected(), this.#context.signal)) {
      const records: (SourceRecord | SourceProgress)[] = []
      for (const event of events) records.push(...(await log.records(event)))
      this.#position = log.position
      yield records
    }
  }
}

function open(config: MySqlConfig): MySql {
  const url = new URL(`mysql://${config['database.hostname']}:${config['database.port']}/`)
  return new MySql(url, config['database.user'], config['database.password'])
}
