/** Fixtures for the tests of other packages. */
export { startWorker } from './integration/connect.test-support.ts'
