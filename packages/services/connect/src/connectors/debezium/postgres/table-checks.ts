/** Finds out which PostgreSQL tables can be published safely, and captured completely. */
import { ConfigError } from '../../../errors.ts'

interface Queryable {
  query(sql: string): Promise<readonly unknown[]>
}

/** Whether the table `t` has a replica identity. Without one, a published table rejects UPDATE and DELETE. */
const HAS_IDENTITY = `(t.relreplident = 'f' OR EXISTS (
  SELECT FROM pg_index WHERE indrelid = t.oid AND indisvalid AND indimmediate
    AND CASE t.relreplident WHEN 'd' THEN indisprimary WHEN 'i' THEN indisreplident END))`

/** The table `c` and its partitions. */
export const TABLE_TREE = 'ARRAY(SELECT c.oid UNION SELECT relid FROM pg_partition_tree(c.oid))'

/** System tables have lower OIDs, and are never published. */
const FIRST_USER_OID = 16_384

export const oidArray = (ids: readonly number[]): string => `'{${ids.join()}}'::oid[]`

/** The names of the given tables, or of their partitions, that lack a replica identity. */
export async function tablesWithoutIdentity(
  database: Queryable,
  ids: readonly number[] | 'all',
): Promise<readonly string[]> {
  const rows = (await database.query(`
    SELECT DISTINCT t.oid::regclass::text AS name FROM pg_class c JOIN pg_class t ON t.oid = ANY (${TABLE_TREE})
    WHERE ${ids === 'all' ? `c.oid >= ${FIRST_USER_OID} AND c.relkind = 'r'` : `c.oid = ANY (${oidArray(ids)})`}
      AND t.relkind = 'r' AND t.relpersistence = 'p' AND NOT ${HAS_IDENTITY} ORDER BY 1`)) as readonly {
    name: string
  }[]
  return rows.map(({ name }) => name)
}

/** Throws a ConfigError if publishing the tables would make the application's writes fail. */
export async function checkReplicaIdentities(database: Queryable, ids: readonly number[] | 'all'): Promise<void> {
  const names = await tablesWithoutIdentity(database, ids)
  if (names.length === 0) return
  const exclusion =
    ids === 'all' ? 'publish only the captured tables with publication.autocreate.mode=filtered' : 'exclude the table'
  throw new ConfigError(
    `cannot publish ${names.join(', ')}: PostgreSQL rejects UPDATE and DELETE on a published table without a replica identity. Add a primary key, run ALTER TABLE ${names[0]} REPLICA IDENTITY FULL, or ${exclusion}. For insert-only tables, set ottla.replica.identity.check=false`,
  )
}

interface TableRow {
  readonly name: string
  readonly isLogged: boolean
  readonly hasKey: boolean
  readonly isKeyImmediate: boolean
  readonly isKeyGenerated: boolean
  readonly isFiltered: boolean
  /** The table or one of its partitions, if its replica identity omits the key. */
  readonly withOtherIdentity: string | null
}

/** Explains, for each unsuitable table, why its topic could not equal it. */
export async function postgresTableProblems(database: Queryable, ids: readonly number[]): Promise<readonly string[]> {
  const rows = (await database.query(`
    SELECT c.oid::regclass::text AS name, k.indimmediate AS "isKeyImmediate", row_security_active(c.oid) AS "isFiltered",
      (SELECT bool_and(relkind IN ('r', 'p') AND relpersistence = 'p') FROM pg_class WHERE oid = ANY (${TABLE_TREE})) AS "isLogged",
      k.indkey IS NOT NULL AS "hasKey",
      EXISTS (SELECT FROM pg_attribute WHERE attrelid = c.oid AND attnum = ANY (k.indkey) AND attgenerated <> '') AS "isKeyGenerated",
      (SELECT min(t.oid::regclass::text) FROM pg_class t WHERE t.oid = ANY (${TABLE_TREE}) AND NOT CASE t.relreplident
        WHEN 'f' THEN true WHEN 'd' THEN k.indisprimary WHEN 'i' THEN k.indisreplident AND t.oid = c.oid ELSE false END) AS "withOtherIdentity"
    FROM pg_class c LEFT JOIN LATERAL (
      SELECT * FROM pg_index WHERE indrelid = c.oid AND (indisprimary OR indisreplident) ORDER BY indisprimary DESC LIMIT 1
    ) k ON true
    WHERE c.oid = ANY (${oidArray(ids)}) ORDER BY 1`)) as readonly TableRow[]
  return rows.flatMap((table) => {
    const problem = problemOf(table)
    return problem === null ? [] : `cannot capture ${table.name}: ${problem}`
  })
}

function problemOf(table: TableRow): string | null {
  if (!table.isLogged) {
    return 'the log has no changes of views, foreign tables or unlogged tables. Leave it out, or poll it instead'
  }
  if (!table.hasKey) {
    return 'it has no primary key to identify its rows. Add one, choose a unique index with REPLICA IDENTITY USING INDEX, or leave the table out'
  }
  if (!table.isKeyImmediate) {
    return 'its primary key is deferrable, so two rows can briefly share a key. Recreate the key as NOT DEFERRABLE, or leave the table out'
  }
  if (table.isKeyGenerated) {
    return 'its key has a generated column, which the log omits. Change the key, or leave the table out'
  }
  if (table.isFiltered) return 'row-level security hides rows from this user. Connect as a user with BYPASSRLS'
  if (table.withOtherIdentity === null) return null
  return `its replica identity is not its key, so the log cannot identify deleted rows. Run ALTER TABLE ${table.withOtherIdentity} REPLICA IDENTITY FULL`
}
