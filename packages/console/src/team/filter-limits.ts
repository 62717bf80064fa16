/** The pages use them, too. */
export const MAX_NAME = 60
export const MAX_FILTER = 2000
/** For each topic. */
export const MAX_FILTERS = 50
