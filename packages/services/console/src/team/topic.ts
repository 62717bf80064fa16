/** The compacted topic for shared filters and redrives. */
export const TEAM_TOPIC = '_ottla-console'
