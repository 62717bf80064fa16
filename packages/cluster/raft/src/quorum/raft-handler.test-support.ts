/** Handles Raft's requests on a controller's listener, for tests without a complete server. */
import type { ConnectionHandler, RequestFrame, RequestPolicy } from '@ottla/net'
import {
  AddRaftVoterRequestType,
  ApiVersionsRequestType,
  BeginQuorumEpochRequestType,
  createApiVersionsResponse,
  createApiVersionsResponseApiVersion,
  createApiVersionsResponseSupportedFeatureKey,
  EndQuorumEpochRequestType,
  FetchRequestType,
  FetchSnapshotRequestType,
  Reader,
  RemoveRaftVoterRequestType,
  type RequestType,
  readRequestHeader,
  UpdateRaftVoterRequestType,
  VoteRequestType,
  Writer,
  writeResponseFrame,
} from '@ottla/protocol'
import type { KRaftQuorum } from './kraft-quorum.ts'

const LISTENER = 'CONTROLLER'

/** The APIs of Raft by key. */
const APIS: ReadonlyMap<number, RequestType<object, object>> = new Map(
  [
    VoteRequestType,
    BeginQuorumEpochRequestType,
    EndQuorumEpochRequestType,
    FetchRequestType,
    FetchSnapshotRequestType,
    AddRaftVoterRequestType,
    RemoveRaftVoterRequestType,
    UpdateRaftVoterRequestType,
    ApiVersionsRequestType,
  ].map((type) => [type.key, type as unknown as RequestType<object, object>]),
)

export class RaftHandler implements ConnectionHandler<null> {
  readonly #quorum: KRaftQuorum

  constructor(quorum: KRaftQuorum) {
    this.#quorum = quorum
  }

  open(): null {
    return null
  }

  policy(apiKey: number): RequestPolicy | null {
    return APIS.has(apiKey) ? { maxBytes: 1_000_000, pipelined: false, borrow: false, trusted: true } : null
  }

  handle(request: RequestFrame<null>): void {
    void this.#handle(request)
  }

  closed(): void {}

  async #handle(request: RequestFrame<null>): Promise<void> {
    const { apiKey, apiVersion, correlationId } = request
    const type = APIS.get(apiKey)!
    const reader = new Reader(request.bytes)
    readRequestHeader(reader)
    const body = type.read(reader, apiVersion)
    const response =
      apiKey === ApiVersionsRequestType.key
        ? apiVersions()
        : (
            await this.#quorum.handle(
              { api: type.name.replace('Request', ''), body } as Parameters<KRaftQuorum['handle']>[0],
              apiVersion,
              LISTENER,
            )
          ).body
    const writer = new Writer()
    writeResponseFrame(writer, type.response, response, apiVersion, correlationId)
    request.respond(writer.chunks())
  }
}

function apiVersions(): object {
  const apiKeys = [...APIS.values()].map(({ key: apiKey, minVersion, maxVersion }) =>
    createApiVersionsResponseApiVersion({ apiKey, minVersion, maxVersion }),
  )
  const feature = createApiVersionsResponseSupportedFeatureKey({ name: 'kraft.version', minVersion: 0, maxVersion: 1 })
  return createApiVersionsResponse({ apiKeys, supportedFeatures: [feature] })
}
