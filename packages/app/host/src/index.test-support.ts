/** Fixtures for the tests of other packages. */

export {
  basic,
  bearer,
  openForTest,
  SECURED,
  SECURED_WITH_OAUTH,
  type ServiceCluster,
  startCluster,
} from './integration/cluster.test-support.ts'
export { startWorker } from './integration/connect.test-support.ts'
