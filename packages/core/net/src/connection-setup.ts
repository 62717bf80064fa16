import { ConnectFailedError, formatAddress, NetworkError, untilAborted } from '@ottla/base'
import { ApiVersionsRequestType, ErrorCode, errorInfo } from '@ottla/protocol'
import {
  closedLocallyError,
  DEFAULT_REQUEST_TIMEOUT_MS,
  PeerConnection,
  type PeerConnectionOptions,
} from './peer-connection.ts'

/** See `ConnectionSetupOptions.authenticate`. */
export type Authenticate = (connection: PeerConnection) => Promise<number>

export interface ConnectionSetupOptions extends PeerConnectionOptions {
  /** The client software name for ApiVersions: only letters, digits, dots and hyphens. */
  readonly softwareName: string
  readonly softwareVersion: string
  /** The maximum time to connect, in ms. Default 10 s, like `socket.connection.setup.timeout.ms`. */
  readonly connectTimeoutMs?: number
  /** ApiVersions versions to try in turn, each on a new connection, if the peer disconnects instead of responding. */
  readonly fallbackApiVersions?: readonly number[]
  /**
   * Authenticates a connection within `requestTimeoutMs`. No other request is sent on it meanwhile. Resolves to the
   * length of the session in ms, or Infinity if it never ends. It is called again before the session ends (KIP-368).
   */
  readonly authenticate?: Authenticate | undefined
}

const DEFAULT_CONNECT_TIMEOUT_MS = 10_000
const FIRST_VERSION_WITH_FEATURES = 3

/**
 * The steps that make a connection usable, run one at a time. Each has a deadline, because DNS, TLS and credential
 * providers can all hang.
 */
export class ConnectionSetup {
  readonly #options: ConnectionSetupOptions
  /** The connection that is negotiating versions. */
  #negotiating: PeerConnection | null = null
  #currentStep: AbortController | null = null
  #closed = false

  constructor(options: ConnectionSetupOptions) {
    this.#options = options
  }

  /** Connects and negotiates versions. */
  async open(): Promise<PeerConnection> {
    const { softwareName, softwareVersion, fallbackApiVersions = [] } = this.#options
    const remainingVersions = [...fallbackApiVersions]
    let hasRetriedFeatures = false
    for (let version: number | undefined; ; version = remainingVersions.shift()) {
      const connection = await this.#connect()
      this.#negotiating = connection
      try {
        if (this.#closed) throw closedLocallyError()
        const { errorCode } = await connection.apiVersions(softwareName, softwareVersion, version)
        // A Kafka controller that is shutting down responds with an error and no APIs, which is not permanent.
        if (errorCode !== ErrorCode.NONE) {
          throw new NetworkError(`ApiVersions failed with ${errorInfo(errorCode).name}`, 'ECONNABORTED')
        }
        // The resets may have come from a restart. Without its features, the broker would seem to lack KIP-890.
        if (version !== undefined && !hasRetriedFeatures && omitsFeatures(connection, version)) {
          hasRetriedFeatures = true
          remainingVersions.unshift(FIRST_VERSION_WITH_FEATURES, version)
          // Kafka's SASL listeners accept only one ApiVersions request before authentication.
          connection.close()
          continue
        }
        return connection
      } catch (error) {
        connection.close()
        const wasReset = error instanceof NetworkError && error.code === 'ECONNRESET'
        if (!wasReset || remainingVersions.length === 0) throw error
      } finally {
        this.#negotiating = null
      }
    }
  }

  /** Resolves to the length of the session in ms, or Infinity. */
  async authenticate(connection: PeerConnection): Promise<number> {
    const { authenticate, requestTimeoutMs = DEFAULT_REQUEST_TIMEOUT_MS } = this.#options
    if (authenticate === undefined) return Infinity
    const timeoutError = (): Error => {
      const awaited = connection.inFlight > 0 ? 'the broker' : 'credentials'
      return new NetworkError(`authentication timed out waiting for ${awaited}`, 'ETIMEDOUT')
    }
    return await this.#runStep(requestTimeoutMs, timeoutError, () => authenticate(connection))
  }

  /** Rejects the current step and all later ones. */
  close(): void {
    this.#closed = true
    this.#currentStep?.abort(closedLocallyError())
    this.#negotiating?.close()
  }

  #connect(): Promise<PeerConnection> {
    const { address, connectTimeoutMs = DEFAULT_CONNECT_TIMEOUT_MS } = this.#options
    const timeoutError = (): Error =>
      new ConnectFailedError(`connect ${formatAddress(address)}: ETIMEDOUT`, 'ETIMEDOUT')
    return this.#runStep(connectTimeoutMs, timeoutError, async (signal) => {
      const connection = await PeerConnection.connect(this.#options, signal)
      // Networks may ignore the signal.
      if (signal.aborted) connection.close()
      else signal.addEventListener('abort', () => connection.close())
      return connection
    })
  }

  async #runStep<T>(
    timeoutMs: number,
    timeoutError: () => Error,
    step: (signal: AbortSignal) => Promise<T>,
  ): Promise<T> {
    if (this.#closed) throw closedLocallyError()
    const controller = new AbortController()
    this.#currentStep = controller
    const timer = this.#options.clock.schedule(timeoutMs, () => controller.abort(timeoutError()))
    try {
      return await untilAborted(step(controller.signal), controller.signal)
    } finally {
      timer.cancel()
      this.#currentStep = null
    }
  }
}

/** True if the peer advertises a version of ApiVersions that reports features, which `version` does not. */
function omitsFeatures(connection: PeerConnection, version: number): boolean {
  const advertised = connection.versionFor(ApiVersionsRequestType) ?? 0
  return version < FIRST_VERSION_WITH_FEATURES && advertised >= FIRST_VERSION_WITH_FEATURES
}
