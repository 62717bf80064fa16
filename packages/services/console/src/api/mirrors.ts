import type { Route } from '../http/route.ts'
import type { MirrorList } from '../mirror-types.ts'

export const mirrorRoutes: readonly Route[] = [
  {
    method: 'GET',
    path: '/api/mirrors',
    permission: 'read',
    summary: 'The mirrors that copy topics into this cluster, with the state and the lag of each partition',
    responseType: 'MirrorList',
    run: async ({ watcher, clock }): Promise<MirrorList> => ({
      mirrors: await watcher.mirrors.list(),
      time: clock.now(),
    }),
  },
]
