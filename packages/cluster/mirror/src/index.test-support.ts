/** Fixtures for the tests of other packages. */
export { TwoClusters } from './integration/mirror.test-support.ts'
