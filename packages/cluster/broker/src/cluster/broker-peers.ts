/** Sends requests to other brokers over `inter.broker.listener.name`. */
import { type Clock, type Logger, type Network, NetworkError, type Random } from '@ottla/base'
import type { BrokerConfig } from '@ottla/metadata'
import { type Authenticate, Channel } from '@ottla/net'
import { ApiKey, type RequestType } from '@ottla/protocol'
import type { MetadataView } from './metadata-view.ts'

/** The client id prefix of the probes that `SelfFencing` and `SlowDisks` send to other brokers. */
export const PEER_CLIENT_ID_PREFIX = 'broker-standing-'
const PROBE_APIS: readonly number[] = [ApiKey.Metadata, ApiKey.DescribeLogDirs]

export interface BrokerPeersOptions {
  readonly config: BrokerConfig
  readonly metadata: MetadataView
  readonly network: Network
  readonly authenticate?: Authenticate | undefined
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
}

export class BrokerPeers {
  readonly #options: BrokerPeersOptions
  /**
   * The key is the broker and the API. A broker handles the requests of a connection one at a time, so each API has its
   * own connection.
   */
  readonly #channels = new Map<string, Channel>()
  #closed = false

  constructor(options: BrokerPeersOptions) {
    this.#options = options
  }

  /** Rejects with NetworkError, or with UnsupportedRequestError if the broker does not know the request. */
  async request<Q, S>(brokerId: number, type: RequestType<Q, S>, request: Q, minVersion: number): Promise<S> {
    return await this.#channel(brokerId, type.key).request({ ...type, minVersion }, request)
  }

  close(): void {
    this.#closed = true
    for (const channel of this.#channels.values()) channel.close()
    this.#channels.clear()
  }

  #channel(brokerId: number, apiKey: number): Channel {
    const { config, metadata } = this.#options
    const address = metadata.newest.cluster.broker(brokerId)?.listeners.get(config.interBrokerListenerName)
    if (address === undefined || this.#closed) {
      throw new NetworkError(`broker ${brokerId} has no registered endpoint`, 'ENOTFOUND')
    }
    const key = `${brokerId}/${apiKey}`
    const existing = this.#channels.get(key)
    const { host, port } = address
    if (existing?.address.host === host && existing.address.port === port) return existing
    existing?.close()
    const channel = new Channel({
      ...this.#options,
      address: { host, port },
      clientId: PROBE_APIS.includes(apiKey) ? `${PEER_CLIENT_ID_PREFIX}${config.nodeId}` : `broker-${config.nodeId}`,
      softwareName: 'ottla',
      softwareVersion: '0',
      isWrongNode: () => true,
      requestTimeoutMs: config.number('request.timeout.ms'),
    })
    this.#channels.set(key, channel)
    return channel
  }
}
