import { NetworkError } from '@ottla/base'
import { UnsupportedRequestError } from '@ottla/net'
import { ErrorCode, errorInfo, ProtocolError } from '@ottla/protocol'

/** The codes of errors that originate in the client. */
export type ClientErrorName =
  /** The caller's `AbortSignal` was aborted. */
  | 'ABORTED'
  /** The client, producer or consumer was closed. */
  | 'CLOSED'
  /** An argument or option is invalid, so retrying cannot help. */
  | 'INVALID_ARGUMENT'

export interface KafkaErrorDetails {
  /** The error code in the protocol. It is -1 for errors of the client itself. */
  readonly errorCode?: number
  readonly retriable?: boolean
  /** The name of the request, for example `Produce`. */
  readonly request?: string | undefined
  /** `host:port` of the broker that got the request. */
  readonly address?: string | undefined
  readonly topic?: string | undefined
  readonly partition?: number | undefined
  readonly reason?: string
  readonly cause?: unknown
}

/**
 * All errors of this client have this class. The message describes the request, the problem, and a solution.
 *
 * Applications can check `code`. It is Kafka's name of the error, for example `MESSAGE_TOO_LARGE`, or a
 * `ClientErrorName`.
 */
export class KafkaError extends Error {
  override readonly name = 'KafkaError'
  readonly code: string
  /** The error code in the protocol. It is -1 for errors of the client itself. */
  readonly errorCode: number
  /** True if the same call may succeed later. The client has already repeated it until the time limit. */
  readonly retriable: boolean
  readonly request: string | null
  readonly address: string | null
  readonly topic: string | null
  readonly partition: number | null
  /** The problem and its solution, for people who did not make the request: without its name and the error code. */
  readonly reason: string

  constructor(code: string, message: string, details: KafkaErrorDetails = {}) {
    super(message, details.cause === undefined ? undefined : { cause: details.cause })
    this.code = code
    this.errorCode = details.errorCode ?? ErrorCode.UNKNOWN_SERVER_ERROR
    this.retriable = details.retriable ?? false
    this.request = details.request ?? null
    this.address = details.address ?? null
    this.topic = details.topic ?? null
    this.partition = details.partition ?? null
    this.reason = details.reason ?? message
  }
}

/**
 * Throw it if a retry cannot succeed. From `eachRecord`, it sends the record straight to the dead letter topic.
 * From a function that provides credentials or broker addresses, it fails the waiting calls.
 */
export class NonRetriableError extends Error {
  override name = 'NonRetriableError'
  /** `NON_RETRIABLE`, unless a subclass overrides it. */
  readonly code: string = 'NON_RETRIABLE'
}

/** Also compares the name, because an application can have two copies of this package. */
export function isNonRetriable(error: unknown): boolean {
  return error instanceof NonRetriableError || (error as Error | null)?.name === 'NonRetriableError'
}

/** True if the call failed only because a broker or coordinator was unavailable. */
export function isOutage(error: unknown): boolean {
  return error instanceof KafkaError && error.retriable && OUTAGE_ERRORS.has(error.errorCode)
}

const OUTAGE_ERRORS: ReadonlySet<number> = new Set([
  ErrorCode.NETWORK_EXCEPTION,
  ErrorCode.REQUEST_TIMED_OUT,
  ErrorCode.BROKER_NOT_AVAILABLE,
  ErrorCode.COORDINATOR_NOT_AVAILABLE,
  ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
  ErrorCode.NOT_COORDINATOR,
])

/**
 * Creates the error for an error code from a broker. `serverMessage` is the message in the response, if there is one.
 */
export function brokerError(
  errorCode: number,
  serverMessage: string | null,
  details: Omit<KafkaErrorDetails, 'errorCode' | 'retriable'> = {},
): KafkaError {
  const info = errorInfo(errorCode)
  const text = serverMessage === null || serverMessage === '' ? info.text : serverMessage
  const what = [
    details.request ?? 'the request',
    details.topic === undefined ? '' : ` for topic "${details.topic}"`,
    details.partition === undefined ? '' : ` partition ${details.partition}`,
    details.address === undefined ? '' : ` at ${details.address}`,
  ].join('')
  const code = info.code === errorCode ? info.name : `ERROR_${errorCode}`
  const mayNotWrite = details.request === 'InitProducerId' && errorCode === ErrorCode.CLUSTER_AUTHORIZATION_FAILED
  const advice = mayNotWrite ? WRITE_ADVICE : ADVICE_BY_ERROR.get(errorCode)
  const ending = advice === undefined ? '.' : `. ${advice}`
  const reason = `${withoutPeriod(text)}${ending}`
  const message = `${what} failed: ${withoutPeriod(text)} (${code})${ending}`
  return new KafkaError(code, message, { ...details, errorCode, reason, retriable: info.retriable })
}

/** Converts errors of the network and the protocol to KafkaErrors. Returns all other errors unchanged. */
export function toKafkaError(error: unknown, details: KafkaErrorDetails = {}): Error {
  if (error instanceof KafkaError) return error
  const request = details.request ?? 'the request'
  const at = details.address === undefined ? '' : ` at ${details.address}`
  if (error instanceof NetworkError) return networkFailure(error, `${request}${at}`, details)
  if (error instanceof UnsupportedRequestError) {
    return new KafkaError(
      'UNSUPPORTED_VERSION',
      `${error.message}. The broker is too old, or does not support this feature.`,
      {
        ...details,
        errorCode: ErrorCode.UNSUPPORTED_VERSION,
        cause: error,
      },
    )
  }
  if (error instanceof ProtocolError) {
    const message = `${request}${at} returned an invalid response: ${error.message}`
    return new KafkaError('UNKNOWN_SERVER_ERROR', message, { ...details, cause: error })
  }
  return toError(error)
}

/** Returns a copy of a connection's error whose message and reason end with another sentence. */
export function withNote(error: KafkaError, note: string, cause: unknown = error.cause): KafkaError {
  const { code, message, reason, errorCode, retriable, request, address } = error
  const details = { errorCode, retriable, request: request ?? undefined, address: address ?? undefined, cause }
  return new KafkaError(code, `${message} ${note}`, { ...details, reason: `${reason} ${note}` })
}

/** Application code can throw anything, including null and objects that cannot be converted to a string. */
export function toError(thrown: unknown): Error {
  if (thrown instanceof Error) return thrown
  const { message } = Object(thrown) as { readonly message?: unknown }
  try {
    return new Error(typeof message === 'string' ? message : String(thrown), { cause: thrown })
  } catch {
    return new Error('an object without a message was thrown', { cause: thrown })
  }
}

/** Whether the cluster lacks an API or denies it to this user, as managed services do with many admin APIs. */
export function isUnavailableApi(error: unknown): error is KafkaError & { readonly retriable: false } {
  return error instanceof KafkaError && /UNSUPPORTED_VERSION|AUTHORIZATION_FAILED/.test(error.code)
}

function networkFailure(error: NetworkError, what: string, details: KafkaErrorDetails): KafkaError {
  const timedOut = error.code === 'ETIMEDOUT'
  const errorCode = timedOut ? ErrorCode.REQUEST_TIMED_OUT : ErrorCode.NETWORK_EXCEPTION
  const advice = NETWORK_ADVICE[error.code]
  const message = `${what} failed: ${error.message}.${advice === undefined ? '' : ` ${advice}`}`
  return new KafkaError(timedOut ? 'REQUEST_TIMED_OUT' : 'NETWORK_EXCEPTION', message, {
    ...details,
    errorCode,
    retriable: !FATAL_NETWORK_ERRORS.includes(error.code) && !CERTIFICATE_ALERT.test(error.code),
    cause: error,
  })
}

const FATAL_NETWORK_ERRORS: readonly string[] = ['EPROTO', 'ETLS', 'EMSGSIZE']

/** In TLS 1.3, a broker rejects a client certificate only after the client has finished its handshake. */
const CERTIFICATE_ALERT = /_ALERT_(\w*CERTIFICATE\w*|UNKNOWN_CA)$/

const NETWORK_ADVICE: Readonly<Record<string, string>> = {
  ECONNREFUSED: 'Nothing is listening at this address: check the host and port, and that the broker is running.',
  ENOTFOUND: 'The host name does not resolve: check the address for typos.',
  ECONNRESET: 'The broker may have stopped. If it is running, its port may require `sasl` or `tls`.',
  ETLS: "If a private CA signed the broker's certificate, pass the CA certificate as `tls.ca`.",
  ERR_SSL_TLSV13_ALERT_CERTIFICATE_REQUIRED:
    'Set `tls.cert` and `tls.key`. In client properties, set `ssl.keystore.location`.',
  EPROTO: 'Check that this is a Kafka port, and that `tls` matches the listener.',
}

/**
 * Brokers give an idempotent producer its id only if the user may write to some topic. Their error names the cluster.
 */
const WRITE_ADVICE =
  'This user is not authorized to write to any topic: an administrator can add an ACL that allows WRITE on the topic.'

const ADVICE_BY_ERROR: ReadonlyMap<number, string> = new Map([
  [ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, 'Create the topic, or check its name.'],
  [ErrorCode.MESSAGE_TOO_LARGE, 'Send smaller records, or raise `max.message.bytes` of the topic.'],
  [
    ErrorCode.TOPIC_AUTHORIZATION_FAILED,
    'This user lacks a permission: an administrator can add an ACL for the topic.',
  ],
  [
    ErrorCode.GROUP_AUTHORIZATION_FAILED,
    'This user lacks a permission: an administrator can add an ACL for the group.',
  ],
  [ErrorCode.CLUSTER_AUTHORIZATION_FAILED, 'This user lacks a permission on the cluster.'],
  [
    ErrorCode.SECURITY_DISABLED,
    'To enable ACLs, set authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer and super.users on every node, and restart the nodes.',
  ],
  [
    ErrorCode.COORDINATOR_NOT_AVAILABLE,
    'If this lasts, a broker is down, or the cluster has fewer brokers than `offsets.topic.replication.factor` or `transaction.state.log.replication.factor`.',
  ],
  [ErrorCode.SASL_AUTHENTICATION_FAILED, 'Check user name, password and mechanism.'],
  [
    ErrorCode.NOT_ENOUGH_REPLICAS,
    'Start the missing brokers, or lower `min.insync.replicas` of the topic if you accept the risk.',
  ],
  [
    ErrorCode.PRODUCER_FENCED,
    'Another producer with the same transactional id has started, or a transaction exceeded its timeout. Close this producer, and raise `transactionTimeoutMs` if no other one was running.',
  ],
])

function withoutPeriod(text: string): string {
  return text.endsWith('.') ? text.slice(0, -1) : text
}

/** For plain JavaScript, in which no compiler rejects the call. */
export function kafkaJsUsageError(call: string, advice: string): KafkaError {
  return new KafkaError(
    'INVALID_ARGUMENT',
    `\`${call}\` is part of the KafkaJS API. ${advice}. To run KafkaJS code unchanged, use @ottla/kafkajs.`,
  )
}
