import { ApiError, type Route } from '../http/route.ts'
import { TEAM_TOPIC } from './topic.ts'

/**
 * The shared topic has entries about all topics, also about those that a user may not see. So only administrators get
 * its records.
 */
export function withoutTeamTopic(route: Route): Route {
  const run: Route['run'] = (call) => {
    if (call.path['topic'] !== TEAM_TOPIC || call.isAdministrator) return route.run(call)
    const message = `The console shows the records of ${TEAM_TOPIC} only to users with the permission ALTER for the cluster.`
    throw new ApiError(403, 'TOPIC_AUTHORIZATION_FAILED', message)
  }
  return { ...route, run }
}
