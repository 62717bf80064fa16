/** The classes in which tests plant bugs. */
export { Batch } from './consumer/batch.ts'
export { Feed } from './consumer/feed.ts'
export { Transactions } from './producer/transactions.ts'
