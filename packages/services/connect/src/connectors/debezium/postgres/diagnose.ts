/** Reports how a connector affects its PostgreSQL server, and what its records omit. */
import type { Diagnosis } from '../../../connector.ts'
import type { CaptureContext } from '../config.ts'
import { dataLossWarnings, missingTableWarnings, warningAbout } from '../warnings.ts'
import type { PostgresConfig } from './config.ts'
import { PostgresConnection } from './connection.ts'
import { tablesWithoutIdentity } from './table-checks.ts'
import { PostgresTables } from './tables.ts'

const SLOT_QUERY = `
SELECT active, CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_lsn() END - restart_lsn AS bytes
FROM pg_replication_slots WHERE slot_name = $1`

const PUBLISHED_TABLES_QUERY = `
SELECT c.oid AS id FROM pg_publication_tables JOIN pg_publication USING (pubname)
  JOIN pg_namespace n ON nspname = schemaname JOIN pg_class c ON relnamespace = n.oid AND relname = tablename
WHERE pubname = $1 AND (pubupdate OR pubdelete)`

export async function diagnosePostgres(context: CaptureContext<PostgresConfig>): Promise<Diagnosis> {
  const connection = await PostgresConnection.open(context.config)
  try {
    await connection.query("SET statement_timeout = '5s'")
    const [slot] = await connection.query<{ active: boolean; bytes: string | null }>(SLOT_QUERY, [
      context.config['slot.name'],
    ])
    const tables = await new PostgresTables(connection, context).list()
    return {
      slot: slot === undefined ? null : { isActive: slot.active, retainedBytes: Math.max(0, Number(slot.bytes)) },
      warnings: [
        ...(await publicationWarnings(connection, context.config)),
        ...missingTableWarnings(
          context,
          tables.map(({ schema, table }) => `${schema}.${table}`),
        ),
        ...dataLossWarnings(context),
      ],
    }
  } finally {
    await connection.close()
  }
}

async function publicationWarnings(connection: PostgresConnection, config: PostgresConfig): Promise<readonly string[]> {
  const name = [config['publication.name']]
  const published = await connection.query<{ id: number }>(PUBLISHED_TABLES_QUERY, name)
  const blocked = warningAbout(
    await tablesWithoutIdentity(
      connection,
      published.map(({ id }) => id),
    ),
    (list) =>
      `PostgreSQL rejects UPDATE and DELETE on published tables without a replica identity: ${list}. Add a primary key, or set REPLICA IDENTITY FULL`,
  )
  const [found] = await connection.query<{ puballtables: boolean }>(
    'SELECT puballtables FROM pg_publication WHERE pubname = $1',
    name,
  )
  if (!(found?.puballtables ?? config['publication.autocreate.mode'] === 'all_tables')) return blocked
  return [
    ...blocked,
    'the publication covers all tables, so any future table without a primary key will reject UPDATE and DELETE. Replace it, using publication.autocreate.mode=filtered',
  ]
}
