/** The mask of `@ottla/schema`. The pages and most requests must not load that package. */
export const MASKED = '<MASKED>'
