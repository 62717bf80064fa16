import type { Database } from './database.ts'

export async function inTransaction(database: Database, work: () => Promise<void>): Promise<void> {
  // SQLite cannot wait for another writer once a transaction has read.
  await database.query(database.hasGlobalLock === true ? 'BEGIN IMMEDIATE' : 'BEGIN')
  try {
    await work()
    await database.query('COMMIT')
  } catch (error) {
    // If the connection is lost, the database has already rolled back.
    await database.query('ROLLBACK').catch(() => {})
    throw error
  }
}

/** Resolves to the error if the database refuses a value. The transaction remains usable. */
export async function inSavepoint(database: Database, work: () => Promise<unknown>): Promise<Error | null> {
  let refusal: Error | null = null
  await database.query('SAVEPOINT record')
  try {
    await work()
  } catch (error) {
    if (database.failure(error) !== 'record') throw error
    await database.query('ROLLBACK TO SAVEPOINT record')
    refusal = error as Error
  }
  await database.query('RELEASE SAVEPOINT record')
  return refusal
}
