export { AuditLog } from './audit/audit-log.ts'
export { type AuditEvent, type AuditEventInit, senderOf } from './audit/event.ts'
export { ANONYMOUS, type Authentication, noAuthentication } from './authentication.ts'
export {
  type Access,
  type AllowedNames,
  type Authorizer,
  allowEverything,
  allowedOperations,
  authorizeOnClusterOrTopics,
  CLUSTER_NAME,
  isAllowed,
  isAllowedOnCluster,
  OPERATION_CODES,
  OPERATIONS_NOT_REQUESTED,
  type Operation,
  type Requester,
  type ResourceKind,
} from './authorization.ts'
export type { ClientDescription, ClientEvents, ConnectedClient, NotServed } from './client-events.ts'
export { type ConnectionContext, type ListenerKind, onConnectionClosed, whileConnected } from './connection-context.ts'
export { mayManageTokens } from './delegation-tokens.ts'
export { Dispatcher, type DispatcherOptions } from './dispatcher.ts'
export { MAX_REQUEST_ELEMENTS, maxPartitionElements } from './element-limits.ts'
export {
  type AnyHandler,
  type BaseCall,
  type Call,
  type Handler,
  type HandlerResult,
  type HandlerTable,
  handler,
  type RequestContext,
} from './handler.ts'
export { commonHandlers } from './handlers/index.ts'
export type { FinalizedFeatures, NodeInfo } from './node-info.ts'
export { offeredApis } from './offered-apis.ts'
export { parsePrincipalRules } from './principal-rules.ts'
export type { RequestCost, RequestUsage } from './request-cost.ts'
export { SaslError, type SaslExchange, type SaslMechanism, type SaslResponse } from './sasl/mechanism.ts'
export { createSaslMetrics } from './sasl/metrics.ts'
export { oauthBearerMechanism, type TokenCheck } from './sasl/oauthbearer.ts'
export { plainMechanism } from './sasl/plain.ts'
export { type ScramOptions, scramKeys, scramMechanism } from './sasl/scram.ts'
export { type SaslServer, SaslSession } from './sasl/session.ts'
