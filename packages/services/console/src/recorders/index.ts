/** Recorders that run from broker startup. The rest of the console is loaded on first use. */
export { MetricHistory } from './metric-history.ts'
export { RecentAudit } from './recent-audit.ts'
