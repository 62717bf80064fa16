/**
 * The host of a client, with a connection to each broker that it needs. It finds leaders through Metadata and
 * coordinators through FindCoordinator, like a real client. Producer, consumer and admin use it.
 */
import { NetworkError, sleep } from '@ottla/base'
import type { SimRandom } from '@ottla/io-sim'
import { PeerConnection } from '@ottla/net'
import {
  createFindCoordinatorRequest,
  createMetadataRequest,
  ErrorCode,
  FindCoordinatorRequestType,
  FindCoordinatorResponseType,
  type MessageType,
  MetadataRequestType,
  MetadataResponseType,
  ProtocolError,
} from '@ottla/protocol'
import { keyOf, type PartitionRef } from '../history.ts'
import { BROKER_PORT, hostOf, hostsOf } from '../shapes.ts'
import type { World } from '../world.ts'

/** Virtual ms after which a client gives up connecting. No fault lasts that long. */
const CONNECT_TIMEOUT_MS = 300_000
/** The first version of Metadata with topic ids. */
const FIRST_METADATA_WITH_IDS = 10
const FIRST_VERSION_WITH_KEY_TYPE = 1
const FIRST_VERSION_WITH_BATCHED_KEYS = 4

/** The kinds of coordinators in FindCoordinator. */
export const KeyType = { GROUP: 0, TRANSACTION: 1 } as const

/** These errors invalidate the cached leaders and coordinators. */
const STALE_METADATA_ERRORS: ReadonlySet<number> = new Set([
  ErrorCode.NOT_LEADER_OR_FOLLOWER,
  ErrorCode.NOT_COORDINATOR,
  ErrorCode.COORDINATOR_NOT_AVAILABLE,
  ErrorCode.LEADER_NOT_AVAILABLE,
  ErrorCode.FENCED_LEADER_EPOCH,
  ErrorCode.UNKNOWN_LEADER_EPOCH,
  ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
  ErrorCode.UNKNOWN_TOPIC_ID,
  ErrorCode.KAFKA_STORAGE_ERROR,
  ErrorCode.REQUEST_TIMED_OUT,
])

/** No broker could be reached for `CONNECT_TIMEOUT_MS`. */
export class UnreachableError extends Error {
  override name = 'Unreachable'
}

export class Client {
  readonly name: string
  readonly world: World
  readonly random: SimRandom
  readonly #timeoutMs: number
  readonly #peers = new Map<string, PeerConnection>()
  /** The host of each leader by partition. */
  readonly #leaders = new Map<string, string>()
  /** The host of each coordinator by key type and key. */
  readonly #coordinators = new Map<string, string>()

  constructor(world: World, name: string, timeoutMs?: number) {
    this.world = world
    this.name = name
    this.random = world.random.fork(name)
    this.#timeoutMs = timeoutMs ?? this.random.pick([1_500, 4_000, 15_000])
  }

  /** A connection to any broker. Throws Unreachable. */
  async anyBroker(): Promise<PeerConnection> {
    const { clock, shape } = this.world
    const deadline = clock.monotonic() + CONNECT_TIMEOUT_MS
    while (clock.monotonic() < deadline) {
      const open = [...this.#peers.values()].filter(({ closed }) => !closed)
      if (open.length > 0) return this.random.pick(open)
      const peer = await this.#connect(this.random.pick(hostsOf(shape, 'broker')))
      if (peer !== null) return peer
    }
    throw new UnreachableError(`${this.name} did not reach a broker within ${CONNECT_TIMEOUT_MS} ms`)
  }

  /** Connects to the partition's leader, or to any broker if none is known. Throws Unreachable. */
  async leader(partition: PartitionRef): Promise<PeerConnection> {
    return await this.#connectToOwner(this.#leaders, keyOf(partition), () => this.#findLeaders())
  }

  /** False if the client knows that another machine leads the partition. */
  mayLead(broker: string, partition: PartitionRef): boolean {
    return (this.#leaders.get(keyOf(partition)) ?? broker) === broker
  }

  /**
   * A connection to the coordinator of a group or of a transactional id. Looking for it creates its internal topic.
   * Throws Unreachable.
   */
  async coordinator(key: string, keyType: number = KeyType.GROUP): Promise<PeerConnection> {
    const name = `${keyType} ${key}`
    for (;;) {
      const peer = await this.#connectToOwner(this.#coordinators, name, () => this.#findCoordinator(key, keyType))
      if (this.#coordinators.has(name)) return peer
      await this.pause(200)
    }
  }

  /** Call this with each error code, so that the client refreshes its metadata after a leader has moved. */
  onErrorCode(errorCode: number): void {
    if (STALE_METADATA_ERRORS.has(errorCode)) this.#invalidateMetadata()
  }

  /** A random mutually supported version of at least `minVersion`, so that old versions are exercised too. */
  versionFor(peer: PeerConnection, type: MessageType<unknown>, minVersion: number): number {
    const highest = peer.versionFor(type)
    if (highest === null || highest < minVersion) {
      throw new ProtocolError(`the broker supports no version of ${type.name} at or above ${minVersion}`)
    }
    return this.random.chance(0.5) ? highest : minVersion + this.random.below(highest - minVersion + 1)
  }

  /**
   * Sends one request once, to any broker by default. Throws NetworkError if its outcome is unknown, and Unreachable.
   */
  async call<Q, R>(
    types: { readonly request: MessageType<Q>; readonly response: MessageType<R> },
    minVersion: number,
    body: (version: number) => Q,
    to?: PeerConnection,
  ): Promise<{ readonly response: R; readonly version: number; readonly broker: string }> {
    const peer = to ?? (await this.anyBroker())
    const version = this.versionFor(peer, types.request as MessageType<unknown>, minVersion)
    const response = await peer.request(types.request, types.response, version, body(version))
    return { response, version, broker: peer.address.host }
  }

  async pause(atMostMs: number): Promise<void> {
    await sleep(this.world.clock, this.random.float() * atMostMs)
  }

  close(): void {
    for (const peer of this.#peers.values()) peer.close()
    this.#peers.clear()
  }

  #invalidateMetadata(): void {
    this.#leaders.clear()
    this.#coordinators.clear()
  }

  async #connectToOwner(
    known: ReadonlyMap<string, string>,
    key: string,
    find: () => Promise<void>,
  ): Promise<PeerConnection> {
    // The broker that was responsible may be dead, and another one may have taken over.
    for (let attempt = 0; attempt < 2; attempt++) {
      if (!known.has(key)) await find()
      const host = known.get(key)
      const peer = host === undefined ? null : await this.#connect(host)
      if (peer !== null) return peer
      this.#invalidateMetadata()
    }
    return await this.anyBroker()
  }

  /** null if the broker does not respond. */
  async #connect(host: string): Promise<PeerConnection | null> {
    const { clock, network } = this.world
    const known = this.#peers.get(host)
    if (known !== undefined && !known.closed) return known
    // The connection broke. Perhaps another broker has taken over, so look again before the next request.
    if (this.#peers.delete(host)) this.#invalidateMetadata()
    try {
      const peer = await PeerConnection.connect({
        network: network.host(this.name),
        address: { host, port: BROKER_PORT },
        clock,
        clientId: this.name,
        requestTimeoutMs: this.#timeoutMs,
      })
      await peer.apiVersions('ottla-sim', '1')
      this.#peers.set(host, peer)
      return peer
    } catch (error) {
      if (!(error instanceof NetworkError)) throw error
      await sleep(clock, 20 + this.random.below(200))
      return null
    }
  }

  async #findLeaders(): Promise<void> {
    const types = { request: MetadataRequestType, response: MetadataResponseType }
    try {
      const { response } = await this.call(types, FIRST_METADATA_WITH_IDS, () =>
        createMetadataRequest({ topics: null }),
      )
      for (const { topicId, partitions } of response.topics) {
        for (const { partitionIndex, leaderId } of partitions) {
          if (leaderId >= 0) this.#leaders.set(`${topicId}/${partitionIndex}`, hostOf(leaderId))
        }
      }
    } catch (error) {
      networkErrorName(error)
    }
  }

  async #findCoordinator(key: string, keyType: number): Promise<void> {
    const types = { request: FindCoordinatorRequestType, response: FindCoordinatorResponseType }
    try {
      const { response, version } = await this.call(
        types,
        keyType === KeyType.GROUP ? 0 : FIRST_VERSION_WITH_KEY_TYPE,
        (requestVersion) =>
          createFindCoordinatorRequest({
            keyType,
            ...(requestVersion >= FIRST_VERSION_WITH_BATCHED_KEYS ? { coordinatorKeys: [key] } : { key }),
          }),
      )
      const found = version >= FIRST_VERSION_WITH_BATCHED_KEYS ? response.coordinators[0]! : response
      if (found.errorCode === ErrorCode.NONE) this.#coordinators.set(`${keyType} ${key}`, hostOf(found.nodeId))
    } catch (error) {
      networkErrorName(error)
    }
  }
}

/** The name of a network error for the history. Throws other errors again. */
export function networkErrorName(error: unknown): string {
  if (error instanceof NetworkError) return error.code
  throw error
}
