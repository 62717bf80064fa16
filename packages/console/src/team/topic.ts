/** The compacted topic that has what the users of the console share. */
export const TEAM_TOPIC = '_ottla-console'
