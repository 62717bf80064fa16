/** The compacted topic for shared filters. */
export const TEAM_TOPIC = '_ottla-console'
