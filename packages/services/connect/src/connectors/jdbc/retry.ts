import type { TaskContext } from '../../connector.ts'
import { pause } from '../../timers.ts'
import type { ConnectionConfig, Database } from './database.ts'

interface Context extends Pick<TaskContext<never>, 'signal' | 'reportRetry'> {
  readonly config: ConnectionConfig
}

/** Retries `work` on a new connection after transient failures. */
export async function retrying<T>(database: Database, context: Context, work: () => Promise<T>): Promise<T> {
  for (let left = context.config['max.retries']; ; left--) {
    try {
      const result = await work()
      context.reportRetry(null)
      return result
    } catch (error) {
      await waitAfter(error, database, context, left)
    }
  }
}

/** Closes the connection and backs off. Throws if the error is not retriable, or no retries remain. */
export async function waitAfter(
  error: unknown,
  database: Database,
  { config, signal, reportRetry }: Context,
  left: number,
): Promise<void> {
  const message = error instanceof Error ? error.message : String(error)
  if (database.failure(error) !== 'passing' || left <= 0 || signal.aborted) {
    throw new Error(`the database cannot be used: ${message}`, { cause: error })
  }
  reportRetry(message)
  await database.close().catch(() => {})
  await pause(config['retry.backoff.ms'], signal)
}
