import { MetricRegistry } from '@ottla/base'
import { isAllowedOnCluster } from '@ottla/platform'
import { AclOperation } from '@ottla/protocol'
import type { Call } from '../call.ts'
import { FORBIDDEN, ServerError } from '../errors.ts'
import { fetchLags, statusOf } from '../queries/status.ts'
import { Rights, topicsOf } from '../statements/rights.ts'

/** The labels name every user's queries, so this needs the same permission as a broker's metrics. */
export async function metricsResponse({ server, caller }: Call): Promise<Response> {
  if (caller.id !== '' && (await isAllowedOnCluster(caller.kafka, AclOperation.DESCRIBE)) !== true) {
    throw new ServerError(FORBIDDEN, 'reading metrics requires DESCRIBE permission on the cluster')
  }
  const { log, runners, options } = server
  const queries = [...log.catalog.queries.values()]
  const [lags, rights] = await Promise.all([
    fetchLags(queries, options.kafka),
    Rights.of(options.kafka, queries.flatMap(topicsOf)),
  ])
  const metrics = new MetricRegistry()
  for (const query of queries) {
    const id = (name: string, tags = {}) => ({
      group: 'ottla.sql',
      type: 'query',
      name,
      tags: { query: query.id, ...tags },
    })
    const { losses, error, running } = runners.stateOf(query.id)
    const current = statusOf(query, error, rights).state
    for (const state of ['RUNNING', 'PAUSED', 'ERROR']) {
      metrics.gauge(id('state', { state }), () => Number(state === current))
    }
    metrics.meter(id('late-records')).mark(losses.late)
    metrics.meter(id('skipped-records')).mark(losses.skipped)
    metrics.meter(id('unmatched-records')).mark(losses.unmatched)
    metrics.meter(id('rounded-records')).mark(losses.rounded)
    metrics.meter(id('failed-expressions')).mark(losses.failed)
    metrics.meter(id('restored-records')).mark(running?.streams.metrics().restoredRecords ?? 0)
    const lag = lags.get(query.id)
    if (lag !== undefined) metrics.gauge(id('lag-records'), () => lag)
  }
  return options.renderMetrics(metrics)
}
