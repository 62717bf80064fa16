export {
  Channel,
  type ChannelOptions,
  type ChannelRequestOptions,
  UnsupportedRequestError,
} from './channel.ts'
export type { Authenticate } from './connection-setup.ts'
export { FrameReader, type FrameSink, ReadBuffer } from './frame-reader.ts'
export {
  type ConnectionLimits,
  DEFAULT_CONNECTION_LIMITS,
  MAX_SMALL_REQUEST_BYTES,
  MAX_UNAUTHENTICATED_REQUEST_BYTES,
} from './limits.ts'
export { type Exchange, PeerConnection, type PeerConnectionOptions, type Traffic } from './peer-connection.ts'
export { type OutgoingResponse, RequestFrame } from './request-frame.ts'
export { RequestMemory } from './request-memory.ts'
export { ResponseBudget } from './response-budget.ts'
export { createAuthenticator, saslExchange } from './sasl/authenticate.ts'
export { AuthenticationError } from './sasl/error.ts'
export {
  delegationTokenOption,
  JVM_OPTION_VARIABLES,
  jaasFilePath,
  parseJaas,
  parseJaasFile,
  unsupportedJaas,
  unsupportedLoginModule,
} from './sasl/jaas.ts'
export {
  type CloseReason,
  type ConnectionHandler,
  type ConnectionHost,
  type RequestPolicy,
  ServerConnection,
} from './server-connection.ts'
export { type Admission, ServerListener, type ServerListenerOptions } from './server-listener.ts'
