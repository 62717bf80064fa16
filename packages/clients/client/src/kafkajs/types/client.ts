/** The types for `new Kafka`, for logging and for events. They are the same as in KafkaJS 2.2.4. */

import type { ConnectionOptions, Socket } from '@ottla/io-node'
import type { ClientWorld } from '../../world.ts'
import type { logLevel } from '../constants.ts'

export interface KafkaConfig {
  /** @internal The clock, random numbers and network. By default, the client uses those of the process. */
  world?: ClientWorld
  /** `host:port` of some brokers of the cluster, or a function that returns them. */
  brokers: string[] | BrokersFunction
  ssl?: ConnectionOptions | boolean
  sasl?: SASLOptions | Mechanism
  clientId?: string
  /** In ms. Default 1 000. */
  connectionTimeout?: number
  /** Has no effect. In KafkaJS, it only limits the wait for an internal lock. */
  authenticationTimeout?: number
  /** Has no effect. This client always renews a session after 85 to 95 % of its time. */
  reauthenticationThreshold?: number
  /** In ms. Default 30 000. */
  requestTimeout?: number
  /** If false, `requestTimeout` is raised to at least 5 minutes. Default true. */
  enforceRequestTimeout?: boolean
  retry?: RetryOptions
  socketFactory?: ISocketFactory
  /** Default INFO. The environment variable `KAFKAJS_LOG_LEVEL` takes precedence. */
  logLevel?: logLevel
  logCreator?: logCreator
}

export type BrokersFunction = () => string[] | Promise<string[]>

/**
 * Exponential backoff in ms: starts at `initialRetryTime` and grows by `multiplier` up to `maxRetryTime`. `factor` is
 * the jitter.
 */
export interface RetryOptions {
  maxRetryTime?: number
  initialRetryTime?: number
  factor?: number
  multiplier?: number
  retries?: number
  /** Called after an error that has ended the consumer. Resolve to true to restart it. */
  restartOnFailure?: (e: Error) => Promise<boolean>
}

export type ISocketFactory = (args: ISocketFactoryArgs) => Socket
export interface ISocketFactoryArgs {
  host: string
  port: number
  ssl: ConnectionOptions
  onConnect: () => void
}

export interface SASLMechanismOptionsMap {
  plain: { username: string; password: string }
  'scram-sha-256': { username: string; password: string }
  'scram-sha-512': { username: string; password: string }
  aws: { authorizationIdentity: string; accessKeyId: string; secretAccessKey: string; sessionToken?: string }
  oauthbearer: { oauthBearerProvider: () => Promise<OauthbearerProviderResponse> }
}
export type SASLMechanism = keyof SASLMechanismOptionsMap
export type SASLMechanismOptions<T> = T extends SASLMechanism ? { mechanism: T } & SASLMechanismOptionsMap[T] : never
export type SASLOptions = SASLMechanismOptions<SASLMechanism>
export type SaslAuthenticationRequest = SaslAuthenticateArgs<unknown>['request']
export type SaslAuthenticationResponse<ParseResult> = NonNullable<SaslAuthenticateArgs<ParseResult>['response']>
export type ValueOf<T> = T[keyof T]
export type Without<T, U> = Partial<Record<Exclude<keyof T, keyof U>, never>>
export type XOR<T, U> = T | U extends object ? (T & Without<U, T>) | (U & Without<T, U>) : T | U
export interface OauthbearerProviderResponse {
  value: string
}

/** A custom SASL mechanism. */
export interface Mechanism {
  mechanism: string
  authenticationProvider: (args: AuthenticationProviderArgs) => Authenticator
}
export interface Authenticator {
  authenticate: () => Promise<void>
}
export interface AuthenticationProviderArgs {
  host: string
  port: number
  logger: Logger
  saslAuthenticate: <ParseResult>(args: SaslAuthenticateArgs<ParseResult>) => Promise<ParseResult | void>
}
export interface SaslAuthenticateArgs<ParseResult> {
  request: { encode: () => Buffer | Promise<Buffer> }
  response?: {
    decode: (rawResponse: Buffer) => Buffer | Promise<Buffer>
    parse: (data: Buffer) => ParseResult
  }
}

export interface Logger {
  info: (message: string, extra?: object) => void
  error: (message: string, extra?: object) => void
  warn: (message: string, extra?: object) => void
  debug: (message: string, extra?: object) => void
  namespace: (namespace: string, logLevel?: logLevel) => Logger
  setLogLevel: (logLevel: logLevel) => void
}
export type logCreator = (logLevel: logLevel) => (entry: LogEntry) => void
export interface LogEntry {
  namespace: string
  level: logLevel
  label: string
  log: LoggerEntryContent
}
export interface LoggerEntryContent {
  readonly timestamp: string
  readonly message: string
  [key: string]: any
}

/** `timestamp` is in ms since the epoch. `type` is the name of the event. */
export interface InstrumentationEvent<T> {
  id: string
  type: string
  timestamp: number
  payload: T
}
export type RemoveInstrumentationEventListener<_T> = () => void
export type ConnectEvent = InstrumentationEvent<null>
export type DisconnectEvent = InstrumentationEvent<null>

interface RequestPayload {
  apiKey: number
  apiName: string
  apiVersion: number
  broker: string
  clientId: string
  correlationId: number
  createdAt: number
  pendingDuration: number
  sentAt: number
}
export type RequestEvent = InstrumentationEvent<RequestPayload & { duration: number; size: number }>
export type RequestTimeoutEvent = InstrumentationEvent<RequestPayload>
export type RequestQueueSizeEvent = InstrumentationEvent<{ broker: string; clientId: string; queueSize: number }>

/** The function `on`. `Payloads` has the type of each event's payload, by the name of the event. */
export interface Listening<Events, Payloads> {
  on<Name extends Events[keyof Events]>(
    eventName: Name,
    listener: (event: Name extends keyof Payloads ? Payloads[Name] : InstrumentationEvent<any>) => void,
  ): RemoveInstrumentationEventListener<Name>
  readonly events: Events
  logger(): Logger
}
