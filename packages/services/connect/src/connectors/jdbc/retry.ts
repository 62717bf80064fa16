import type { TaskContext } from '../../connector.ts'
import { ConfigError } from '../../errors.ts'
import { pause } from '../../timers.ts'
import type { ConnectionConfig, Database } from './database.ts'

interface Context extends Pick<TaskContext<never>, 'signal' | 'reportRetry'> {
  readonly config: ConnectionConfig
}

export function retryLimit({ 'max.retries': limit }: ConnectionConfig): number {
  return limit < 0 ? Infinity : limit
}

/** Retries `work` on a new connection after transient failures. */
export async function withRetries<T>(database: Database, context: Context, work: () => Promise<T>): Promise<T> {
  for (let retriesLeft = retryLimit(context.config); ; retriesLeft--) {
    try {
      const result = await work()
      context.reportRetry(null)
      return result
    } catch (error) {
      await backOffOrThrow(error, database, context, retriesLeft)
    }
  }
}

/** Closes the connection and backs off. Throws if the error is not retriable, or no retries remain. */
export async function backOffOrThrow(
  error: unknown,
  database: Database,
  { config, signal, reportRetry }: Context,
  retriesLeft: number,
): Promise<void> {
  if (error instanceof ConfigError) throw error
  const message = error instanceof Error ? error.message : String(error)
  if (database.failure(error) !== 'transient' || retriesLeft <= 0 || signal.aborted) {
    const problem = database.failure(error) === 'transient' ? 'database unavailable' : 'database error'
    throw new Error(`${problem}: ${message}`, { cause: error })
  }
  reportRetry(message)
  await database.close().catch(() => {})
  await pause(config['retry.backoff.ms'], signal)
}
