import { ApiError, type Route } from '../http/route.ts'
import type { AlertList } from '../operation-types.ts'
import { ALERT_DELAYS_MS } from '../watch/alert-log.ts'

export const alertRoutes: readonly Route[] = [
  {
    method: 'GET',
    path: '/api/alerts',
    permission: 'read',
    summary: 'The rules of `ottla watch`, and the problems that they have found since the console was opened',
    query: { after: `Only problems that lasted at least this many ms: ${ALERT_DELAYS_MS.join(', ')}. Default 0` },
    responseType: 'AlertList',
    run: async ({ watcher, alerts, clock, query }): Promise<AlertList> => {
      const afterMs = Number(query.get('after') ?? 0)
      if (!ALERT_DELAYS_MS.includes(afterMs)) {
        throw new ApiError(400, 'INVALID_REQUEST', `\`after\` must be one of ${ALERT_DELAYS_MS.join(', ')}`)
      }
      await watcher.latest()
      return alerts.list(afterMs, clock.now())
    },
  },
]
