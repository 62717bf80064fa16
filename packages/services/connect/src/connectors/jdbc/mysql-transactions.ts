import { randomInt, randomUUID } from 'node:crypto'
import { ConfigError } from '../../errors.ts'
import { pause } from '../../timers.ts'
import type { Database } from './database.ts'

/** InnoDB refreshes its list of transactions only after nobody has read it for this long. */
const CACHE_IDLE_MS = 100
const MAX_BACKOFF_MS = 2000
const ACCESS_DENIED = 1227

/** The open transactions that have written or locked rows. Rejects with a ConfigError without the PROCESS privilege. */
export async function listWritingTransactions(database: Database): Promise<readonly string[]> {
  for (let backoffMs = CACHE_IDLE_MS; ; backoffMs = Math.min(backoffMs * 2, MAX_BACKOFF_MS)) {
    const found = await readIfCurrent(database).catch((error: Error) => {
      if (((error.cause ?? error) as { errno?: number }).errno !== ACCESS_DENIED) throw error
      throw new ConfigError(
        'cannot wait for open transactions, whose rows polling would skip. Grant the PROCESS privilege, use change data capture (--changes), or accept the loss with ottla.await.transactions=false',
      )
    })
    if (found !== null) return found
    await pause(CACHE_IDLE_MS + randomInt(backoffMs))
  }
}

/** The list is current if it shows this very query, which therefore runs in a transaction. Otherwise null. */
async function readIfCurrent(database: Database): Promise<string[] | null> {
  const marker = randomUUID()
  // Under READ COMMITTED, the next statement would not begin a transaction in InnoDB.
  await database.query('SET TRANSACTION ISOLATION LEVEL REPEATABLE READ')
  await database.query('START TRANSACTION WITH CONSISTENT SNAPSHOT')
  try {
    const rows = await database.query(`SELECT '${marker}' AS marker, trx_query AS query,
      trx_lock_structs + trx_rows_modified AS writes, CONCAT('connection ', trx_mysql_thread_id, ' (', trx_id, ')') AS id
      FROM information_schema.innodb_trx`)
    if (!rows.some(({ query }) => String(query).includes(marker))) return null
    return rows.filter(({ writes }) => Number(writes) > 0).map(({ id }) => String(id))
  } finally {
    await database.query('ROLLBACK')
  }
}
