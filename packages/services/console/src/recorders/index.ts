/**
 * What a broker records for its console from its start on. The rest of the console is only loaded when somebody opens
 * it.
 */
export { MetricHistory } from './metric-history.ts'
export { RecentAudit } from './recent-audit.ts'
