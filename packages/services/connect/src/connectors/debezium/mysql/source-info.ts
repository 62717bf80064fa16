/** The field `source` of the records of MySQL and MariaDB. */
import { type Schema, struct } from '../../../data/schema.ts'
import type { Fields } from '../../../data/values.ts'
import { COMMON_SOURCE_FIELDS, timestampFields } from '../envelope.ts'
import type { TableId } from '../table-filter.ts'
import type { MySqlConfig } from './config.ts'

export const MYSQL_CONNECTOR_VERSION = '1.0.0'

/** Which of Debezium's two connectors the user has named. Both work with both servers. */
export type ConnectorName = 'mysql' | 'mariadb'

export const sourceSchemaOf = (connector: ConnectorName): Schema =>
  struct(
    {
      ...COMMON_SOURCE_FIELDS,
      table: { type: 'string', optional: true },
      server_id: { type: 'int64' },
      gtid: { type: 'string', optional: true },
      file: { type: 'string' },
      pos: { type: 'int64' },
      row: { type: 'int32' },
      thread: { type: 'int64', optional: true },
      query: { type: 'string', optional: true },
    },
    { name: `io.debezium.connector.${connector}.Source`, version: 1 },
  )

export interface MySqlOrigin {
  readonly snapshot: string
  /** In epoch microseconds. */
  readonly micros: bigint
  readonly server: number
  readonly thread: number | null
  readonly gtid: string | null
  readonly file: string
  readonly position: number
  readonly row: number
  readonly query: string | null
}

export function mySqlSourceInfo(
  config: MySqlConfig,
  connector: ConnectorName,
  [db, table]: TableId,
  origin: MySqlOrigin,
): Fields {
  return {
    version: MYSQL_CONNECTOR_VERSION,
    connector,
    name: config['topic.prefix'],
    ...timestampFields(origin.micros),
    snapshot: origin.snapshot,
    db,
    sequence: null,
    table: table === '' ? null : table,
    server_id: origin.server,
    gtid: origin.gtid,
    file: origin.file,
    pos: origin.position,
    row: origin.row,
    thread: origin.thread,
    query: origin.query,
  }
}
