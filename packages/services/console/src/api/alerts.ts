import { ApiError, type Call, type Route } from '../http/route.ts'
import type { AlertKind, AlertList } from '../operation-types.ts'
import { ALERT_DELAYS_MS } from '../watch/alert-log.ts'
import { CONNECT_KINDS } from '../watch/connector-watch.ts'

export const alertRoutes: readonly Route[] = [
  {
    method: 'GET',
    path: '/api/alerts',
    permission: 'read',
    summary: 'The rules of `ottla watch`, and the problems that they have found since the console was opened',
    query: { after: `Only problems that lasted at least this many ms: ${ALERT_DELAYS_MS.join(', ')}. Default 0` },
    responseType: 'AlertList',
    run: async (call): Promise<AlertList> => {
      const afterMs = Number(call.query.get('after') ?? 0)
      if (!ALERT_DELAYS_MS.includes(afterMs)) {
        throw new ApiError(400, 'INVALID_REQUEST', `\`after\` must be one of ${ALERT_DELAYS_MS.join(', ')}`)
      }
      const isShown = await prepareChecks(call)
      const { rules, alerts, ...list } = call.alerts.list(afterMs, call.clock.now())
      const isSelected = ({ kind }: { readonly kind: AlertKind }): boolean => isShown(kind)
      return { ...list, rules: rules.filter(isSelected), alerts: alerts.filter(isSelected) }
    },
  },
]

/** Waits for current results, and resolves to a test for the kinds that this caller may see. */
export async function prepareChecks(call: Call): Promise<(kind: AlertKind) => boolean> {
  const { watcher, isAdministrator, connectClusters } = call
  const { hasConnect } = await watcher.latest()
  // In `ottla dev`, a request would start the worker, so query it only if the cluster uses Connect.
  if (isAdministrator && hasConnect && watcher.connectors.start(connectClusters)) await watcher.refresh()
  return (kind) => !CONNECT_KINDS.includes(kind) || (isAdministrator && watcher.connectors.isStarted)
}
