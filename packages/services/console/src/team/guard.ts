import { CATALOG_TOPIC } from '@ottla/client/internal'
import { ApiError, type Route } from '../http/route.ts'
import { TEAM_TOPIC } from './topic.ts'

/**
 * The shared topics have entries about all topics, also about those that a user may not see. So only administrators get
 * their records.
 */
export function withoutTeamTopic(route: Route): Route {
  const run: Route['run'] = (call) => {
    const { topic } = call.path
    if ((topic !== TEAM_TOPIC && topic !== CATALOG_TOPIC) || call.isAdministrator) return route.run(call)
    const message = `The console shows the records of ${topic} only to users with the permission ALTER for the cluster.`
    throw new ApiError(403, 'TOPIC_AUTHORIZATION_FAILED', message)
  }
  return { ...route, run }
}
