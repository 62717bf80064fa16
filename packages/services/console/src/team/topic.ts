/** The compacted topic for shared filters and sendings. */
export const TEAM_TOPIC = '_ottla-console'
