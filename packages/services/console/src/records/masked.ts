/** Duplicates the constant of `@ottla/schema`, so that the pages and most requests need not load that package. */
export const MASKED = '<MASKED>'
