export { startHttp } from './http/server.ts'
export { RunningNode } from './node/run-node.ts'
export { type ConnectServerOptions, startConnect } from './services/connect-service.ts'
export {
  CONNECTORS_TOPIC,
  type DevServices,
  runConnectors,
  runQueries,
  startDevServices,
} from './services/dev-services.ts'
export { startGateway } from './services/gateway-service.ts'
export type { LazyService } from './services/lazy-service.ts'
export { startRegistry } from './services/registry-service.ts'
export { startSql } from './services/sql-service.ts'
