/** The field `source` of each record. */
import { exactNumber } from '../../../converters/simple.ts'
import { type Schema, struct } from '../../../data/schema.ts'
import type { Fields } from '../../../data/values.ts'
import { COMMON_SOURCE_FIELDS, timestampFields } from '../envelope.ts'
import type { PostgresConfig } from './config.ts'
import type { TableName } from './tables.ts'

export const CONNECTOR_VERSION = '1.0.0'

export const SOURCE_SCHEMA: Schema = struct(
  {
    ...COMMON_SOURCE_FIELDS,
    schema: { type: 'string' },
    table: { type: 'string' },
    txId: { type: 'int64', optional: true },
    lsn: { type: 'int64', optional: true },
    xmin: { type: 'int64', optional: true },
    origin: { type: 'string', optional: true },
    origin_lsn: { type: 'int64', optional: true },
  },
  { name: 'io.debezium.connector.postgresql.Source', version: 1 },
)

export interface Origin {
  readonly snapshot: string
  /** The end of the last transaction before this one. */
  readonly lastCommit: bigint | null
  readonly lsn: bigint
  readonly transaction: number
  /** When the transaction ended, in epoch microseconds. */
  readonly commitUs: bigint
  /** The replication origin, if the change came from another database. */
  readonly replicated: { readonly name: string; readonly lsn: bigint } | null
}

export function sourceInfoOf(config: PostgresConfig, { schema, table }: TableName, origin: Origin): Fields {
  const { snapshot, lastCommit, lsn, transaction, commitUs, replicated } = origin
  return {
    version: CONNECTOR_VERSION,
    connector: 'postgresql',
    name: config['topic.prefix'],
    ...timestampFields(commitUs),
    snapshot,
    db: config['database.dbname'],
    sequence: JSON.stringify([lastCommit === null ? null : String(lastCommit), String(lsn)]),
    schema,
    table,
    txId: transaction,
    lsn: exactNumber(lsn),
    xmin: null,
    origin: replicated?.name ?? null,
    origin_lsn: replicated === null ? null : exactNumber(replicated.lsn),
  }
}
