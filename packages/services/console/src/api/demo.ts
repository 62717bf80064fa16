import { GROUPS } from '../demo/names.ts'
import { ApiError, type Call, type Route } from '../http/route.ts'
import type { ClusterSnapshot } from '../watch/snapshot.ts'
import { schemaRights } from './schemas.ts'
import { completeChange } from './topics.ts'

const BROKER_DEMO_PATH = '/api/broker/demo'

export const demoRoutes: readonly Route[] = [
  {
    method: 'POST',
    path: '/api/demo',
    permission: 'write',
    summary: 'Starts the demo shop, which uses topics whose names begin with `demo-`',
    responseType: 'Done',
    run: async (call) => {
      const { mayWrite } = await schemaRights(call)
      if (!hasDemo(await freshSnapshot(call))) await call.demo.start(mayWrite ? call.registry : null)
      return await completeChange(call, 'demo started', {})
    },
  },
  {
    method: 'DELETE',
    path: '/api/demo',
    permission: 'write',
    summary: 'Stops the shop, and deletes its topics, groups and schemas',
    responseType: 'Done',
    run: async (call) => {
      if (call.demo.isRunning) await call.demo.stop()
      else await stopOnOtherBrokers(call)
      return await completeChange(call, 'demo stopped', {})
    },
  },
  {
    method: 'DELETE',
    path: BROKER_DEMO_PATH,
    permission: 'write',
    summary: 'Stops and deletes the demo only if it is running in this console',
    responseType: 'Done',
    run: async (call) => {
      if (!call.demo.isRunning) return {}
      await call.demo.stop()
      return await completeChange(call, 'demo stopped', {})
    },
  },
]

/** True if the demo runs in any console of the cluster. Every console sees the members of its groups. */
export function hasDemo({ groups }: ClusterSnapshot): boolean {
  return (groups.get(GROUPS.billing)?.members ?? []).some(({ clientId }) => clientId === GROUPS.billing)
}

async function freshSnapshot({ watcher }: Call): Promise<ClusterSnapshot> {
  await watcher.refresh()
  return await watcher.latest()
}

async function stopOnOtherBrokers(call: Call): Promise<void> {
  await call.brokers?.deleteAtOthers((await call.watcher.latest()).cluster, BROKER_DEMO_PATH, call.signal)
  if (!hasDemo(await freshSnapshot(call))) return
  const message =
    'the demo is running in another console or for another user. Stop it there. If that console has exited, try again in a minute'
  throw new ApiError(409, 'NON_EMPTY_GROUP', message)
}
