/** The replication slot of a connector. */
import { pause } from '../../../timers.ts'
import type { PostgresConfig } from './config.ts'
import type { PostgresConnection } from './connection.ts'
import { POSTGRES_EPOCH_US } from './pgoutput.ts'
import type { Position } from './position.ts'
import { formatLsn, parseLsn } from './replication.ts'

/** An exported snapshot, and the LSN that it is consistent with. */
export interface SlotSnapshot {
  readonly lsn: bigint
  /** The snapshot's name. Other connections can import it until the exporting one runs its next command. */
  readonly snapshot: string
}

/** `lost`: the database has removed the log that the slot needs. */
export async function querySlotState(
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

/** The server does not send the changes before this LSN again. */
export async function queryConfirmedLsn(connection: PostgresConnection, config: PostgresConfig): Promise<bigint> {
  const [slot] = await connection.query<{ lsn: string | null }>(
    'SELECT confirmed_flush_lsn::text AS lsn FROM pg_replication_slots WHERE slot_name = $1',
    [config['slot.name']],
  )
  return parseLsn(slot?.lsn ?? '0/0')
}

/** Whether the server's log ends before `lsn`. A standby does not count, because it may only be lagging. */
export async function walEndsBefore(connection: PostgresConnection, lsn: bigint): Promise<boolean> {
  const rows = await connection.query(
    'SELECT 1 WHERE CASE WHEN pg_is_in_recovery() THEN false ELSE pg_current_wal_insert_lsn() < $1::pg_lsn END',
    [formatLsn(lsn)],
  )
  return rows.length > 0
}

/** Where the end LSN and the time are in pgoutput's commit message, whose first byte is `C`. */
const LAST_COMMIT_QUERY = `
  SELECT substring(data FROM 11 FOR 16) AS commit
  FROM pg_logical_slot_peek_binary_changes($1, $2::pg_lsn, NULL, VARIADIC $3::text[])
  WHERE get_byte(data, 0) = 67 AND lsn <= $2::pg_lsn ORDER BY lsn DESC LIMIT 1`

/**
 * Whether the log between the slot and the position differs from what was read. A restored disk snapshot brings back
 * the slot too, and its log may have grown past the position again. `options` are those of the replication stream.
 */
export async function hasDiverged(
  connection: PostgresConnection,
  config: PostgresConfig,
  { commit, last }: Position,
  confirmedLsn: bigint,
  options: readonly string[],
): Promise<boolean> {
  // The transactions before a snapshot were never read.
  if (last === undefined || confirmedLsn >= commit || (last.commitUs === 0n && last.end > confirmedLsn)) return false
  const [found] = await connection.query<{ commit: Buffer }>(LAST_COMMIT_QUERY, [
    config['slot.name'],
    formatLsn(commit),
    options,
  ])
  if (found === undefined) return last.end > confirmedLsn
  return (
    found.commit.readBigInt64BE(0) !== last.end || found.commit.readBigInt64BE(8) + POSTGRES_EPOCH_US !== last.commitUs
  )
}

/** The slot outlives the connection, and makes the server retain WAL. */
export async function createSlot(replication: PostgresConnection, name: string): Promise<SlotSnapshot> {
  return await createReplicationSlot(replication, `"${name}"`)
}

const DROP_SLOT_SQL =
  'SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE slot_name = $1 AND NOT active'

/** The server needs a moment to release the slot of a closed connection. */
export async function dropSlot(connection: PostgresConnection, config: PostgresConfig): Promise<void> {
  for (let tries = 0; (await querySlotState(connection, config)) !== 'missing'; tries++) {
    if (tries === 100) throw new Error(`cannot drop replication slot ${config['slot.name']}: it is in use`)
    if ((await connection.query(DROP_SLOT_SQL, [config['slot.name']])).length === 0) await pause(50)
  }
}

/** Exports a snapshot when the connector's own slot already exists. */
export async function createTemporarySlot(
  replication: PostgresConnection,
  config: PostgresConfig,
): Promise<SlotSnapshot> {
  return await createReplicationSlot(replication, `"${temporaryName(config)}" TEMPORARY`)
}

/** The temporary slot would otherwise retain WAL too. */
export async function dropTemporarySlot(replication: PostgresConnection, config: PostgresConfig): Promise<void> {
  await replication.query(`DROP_REPLICATION_SLOT "${temporaryName(config)}"`)
}

function temporaryName(config: PostgresConfig): string {
  return `${config['slot.name'].slice(0, 50)}_snapshot`
}

async function createReplicationSlot(replication: PostgresConnection, slot: string): Promise<SlotSnapshot> {
  const [created] = await replication.query<{ consistent_point: string; snapshot_name: string }>(
    `CREATE_REPLICATION_SLOT ${slot} LOGICAL pgoutput EXPORT_SNAPSHOT`,
  )
  return { lsn: parseLsn(created!.consistent_point), snapshot: created!.snapshot_name }
}
