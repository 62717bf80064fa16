import { CATALOG_TOPIC, CONSOLE_TOPIC } from '@ottla/base/system-topics'
import { authorizeTopic } from '../http/authorize.ts'
import { ApiError, type Call, type Route } from '../http/route.ts'

/** Protects the records of internal topics in a route that reads the topic in its path. */
export function guardRecords(route: Route): Route {
  const run: Route['run'] =
    route.isStream === true
      ? async function* (call) {
          await checkTopic(call)
          yield* route.run(call) as AsyncIterable<object | string>
        }
      : (call) => checkTopic(call).then(() => route.run(call))
  const plan = route.plan && ((call: Call) => checkTopic(call).then(() => route.plan!(call)))
  return { ...route, run, plan } as Route
}

async function checkTopic(call: Call): Promise<void> {
  const topic = call.path['topic']!
  // The entries of these shared topics also cover topics that are hidden from other users.
  if ((topic === CONSOLE_TOPIC || topic === CATALOG_TOPIC) && !call.isAdministrator) {
    const message = `The console shows the records of ${topic} only to users with ALTER on the cluster.`
    throw new ApiError(403, 'TOPIC_AUTHORIZATION_FAILED', message)
  }
  await authorizeTopic(call, topic, 'read')
}
