/** Plans a change data capture connector, which also sees deleted rows. */
import { crc32 } from 'node:zlib'
import type { Props } from '../config/read.ts'
import { inspectServer } from '../connectors/debezium/mysql/server.ts'
import { topicName } from '../connectors/debezium/names.ts'
import type { Database } from '../connectors/jdbc/database.ts'
import { ConfigError } from '../errors.ts'
import type { DatabaseAddress } from './database-address.ts'
import { PLAIN_JSON_PROPS, type Plan, safeName } from './plan.ts'
import type { Table } from './tables.ts'

const MAX_SLOT_NAME = 63

/** Throws a ConfigError if the database is not set up for change data capture. */
export async function checkChangeLog(database: Database, { kind, connection }: DatabaseAddress): Promise<void> {
  if (kind === 'sqlite') throw new ConfigError('--changes supports only PostgreSQL, MySQL and MariaDB')
  if (kind === 'mysql') {
    await inspectServer(database)
    return
  }
  const [row] = await database.query(
    `SELECT current_setting('wal_level') AS level, rolsuper OR rolreplication AS may FROM pg_roles WHERE rolname = current_user`,
  )
  if (row?.['level'] !== 'logical') {
    throw new ConfigError(
      'logical decoding is not enabled for this database. Run ALTER SYSTEM SET wal_level = logical, and restart the database',
    )
  }
  if (row['may'] === true) return
  const user = connection['connection.user']
  throw new ConfigError(`user ${user} lacks the replication privilege. Run ALTER ROLE "${user}" REPLICATION`)
}

export function planForChanges({ kind, name: database, connection }: DatabaseAddress, tables: readonly Table[]): Plan {
  const { hostname, port, searchParams } = new URL(connection['connection.url']!.replace(/^jdbc:/, ''))
  const prefix = safeName(database)
  const isPostgres = kind === 'postgres'
  const fullNames = tables.map(({ name }) =>
    name.includes('.') ? name : `${isPostgres ? 'public' : database}.${name}`,
  )
  const topics = fullNames.map((name) => topicName([prefix, name], '.'))
  const name = tables.length === 1 ? `${topics[0]}-changes` : `${prefix}-changes`
  const slot = name
    .toLowerCase()
    .replaceAll(/[^a-z0-9]+/g, '_')
    .slice(0, MAX_SLOT_NAME)
  const sslmode = searchParams.get('sslmode')
  const databaseProps: Props = isPostgres
    ? {
        'connector.class': 'io.debezium.connector.postgresql.PostgresConnector',
        'plugin.name': 'pgoutput',
        'database.dbname': database,
        ...(sslmode === null ? {} : { 'database.sslmode': sslmode }),
        'slot.name': slot,
        'publication.name': slot,
        'publication.autocreate.mode': 'filtered',
        'publish.via.partition.root': 'true',
        'include.unknown.datatypes': 'true',
      }
    : {
        'connector.class': 'io.debezium.connector.mysql.MySqlConnector',
        // Each replication client needs a unique server id. Real servers usually have small ones.
        'database.server.id': String(1_000_000 + (crc32(name) % 1_000_000_000)),
        'include.schema.changes': 'false',
      }
  const cleanupAdvice = `The database keeps its log for this connector. After you delete it, run: SELECT pg_drop_replication_slot('${slot}')`
  const password = connection['connection.password']
  return {
    name,
    topics,
    summary: tables.map(
      (table, index) =>
        `table ${table.name} → topic ${topics[index]}   all rows, and then every change. A deleted row is a record without a value`,
    ),
    ...(isPostgres ? { cleanupAdvice } : {}),
    config: {
      ...databaseProps,
      'database.hostname': hostname,
      'database.port': port || (isPostgres ? '5432' : '3306'),
      'database.user': connection['connection.user']!,
      ...(password === undefined ? {} : { 'database.password': password }),
      'topic.prefix': prefix,
      'table.include.list': fullNames.map((name) => name.replaceAll(/[^\w]/g, '\\$&')).join(','),
      'time.precision.mode': 'connect',
      transforms: 'row',
      'transforms.row.type': 'io.debezium.transforms.ExtractNewRecordState',
      // By default, JsonConverter would write the text `null`, which compaction keeps.
      'transforms.row.delete.tombstone.handling.mode': 'delete-to-tombstone',
      'key.converter': 'org.apache.kafka.connect.json.JsonConverter',
      'key.converter.schemas.enable': 'false',
      ...PLAIN_JSON_PROPS,
    },
  }
}
