/** Fixtures for the tests of other packages. */
export { AT, TieredCluster } from './integration/tiered.test-support.ts'
