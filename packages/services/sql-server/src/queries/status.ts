import { forEachConcurrently } from '@ottla/base'
import { type Kafka, KafkaError } from '@ottla/client'
import type { PersistentQuery } from '@ottla/sql'
import type { QueryInfo } from '@ottla/sql/client'
import type { Rights } from '../statements/rights.ts'

const CONCURRENT_LAG_REQUESTS = 16
const LAG_TIMEOUT_MS = 2000

/** `failure` is the error of the query's runner. */
export function statusOf(
  query: PersistentQuery,
  failure: string | null,
  rights: Rights,
): Pick<QueryInfo, 'state' | 'error'> {
  // The query does not fail on a missing topic: it waits.
  const missing = query.sources.find(({ topic }) => rights.isMissing(topic))?.topic
  const error =
    failure ?? (missing === undefined ? null : `topic ${missing} was deleted. Recreate it, or terminate the query`)
  const state = query.isPaused === true ? 'PAUSED' : error === null ? 'RUNNING' : 'ERROR'
  return { state, error }
}

/** By query id. Omits a lag that cannot be determined, because the list is needed most during an outage. */
export async function fetchLags(queries: readonly PersistentQuery[], kafka: Kafka): Promise<Map<string, number>> {
  const lags = new Map<string, number>()
  await forEachConcurrently(queries, CONCURRENT_LAG_REQUESTS, async ({ id, applicationId }) => {
    try {
      const partitions = await kafka.admin().groups.lag(applicationId, { totalTimeoutMs: LAG_TIMEOUT_MS })
      if (partitions.some(({ isOutOfRange }) => isOutOfRange)) return
      lags.set(
        id,
        partitions.reduce((sum, { lag }) => sum + lag, 0),
      )
    } catch (error) {
      if (!(error instanceof KafkaError)) throw error
    }
  })
  return lags
}
