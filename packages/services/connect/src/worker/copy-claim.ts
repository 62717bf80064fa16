/** Tells the copies of all clusters which topic fills a target. Their own settings and states cannot. */
import type { Logger } from '@ottla/base'
import { shellQuote } from '@ottla/base/escape'
import type { CopyTarget } from '../connector.ts'
import { ConfigError, RetriableError } from '../errors.ts'
import { SHARED } from './copy-decision.ts'

export function takenOverError(connector: string, target: string): ConfigError {
  return new ConfigError(
    `the copy of another topic has taken over ${target}, as after a failover, so this sink would write outdated rows. To take it back, run \`ottla connect resync ${shellQuote(connector)}\``,
  )
}

/**
 * Only warns if the target refuses, because its user may be allowed to write nothing but rows. A copy that merges
 * fails instead if another one would delete its rows.
 */
export async function writeClaim({ name, claim }: CopyTarget, text: string, logger: Logger): Promise<void> {
  const current = await claim?.read()
  if (claim === undefined || current === text) return
  await claim.write(text).catch((error: Error) => {
    if (error instanceof RetriableError) throw error
    if (text === SHARED && current !== null) {
      throw new ConfigError(
        `cannot mark ${name} as shared, so its other copy could delete these rows: ${error.message}`,
      )
    }
    const message = 'cannot claim a target, so the sink of a cluster that has failed could still write to it'
    logger.log('warn', message, { target: name, error: error.message })
  })
}
