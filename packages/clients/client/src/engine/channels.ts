import { type Address, BufferPool, formatAddress, VERSION } from '@ottla/base'
import { Channel, type ChannelOptions, ReadBuffer, type Traffic } from '@ottla/net'
import { ErrorCode } from '@ottla/protocol'
import { notify } from '../callbacks.ts'
import { KafkaError, toKafkaError, withNote } from '../errors.ts'
import type { ClientMetrics } from '../metrics.ts'
import type { ClientWorld } from '../world.ts'
import {
  type ConnectionEvent,
  DEFAULT_CLIENT_ID,
  DEFAULT_CONNECTIONS_MAX_IDLE_MS,
  type EngineOptions,
} from './options.ts'

/**
 * A client's channels, one per address and lane. Most requests share the default lane. Requests that may block on the
 * broker use their own (see `Channel`).
 */
export class Channels {
  readonly #options: Omit<ChannelOptions, 'address'>
  readonly #channels = new Map<string, Channel>()
  /** The channels without a lane, to find them without building a key for each request. */
  readonly #byAddress = new WeakMap<Address, Channel>()
  /** When `avoid` was last called for each address. Monotonic ms. */
  readonly #avoidedAt = new Map<string, number>()
  readonly #openChannel: (options: ChannelOptions) => Channel
  readonly #listener: EngineOptions['onConnectionEvent']
  readonly #traffic: Traffic = { requests: 0, responses: 0, sentBytes: 0, receivedBytes: 0 }
  readonly #counts = { connected: 0, disconnected: 0, rejected: 0 }
  #closed = false

  constructor(options: EngineOptions, world: ClientWorld) {
    const { clientId = DEFAULT_CLIENT_ID, requestTimeoutMs, connectTimeoutMs, authenticate, onExchange } = options
    this.#openChannel = options.openChannel ?? ((own) => new Channel(own))
    this.#listener = options.onConnectionEvent
    this.#options = {
      network: world.network,
      clock: world.clock,
      random: world.random,
      logger: world.logger,
      clientId,
      softwareName: 'ottla',
      softwareVersion: VERSION,
      pool: new BufferPool(),
      readBuffer: new ReadBuffer(),
      minLinkedBytes: MIN_LINKED_BYTES,
      maxIdleMs: options.connectionsMaxIdleMs ?? DEFAULT_CONNECTIONS_MAX_IDLE_MS,
      fallbackApiVersions: FALLBACK_API_VERSIONS,
      traffic: this.#traffic,
      knownNodes: new Set(),
      isWrongNode: (errorCode) => WRONG_NODE_ERRORS.has(errorCode),
      ...(requestTimeoutMs === undefined ? {} : { requestTimeoutMs }),
      ...(connectTimeoutMs === undefined ? {} : { connectTimeoutMs }),
      ...(authenticate === undefined ? {} : { authenticate }),
      ...(onExchange === undefined ? {} : { onExchange }),
    }
  }

  to(address: Address, lane = ''): Channel {
    if (this.#closed) throw new KafkaError('CLOSED', 'cannot send the request: this client was closed')
    const known = lane === '' ? this.#byAddress.get(address) : undefined
    if (known !== undefined) return known
    const key = `${formatAddress(address)}/${lane}`
    let channel = this.#channels.get(key)
    if (channel === undefined) {
      this.#options.clock.follow?.(address)
      channel = this.#openChannel({
        ...this.#options,
        address,
        onTimeout: () => this.avoid(address),
        onEvent: (type, error) => this.#onEvent(type, formatAddress(address), error),
      })
      this.#channels.set(key, channel)
    }
    if (lane === '') this.#byAddress.set(address, channel)
    return channel
  }

  #onEvent(type: ConnectionEvent['type'], address: string, cause: Error | null): void {
    if (type !== 'failed') this.#counts[type]++
    else if (cause instanceof KafkaError && cause.code === 'SASL_AUTHENTICATION_FAILED') this.#counts.rejected++
    const listener = this.#listener
    if (listener === undefined) return
    const { clock, logger } = this.#options
    const error = cause && toKafkaError(cause, { request: 'the connection', address })
    const logFailure = ({ message }: Error): void =>
      logger?.log('error', '`onConnectionEvent` failed', { reason: message })
    // Deferred, because the listener may call the client while the channel is changing its state.
    clock.defer(() => notify(() => listener({ type, address, error }), logFailure))
  }

  metrics(): ClientMetrics {
    const { connected, disconnected, rejected } = this.#counts
    return {
      'connection-count': connected - disconnected,
      'connection-creation-total': connected,
      'connection-close-total': disconnected,
      'failed-authentication-total': rejected,
      'request-total': this.#traffic.requests,
      'response-total': this.#traffic.responses,
      'outgoing-byte-total': this.#traffic.sentBytes,
      'incoming-byte-total': this.#traffic.receivedBytes,
    }
  }

  /** Temporarily deprioritizes a broker in `best`. */
  avoid(address: Address): void {
    this.#avoidedAt.set(formatAddress(address), this.#options.clock.monotonic())
  }

  /**
   * Chooses a channel for a request that any broker can serve, preferring connected brokers with few requests in
   * flight. Avoided brokers come last, in rotation. Failed attempts also count, or a dead address would be retried
   * after every backoff.
   */
  best(channels: readonly Channel[]): Channel {
    const now = this.#options.clock.monotonic()
    const penaltyMs = ({ address }: Channel): number =>
      Math.max(0, (this.#avoidedAt.get(formatAddress(address)) ?? -Infinity) + AVOID_DURATION_MS - now)
    const cost = (channel: Channel): number =>
      channel.load + (channel.connected ? 0 : NOT_CONNECTED_COST * (1 + channel.failures))
    return channels.reduce((best, next) =>
      (penaltyMs(next) - penaltyMs(best) || cost(next) - cost(best)) < 0 ? next : best,
    )
  }

  /** Returns the reason why the brokers cannot be reached. null if there is no known problem. */
  problem(request: string): Error | null {
    const failing = [...this.#channels.values()].filter((channel) => channel.lastError !== null)
    const [first, ...others] = failing.map(({ address, lastError }) => ({
      at: formatAddress(address),
      lastError,
    }))
    if (first === undefined) return null
    const error = toKafkaError(first.lastError, { request, address: first.at })
    if (others.length === 0 || !(error instanceof KafkaError)) return error
    return withNote(error, `Also unreachable: ${others.map(({ at }) => at).join(', ')}.`)
  }

  /** Closes the channels of a lane, for example when its consumer is closed. */
  closeLane(lane: string): void {
    for (const [key, channel] of this.#channels) {
      if (!key.endsWith(`/${lane}`)) continue
      channel.close()
      this.#channels.delete(key)
    }
  }

  close(): void {
    this.#closed = true
    for (const channel of this.#channels.values()) channel.close()
    this.#channels.clear()
  }
}

const WRONG_NODE_ERRORS: ReadonlySet<number> = new Set([ErrorCode.NOT_LEADER_OR_FOLLOWER, ErrorCode.NOT_COORDINATOR])

/**
 * Some servers, reportedly including Azure Event Hubs, reset the connection when they get a newer ApiVersions request
 * than they know. Version 3 is the oldest that reports features, and every server knows version 0.
 */
const FALLBACK_API_VERSIONS = [3, 0]

const NOT_CONNECTED_COST = 1000

/** How long `avoid` deprioritizes a broker. */
const AVOID_DURATION_MS = 120_000

/** Below this size, copying is cheaper than a vectored write. */
const MIN_LINKED_BYTES = 16 * 1024

/** Parses `host:port`, for example `localhost:9092` or `[::1]:9092`. */
export function parseAddress(text: string): Address {
  const match = /^(?:[A-Z_]+:\/\/)?(?:\[([^\]]+)\]|([^:/\s]+)):(\d{1,5})$/.exec(text.trim())
  const port = Number(match?.[3])
  if (match === null || port > 65_535) {
    throw new KafkaError(
      'INVALID_ARGUMENT',
      `invalid broker address "${text}". Expected host:port, for example localhost:9092.`,
    )
  }
  return { host: match[1] ?? match[2]!, port }
}
