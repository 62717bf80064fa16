/** The publication of a connector, and the replica identities of its tables. They decide what is in the log. */

import { ConfigError } from '../../../errors.ts'
import { quoteIdentifier } from '../../jdbc/database.ts'
import { createNameMatcher } from '../patterns.ts'
import { type PostgresConfig, parseIdentityRules } from './config.ts'
import type { PostgresConnection } from './connection.ts'
import { checkReplicaIdentities, tablesWithoutIdentity } from './table-checks.ts'
import { type ListedTable, type PostgresTables, retryIfAltered, sqlName } from './tables.ts'

export async function preparePublication(
  connection: PostgresConnection,
  config: PostgresConfig,
  tables: PostgresTables,
): Promise<void> {
  const chosen = await tables.list()
  await setReplicaIdentities(connection, config, chosen)
  await publishTables(connection, config, chosen)
  const listed = await tables.list()
  const published = listed.filter(({ isPublished }) => isPublished)
  const isCovered = ({ id, ancestors, isPublished }: ListedTable): boolean =>
    isPublished || published.some((other) => other.ancestors.includes(id) || ancestors.includes(other.id))
  for (const { schema, table, isPartitioned } of listed.filter((candidate) => !isCovered(candidate))) {
    const advice = isPartitioned ? '. Set publish.via.partition.root=true, or choose its partitions' : ''
    tables.tableFilter.warnOnce(`an included table is not captured, because it is not in the publication${advice}`, {
      table: `${schema}.${table}`,
    })
  }
}

/** Withdraws the tables that have lost their replica identity, whose updates and deletes PostgreSQL now rejects. */
export async function unpublishUnwritable(
  connection: PostgresConnection,
  config: PostgresConfig,
  tables: readonly ListedTable[],
): Promise<void> {
  const published = tables.filter(({ isPublished }) => isPublished)
  const ids = published.map(({ id }) => id)
  if ((await tablesWithoutIdentity(connection, ids)).length === 0) return
  for (const table of published) {
    if ((await tablesWithoutIdentity(connection, [table.id])).length === 0) continue
    await connection.query(
      `ALTER PUBLICATION ${quoteIdentifier(config['publication.name'])} DROP TABLE ONLY ${sqlName(table)}`,
    )
  }
}

/** The tables that cover each captured row exactly once: either partitioned tables or their partitions. */
export function distinctTables(chosen: readonly ListedTable[], viaRoot: boolean): readonly ListedTable[] {
  if (viaRoot) return chosen.filter(({ ancestors }) => !chosen.some(({ id }) => ancestors.includes(id)))
  return chosen.filter(({ id }) => !chosen.some(({ ancestors }) => ancestors.includes(id)))
}

async function publishTables(
  connection: PostgresConnection,
  config: PostgresConfig,
  chosen: readonly ListedTable[],
): Promise<void> {
  const { 'publication.autocreate.mode': mode, 'publish.via.partition.root': viaRoot } = config
  const name = quoteIdentifier(config['publication.name'])
  const [found] = await connection.query<{ pubviaroot?: boolean }>('SELECT * FROM pg_publication WHERE pubname = $1', [
    config['publication.name'],
  ])
  const distinct = distinctTables(chosen, viaRoot)
  if (!viaRoot && found?.pubviaroot !== true) await checkPartitions(connection, distinct)
  if (config['ottla.replica.identity.check']) {
    const added = distinct.filter(({ isPublished }) => !isPublished).map(({ id }) => id)
    if (mode === 'filtered') await checkReplicaIdentities(connection, added)
    else if (mode === 'all_tables' && found === undefined) await checkReplicaIdentities(connection, 'all')
  }
  if (mode === 'filtered' && distinct.length === 0) {
    throw new ConfigError('cannot configure the publication: no table matches table.include.list')
  }
  const option = '(publish_via_partition_root = true)'
  if (found === undefined) {
    if (mode === 'disabled') {
      throw new ConfigError(
        `publication ${name} does not exist. Create it, or set publication.autocreate.mode=all_tables`,
      )
    }
    const members = mode === 'all_tables' ? 'FOR ALL TABLES' : ''
    await connection.query(`CREATE PUBLICATION ${name} ${members} ${viaRoot ? `WITH ${option}` : ''}`)
  }
  if (mode === 'filtered') await setMembers(connection, config['publication.name'], distinct)
  if (!viaRoot || (found?.pubviaroot ?? true)) return
  // Others may read a publication that the connector does not manage.
  const change = `ALTER PUBLICATION ${name} SET ${option}`
  if (mode !== 'filtered') {
    throw new ConfigError(`publish.via.partition.root requires altering the publication: ${change}`)
  }
  await connection.query(change)
}

/** Each statement locks one table. Locking several could deadlock with a migration, and PostgreSQL may abort either. */
async function setMembers(
  connection: PostgresConnection,
  publication: string,
  tables: readonly ListedTable[],
): Promise<void> {
  const members = await connection.query<{ id: number; name: string }>(
    'SELECT prrelid AS id, prrelid::regclass::text AS name FROM pg_publication_rel JOIN pg_publication p ON p.oid = prpubid WHERE pubname = $1',
    [publication],
  )
  const alter = `ALTER PUBLICATION ${quoteIdentifier(publication)}`
  for (const table of tables.filter(({ id }) => !members.some((member) => member.id === id))) {
    // Without ONLY, tables that inherit from a captured one would be published too.
    await connection.query(`${alter} ADD TABLE ONLY ${sqlName(table)}`).catch(retryIfAltered)
  }
  for (const { name } of members.filter(({ id }) => !tables.some((table) => table.id === id))) {
    await connection.query(`${alter} DROP TABLE ONLY ${name}`).catch(retryIfAltered)
  }
}

/** The log attributes rows to partitions. If only the parent table is captured, no row would ever arrive. */
async function checkPartitions(connection: PostgresConnection, tables: readonly ListedTable[]): Promise<void> {
  for (const { id, schema, table } of tables.filter(({ isPartitioned }) => isPartitioned)) {
    if ((await connection.query('SELECT 1 FROM pg_inherits WHERE inhparent = $1', [id])).length === 0) continue
    throw new ConfigError(
      `${schema}.${table} is partitioned, and none of its partitions is captured. Set publish.via.partition.root=true, include its partitions, or exclude the table`,
    )
  }
}

async function setReplicaIdentities(
  connection: PostgresConnection,
  config: PostgresConfig,
  tables: readonly ListedTable[],
): Promise<void> {
  const rules = parseIdentityRules(config['replica.identity.autoset.values'])!
  const matchers = rules.map(({ pattern }) => createNameMatcher([pattern]))
  for (const table of tables) {
    const name = `${table.schema}.${table.table}`
    const [rule, other] = rules.filter((_rule, index) => matchers[index]!(name))
    if (other !== undefined) throw new ConfigError(`two patterns of replica.identity.autoset.values match ${name}`)
    // The statement takes an exclusive lock, so it runs only when needed.
    if (rule === undefined || (rule.index === null && rule.identity.startsWith(table.identity))) continue
    const identity = rule.index === null ? rule.identity : `USING INDEX ${rule.index}`
    await connection.query(`ALTER TABLE ${sqlName(table)} REPLICA IDENTITY ${identity}`)
  }
}
