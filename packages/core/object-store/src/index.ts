export { checkObjectStore, hasConditionalWrites } from './check.ts'
export { openObjectStore } from './open.ts'
export type { ObjectStoreOptions } from './options.ts'
