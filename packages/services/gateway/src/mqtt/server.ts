/** The port for MQTT. Devices only publish, so it has no subscriptions and no sessions. */
import { once } from 'node:events'
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net'
import { createSecureContext, type SecureContext, TLSSocket } from 'node:tls'
import { ByAddress, formatAddress, LogSummarizer } from '@ottla/base'
import type { Caller } from '@ottla/service-kit'
import { GatewayError } from '../errors.ts'
import { ByteSemaphore } from './byte-semaphore.ts'
import { type ByteLimits, DeviceConnection, type DeviceHost } from './device.ts'
import { MqttError, ReasonCode } from './errors.ts'
import { PacketStream } from './packet-stream.ts'
import { Routes } from './routes.ts'

const MIB = 1024 * 1024
/** Limits on unacknowledged bytes, in total and per user. Incomplete packets have separate, equal limits. */
const MAX_TOTAL_UNACKED_BYTES = 64 * MIB
const MAX_USER_UNACKED_BYTES = 16 * MIB
/** Detects vanished devices even if they have disabled the MQTT keep-alive. */
const TCP_KEEP_ALIVE_MS = 300_000
const LISTEN_BACKLOG = 4096

export interface MqttOptions {
  readonly host: string
  /** 0 takes any free port. */
  readonly port: number
  /** The certificate and its private key as PEM. Missing: no TLS. */
  readonly tls?: { readonly cert: string | Buffer; readonly key: string | Buffer } | undefined
  /** Each is `FILTER=TOPIC`. Default: the first level of the MQTT topic is the Kafka topic. */
  readonly routes?: readonly string[] | undefined
  /** Default 256 KiB. */
  readonly maxPacketBytes?: number | undefined
  /** Default 10,000. */
  readonly maxConnections?: number | undefined
}

type GatewayContext = Pick<DeviceHost, 'authenticator' | 'clock' | 'written'>

interface User extends ByteLimits {
  /** By client id. Each user has its own ids, so nobody can end the connection of another. */
  readonly devices: Map<string, DeviceConnection>
}

export class MqttServer {
  readonly #server: Server
  readonly #host: Omit<DeviceHost, 'enter'>
  readonly #tls: SecureContext | null
  readonly #maxConnections: number
  readonly #budget = new ByteSemaphore(MAX_TOTAL_UNACKED_BYTES)
  readonly #partialPackets = new ByteSemaphore(MAX_TOTAL_UNACKED_BYTES)
  readonly #users = new Map<string, User>()
  /** Maps each socket to its remote address. */
  readonly #sockets = new Map<Socket, string>()
  /** The sockets that have not logged in, oldest first. */
  readonly #unauthenticated = new ByAddress<Socket>()
  readonly #devices = new Set<DeviceConnection>()

  private constructor(gateway: GatewayContext, options: MqttOptions) {
    if (!gateway.authenticator.isEnabled && !/^(?:127\.[\d.]+|::1|localhost)$/.test(options.host)) {
      throw new GatewayError(400, `without authentication, MQTT listens only on loopback, not on ${options.host}`)
    }
    const { tls, routes = [], maxPacketBytes = 256 * 1024, maxConnections = 10_000 } = options
    if (!Number.isInteger(maxPacketBytes) || maxPacketBytes < 128 || maxPacketBytes > MAX_USER_UNACKED_BYTES / 2) {
      throw new GatewayError(
        400,
        `the maximum MQTT packet size must be between 128 and ${MAX_USER_UNACKED_BYTES / 2} bytes`,
      )
    }
    this.#host = {
      ...gateway,
      routes: new Routes(routes),
      maxPacketBytes,
      warnings: new LogSummarizer(gateway.clock, ['clientId', 'reason']),
    }
    this.#tls = tls === undefined ? null : createSecureContext(tls)
    this.#maxConnections = maxConnections
    const settings = { noDelay: true, keepAlive: true, keepAliveInitialDelay: TCP_KEEP_ALIVE_MS }
    this.#server = createServer(settings, (socket) => this.#accept(socket))
  }

  /** Rejects with GatewayError for a wrong option, or with the error of the system if the port is in use. */
  static async start(gateway: GatewayContext, options: MqttOptions): Promise<MqttServer> {
    const started = new MqttServer(gateway, options)
    await once(started.#server.listen({ host: options.host, port: options.port, backlog: LISTEN_BACKLOG }), 'listening')
    // A connection that cannot be accepted, for example for lack of file descriptors, must not end the process.
    started.#server.on('error', () => {})
    return started
  }

  get url(): string {
    const { address: host, port } = this.#server.address() as AddressInfo
    return `${this.#tls === null ? 'mqtt' : 'mqtts'}://${formatAddress({ host, port })}`
  }

  /** Devices send their unacknowledged messages again, to this gateway or to another. */
  async close(): Promise<void> {
    const closed = new Promise((resolve) => this.#server.close(resolve))
    for (const device of this.#devices) device.end(new MqttError(ReasonCode.stopping, 'This gateway is shutting down'))
    for (const socket of this.#sockets.keys()) socket.destroy()
    await closed
    this.#host.warnings.flush()
  }

  #accept(plain: Socket): void {
    if (this.#sockets.size >= this.#maxConnections && !this.#evictUnauthenticated()) return void plain.destroy()
    const address = plain.remoteAddress ?? ''
    plain.on('error', () => {})
    const socket = this.#tls === null ? plain : new TLSSocket(plain, { isServer: true, secureContext: this.#tls })
    this.#sockets.set(socket, address)
    this.#unauthenticated.add(address, socket)
    socket.once('close', () => this.#forget(socket))
    let leave = (): void => {}
    const enter = (entering: DeviceConnection, caller: Caller, clientId: string): ByteLimits => {
      const own = this.#users.get(caller.principal)?.devices
      // The fair share of `Quota`, except that connections without a login count as free, because they can be evicted.
      const free = this.#maxConnections - this.#sockets.size + this.#unauthenticated.size
      if (caller.principal !== '' && own !== undefined && !own.has(clientId) && own.size >= free) {
        throw new MqttError(
          ReasonCode.busy,
          'This user has opened too many connections to this gateway. Spread the devices across more gateways or user accounts',
        )
      }
      this.#unauthenticated.delete(address, socket)
      const user = this.#users.get(caller.principal) ?? {
        unacknowledged: new ByteSemaphore(MAX_USER_UNACKED_BYTES, this.#budget),
        partialPackets: new ByteSemaphore(MAX_USER_UNACKED_BYTES, this.#partialPackets),
        devices: new Map(),
      }
      this.#users.set(caller.principal, user)
      const { devices }: User = user
      devices.get(clientId)?.end(new MqttError(ReasonCode.takenOver, 'Another connection took over this client id'))
      devices.set(clientId, entering)
      leave = (): void => {
        if (devices.get(clientId) !== entering) return
        devices.delete(clientId)
        if (devices.size === 0) this.#users.delete(caller.principal)
      }
      return user
    }
    const device = new DeviceConnection(new PacketStream(socket, this.#host.clock), { ...this.#host, enter })
    this.#devices.add(device)
    void device.run(address).finally(() => {
      leave()
      this.#devices.delete(device)
    })
  }

  /** Evicts the oldest unauthenticated connection of the address with the most, so they cannot lock devices out. */
  #evictUnauthenticated(): boolean {
    if (this.#unauthenticated.size === 0) return false
    const [oldest] = this.#unauthenticated.busiest()
    this.#forget(oldest!)
    oldest!.destroy()
    return true
  }

  #forget(socket: Socket): void {
    this.#unauthenticated.delete(this.#sockets.get(socket) ?? '', socket)
    this.#sockets.delete(socket)
  }
}
