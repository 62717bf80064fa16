/** The limits of shared filters. The API and the pages both check them. */
export const MAX_NAME_LENGTH = 60
export const MAX_FILTER_LENGTH = 2000
/** For each topic. */
export const MAX_FILTERS = 50
