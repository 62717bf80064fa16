/**
 * Which Kafka cluster reads a replication slot. A slot delivers each change once, so a second reader would take changes
 * from the first. Slots have no comments, so the owner is a line in the comment of the connector's publication.
 */
import pg from 'pg'
import { ConfigError } from '../../../errors.ts'
import { quoteIdentifier } from '../../jdbc/database.ts'

interface Connection {
  query(sql: string, values?: readonly unknown[]): Promise<readonly unknown[]>
}

export interface SlotClaim {
  readonly slot: string
  readonly clusterId: string
  /** Tells apart clusters that share an id, as containers do by default. Only a worker knows it. */
  readonly offsetsTopicId?: string | undefined
  /** True if the connector has not read the slot before. */
  readonly isNew: boolean
}

const ownerPrefix = (slot: string): string => `Replication slot ${slot} belongs to Kafka cluster `

const ownerOf = ({ clusterId, offsetsTopicId = '' }: SlotClaim): string =>
  `${clusterId} with offsets topic ${offsetsTopicId}`

async function readComments(connection: Connection): Promise<{ publication: string; lines: string[] }[]> {
  const rows = await connection.query(
    "SELECT pubname, coalesce(obj_description(oid, 'pg_publication'), '') AS comment FROM pg_publication",
  )
  return (rows as { pubname: string; comment: string }[]).map(({ pubname, comment }) => ({
    publication: pubname,
    lines: comment === '' ? [] : comment.split('\n'),
  }))
}

/** Throws a ConfigError if the slot exists, and another Kafka cluster reads it. */
export async function checkSlotOwner(connection: Connection, claim: SlotClaim): Promise<void> {
  const { slot, isNew } = claim
  const rows = await connection.query('SELECT active FROM pg_replication_slots WHERE slot_name = $1', [slot])
  const [state] = rows as { active: boolean }[]
  if (state === undefined) return
  const prefix = ownerPrefix(slot)
  const advice = 'For a second capture, choose another connector name, or another slot.name and publication.name'
  for (const { publication, lines } of await readComments(connection)) {
    const owner = lines.find((line) => line.startsWith(prefix))?.slice(prefix.length)
    if (owner === undefined) continue
    if (owner.startsWith(ownerOf(claim))) return
    throw new ConfigError(
      `replication slot ${slot} belongs to Kafka cluster ${owner}, which would miss every change that this cluster reads. ${advice}. If this cluster replaces that one, release the slot, and try again: COMMENT ON PUBLICATION ${quoteIdentifier(publication)} IS NULL`,
    )
  }
  if (isNew && state.active) throw new ConfigError(`replication slot ${slot} is in use by another program. ${advice}`)
}

/** Call after `checkSlotOwner`. Rejects if the user does not own the publication, or the server is a standby. */
export async function recordSlotOwner(connection: Connection, ownPublication: string, claim: SlotClaim): Promise<void> {
  const prefix = ownerPrefix(claim.slot)
  for (const { publication, lines } of await readComments(connection)) {
    const own = publication === ownPublication ? [prefix + ownerOf(claim)] : []
    const updated = [...lines.filter((line) => !line.startsWith(prefix)), ...own]
    if (updated.toSorted().join('\n') === lines.toSorted().join('\n')) continue
    await connection.query(
      `COMMENT ON PUBLICATION ${quoteIdentifier(publication)} IS ${pg.escapeLiteral(updated.join('\n'))}`,
    )
  }
}
