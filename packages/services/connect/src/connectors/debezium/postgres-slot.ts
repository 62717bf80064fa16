/** The publication and the replication slot of a connector. */
import { ConfigError } from '../../errors.ts'
import type { PostgresConfig } from './postgres-config.ts'
import type { PostgresConnection } from './postgres-connection.ts'
import { type PostgresTables, sqlName } from './postgres-tables.ts'
import { lsnOf } from './replication.ts'

/** The place in the log that belongs to a snapshot. Later changes are in the log, and earlier ones in the tables. */
export interface SlotSnapshot {
  readonly lsn: bigint
  /** Another connection can import it until this one runs its next command. */
  readonly snapshot: string
}

export async function preparePublication(
  connection: PostgresConnection,
  config: PostgresConfig,
  tables: PostgresTables,
): Promise<void> {
  const { 'publication.name': name, 'publication.autocreate.mode': mode } = config
  const exists = (await connection.query('SELECT 1 FROM pg_publication WHERE pubname = $1', [name])).length > 0
  if (mode === 'disabled' && !exists) {
    throw new ConfigError(`there is no publication ${name}. Create it, or set publication.autocreate.mode=all_tables`)
  }
  if (mode === 'disabled' || (mode === 'all_tables' && exists)) return
  if (mode === 'all_tables') {
    await connection.query(`CREATE PUBLICATION "${name}" FOR ALL TABLES`)
    return
  }
  const names = (await tables.names(null)).map(sqlName).join(', ')
  if (names === '') throw new ConfigError('no table of the database fits table.include.list')
  await connection.query(
    exists ? `ALTER PUBLICATION "${name}" SET TABLE ${names}` : `CREATE PUBLICATION "${name}" FOR TABLE ${names}`,
  )
}

/** `lost`: the database has removed the log that the slot needs. */
export async function slotState(
  connection: PostgresConnection,
  config: PostgresConfig,
): Promise<'ready' | 'missing' | 'lost'> {
  const rows = await connection.query<{ lost: boolean }>(
    `SELECT restart_lsn IS NULL AS lost FROM pg_replication_slots WHERE slot_name = $1`,
    [config['slot.name']],
  )
  if (rows.length === 0) return 'missing'
  return rows[0]!.lost ? 'lost' : 'ready'
}

/** The slot stays when the connection ends. From then on, the database keeps its log. */
export async function createSlot(replication: PostgresConnection, name: string): Promise<SlotSnapshot> {
  return await create(replication, `"${name}"`)
}

/** Only gives a snapshot for a slot that is there already. */
export async function temporarySlot(replication: PostgresConnection, config: PostgresConfig): Promise<SlotSnapshot> {
  return await create(replication, `"${temporaryName(config)}" TEMPORARY`)
}

/** The database would keep its log for this slot too. */
export async function dropTemporarySlot(replication: PostgresConnection, config: PostgresConfig): Promise<void> {
  await replication.query(`DROP_REPLICATION_SLOT "${temporaryName(config)}"`)
}

function temporaryName(config: PostgresConfig): string {
  return `${config['slot.name'].slice(0, 50)}_snapshot`
}

async function create(replication: PostgresConnection, slot: string): Promise<SlotSnapshot> {
  const [made] = await replication.query<{ consistent_point: string; snapshot_name: string }>(
    `CREATE_REPLICATION_SLOT ${slot} LOGICAL pgoutput EXPORT_SNAPSHOT`,
  )
  return { lsn: lsnOf(made!.consistent_point), snapshot: made!.snapshot_name }
}
