import { GROUPS } from '../demo/names.ts'
import { ApiError, type Call, type Route } from '../http/route.ts'
import type { Round } from '../watch/round.ts'
import { schemaRights } from './schemas.ts'
import { done } from './topics.ts'

const OWN_PATH = '/api/broker/demo'

export const demoRoutes: readonly Route[] = [
  {
    method: 'POST',
    path: '/api/demo',
    summary: 'Starts a small shop that writes and reads topics whose names begin with `demo-`',
    answer: 'Done',
    run: async (call) => {
      const { mayWrite } = await schemaRights(call)
      if (!hasDemo(await freshRound(call))) await call.demo.start(mayWrite ? call.registry : null)
      return await done(call, 'demo started', {})
    },
  },
  {
    method: 'DELETE',
    path: '/api/demo',
    summary: 'Stops the shop, and deletes its topics, groups and schemas',
    answer: 'Done',
    run: async (call) => {
      if (call.demo.isRunning) await call.demo.stop()
      else await stopElsewhere(call)
      return await done(call, 'demo stopped', {})
    },
  },
  {
    method: 'DELETE',
    path: OWN_PATH,
    summary: 'The same, but only if the shop runs in this console',
    answer: 'Done',
    run: async (call) => {
      if (!call.demo.isRunning) return {}
      await call.demo.stop()
      return await done(call, 'demo stopped', {})
    },
  },
]

/** True if the demo runs in any console of the cluster. Every console sees the members of its groups. */
export function hasDemo({ groups }: Round): boolean {
  return (groups.get(GROUPS.billing)?.members ?? []).some(({ clientId }) => clientId === GROUPS.billing)
}

async function freshRound({ watcher }: Call): Promise<Round> {
  await watcher.refresh()
  return await watcher.latest()
}

async function stopElsewhere(call: Call): Promise<void> {
  await call.brokers?.deleteAtOthers((await call.watcher.latest()).cluster, OWN_PATH, call.signal)
  if (!hasDemo(await freshRound(call))) return
  const message =
    'the demo runs in another console, or for another user. Stop it there. If that console has ended, wait for a minute'
  throw new ApiError(409, 'NON_EMPTY_GROUP', message)
}
