/** The registry, the gateway and Connect with their HTTP ports, without a node and the console. */
export { DEV_CONNECT_PROPS, startConnect } from './connect-service.ts'
export { startGateway } from './gateway-service.ts'
export type { LazyService } from './lazy-service.ts'
export { startRegistry } from './registry-service.ts'
export { startSql } from './sql-service.ts'
