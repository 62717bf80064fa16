/** The connections over which this node reaches the other controllers. */
import { type Clock, type Logger, type Network, NetworkError, type Random, VERSION } from '@ottla/base'
import { type Authenticate, Channel, type Traffic, UnsupportedRequestError } from '@ottla/net'
import {
  AddRaftVoterRequestType,
  ApiVersionsRequestType,
  BeginQuorumEpochRequestType,
  EndQuorumEpochRequestType,
  FetchRequestType,
  FetchSnapshotRequestType,
  RemoveRaftVoterRequestType,
  UpdateRaftVoterRequestType,
  VoteRequestType,
} from '@ottla/protocol'
import type { Peer, RaftRequest, RaftResponse } from './interface.ts'

const SOFTWARE = { softwareName: 'ottla', softwareVersion: VERSION }

export interface ControllerChannelsOptions {
  readonly network: Network
  readonly authenticate: Authenticate | undefined
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  readonly nodeId: number
  readonly requestTimeoutMs: number
  readonly retryBackoffMs: number
}

export class ControllerChannels {
  readonly traffic: Traffic = { requests: 0, responses: 0, sentBytes: 0, receivedBytes: 0 }
  readonly #options: ControllerChannelsOptions
  /** Keyed by node id and address. */
  readonly #channels = new Map<string, Channel>()

  constructor(options: ControllerChannelsOptions) {
    this.#options = options
  }

  /** Rejects with a NetworkError, an UnsupportedRequestError or a ProtocolError. */
  async request(to: Peer, request: RaftRequest): Promise<RaftResponse> {
    const channel = this.#channelTo(to)
    switch (request.api) {
      case 'Vote': {
        const { body } = request
        const isPreVote = body.topics[0]?.partitions[0]?.preVote === true
        // Versions without the field `preVote` would count this as a real vote.
        const ofVersion = (version: number): typeof body => {
          if (isPreVote && version < 2) throw new UnsupportedRequestError(`node ${to.id} does not support pre-vote`)
          return body
        }
        return { api: 'Vote', body: await channel.request(VoteRequestType, ofVersion) }
      }
      case 'BeginQuorumEpoch':
        return { api: request.api, body: await channel.request(BeginQuorumEpochRequestType, request.body) }
      case 'EndQuorumEpoch':
        return { api: request.api, body: await channel.request(EndQuorumEpochRequestType, request.body) }
      case 'Fetch':
        return { api: request.api, body: await channel.request(FetchRequestType, request.body) }
      case 'FetchSnapshot':
        return { api: request.api, body: await channel.request(FetchSnapshotRequestType, request.body) }
      case 'ApiVersions': {
        const { softwareName: clientSoftwareName, softwareVersion: clientSoftwareVersion } = SOFTWARE
        const body = { ...request.body, clientSoftwareName, clientSoftwareVersion }
        return { api: request.api, body: await channel.request(ApiVersionsRequestType, body) }
      }
      case 'AddRaftVoter':
        return { api: request.api, body: await channel.request(AddRaftVoterRequestType, request.body) }
      case 'RemoveRaftVoter':
        return { api: request.api, body: await channel.request(RemoveRaftVoterRequestType, request.body) }
      case 'UpdateRaftVoter':
        return { api: request.api, body: await channel.request(UpdateRaftVoterRequestType, request.body) }
    }
  }

  /** True if the port accepts a new connection, false if it refuses. null if there is no response. */
  async probe({ host, port }: Peer): Promise<boolean | null> {
    try {
      const transport = await this.#options.network.connect({ host, port })
      transport.destroy()
      return true
    } catch (error) {
      return isRefused(error) ? false : null
    }
  }

  close(): void {
    for (const channel of this.#channels.values()) channel.close()
    this.#channels.clear()
  }

  #channelTo({ id, host, port }: Peer): Channel {
    const name = `${id} ${host} ${port}`
    const known = this.#channels.get(name)
    if (known !== undefined) return known
    const { nodeId, retryBackoffMs, ...options } = this.#options
    const channel = new Channel({
      ...options,
      ...SOFTWARE,
      traffic: this.traffic,
      address: { host, port },
      clientId: `raft-client-${nodeId}`,
      isWrongNode: () => true,
      // The state machine schedules retries, so the backoff stays constant.
      reconnectBackoffMs: retryBackoffMs,
      reconnectBackoffMaxMs: retryBackoffMs,
    })
    this.#channels.set(name, channel)
    return channel
  }
}

/** True if there is no listener on the port. */
export function isRefused(error: unknown): boolean {
  return error instanceof NetworkError && error.code === 'ECONNREFUSED'
}
