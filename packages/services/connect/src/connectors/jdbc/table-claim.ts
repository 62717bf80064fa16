/** Keeps a copy's claim as a line in the comment of its table, beside any text that a user has put there. */
import type { TargetClaim } from '../../connector.ts'
import { RetriableError } from '../../errors.ts'
import type { Database } from './database.ts'

const PREFIX = 'Ottla copies this topic into the table: '

const POSTGRES_QUERY = `SELECT obj_description(to_regclass($1), 'pg_class') AS comment`
const MYSQL_QUERY = `
  SELECT table_comment AS comment FROM information_schema.tables
  WHERE table_schema = coalesce($2, DATABASE()) AND table_name = $1`

/** undefined for SQLite, which has no comments, and whose file belongs to one machine. */
export function tableClaim(database: Database, table: string): TargetClaim | undefined {
  if (database.hasDynamicTypes === true) return undefined
  const isMySql = database.ignoresCase
  const readLines = async (): Promise<string[]> => {
    const [name, schema = null] = table.split('.').toReversed()
    const [row] = await (isMySql
      ? database.query(MYSQL_QUERY, [name, schema])
      : database.query(POSTGRES_QUERY, [database.table(table)]))
    const comment = String((row?.['comment'] as string | null | undefined) ?? '')
    return comment === '' ? [] : comment.split('\n')
  }
  const claim: TargetClaim = {
    read: async () => (await readLines()).find((line) => line.startsWith(PREFIX))?.slice(PREFIX.length) ?? null,
    write: async (text) => {
      const comment = [...(await readLines()).filter((line) => !line.startsWith(PREFIX)), PREFIX + text].join('\n')
      if (isMySql) {
        await database.query(`ALTER TABLE ${database.table(table)} COMMENT = $1`, [comment])
        return
      }
      // The statement takes no parameters.
      const [quoted] = await database.query('SELECT quote_literal($1::text) AS text', [comment])
      await database.query(`COMMENT ON TABLE ${database.table(table)} IS ${String(quoted!['text'])}`)
    },
  }
  const retriable = (error: unknown): never => asRetriable(database, error)
  return { read: () => claim.read().catch(retriable), write: (text) => claim.write(text).catch(retriable) }
}

/** Rethrows an error, for the worker to retry if it is transient. */
export function asRetriable(database: Database, error: unknown): never {
  if (database.failure(error) !== 'transient') throw error
  throw new RetriableError((error as Error).message, { cause: error })
}
