/** Fixtures for the tests of other packages. */
export { hostOf, type Roles, SimCluster, takeSnapshot } from './cluster-tests/cluster.test-support.ts'
export { forgeBatches, forgeField, forgeResponses } from './hostile-tests/forgery.test-support.ts'
export { addressOf, startSecured } from './security/secured.test-support.ts'
