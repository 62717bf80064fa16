/**
 * Sends the state of share groups to their coordinator. This is the leader of a partition of `__share_group_state`, and
 * may be this broker itself. If the coordinator is moving or loading, the request is repeated for some time.
 */

import { type Clock, type Logger, sleep } from '@ottla/base'
import { SHARE_STATE_TOPIC } from '@ottla/base/system-topics'
import { type FailedPartition, type ShareCoordinator, shareCoordinatorKey } from '@ottla/coordinator'
import {
  ErrorCode,
  type ReadShareGroupStateRequest,
  type ReadShareGroupStateResponse,
  type WriteShareGroupStateRequest,
  type WriteShareGroupStateResponse,
} from '@ottla/protocol'
import type { AutoTopics } from '../cluster/auto-topics.ts'
import type { BrokerPeers } from '../cluster/broker-peers.ts'
import type { MetadataView } from '../cluster/metadata-view.ts'
import {
  type AnyRequest,
  errorResults,
  readShareState,
  type ShareStateApi,
  writeShareState,
} from './share-state-apis.ts'
import type { ShareStatePersister } from './share-state-persister.ts'

const RETRY_BACKOFF_MS = 100
const RETRY_TIMEOUT_MS = 10_000

const RETRIABLE_ERRORS: ReadonlySet<number> = new Set([
  ErrorCode.NOT_COORDINATOR,
  ErrorCode.COORDINATOR_NOT_AVAILABLE,
  ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
])

interface AnyResponse {
  readonly results: readonly { readonly partitions: readonly { readonly errorCode: number }[] }[]
}

export interface ShareStateSenderOptions {
  readonly id: number
  readonly clock: Clock
  readonly logger: Logger
  readonly metadata: MetadataView
  readonly peers: BrokerPeers
  readonly autoTopics: AutoTopics
  readonly shareCoordinator: ShareCoordinator
}

export class ShareStateSender implements ShareStatePersister {
  readonly #options: ShareStateSenderOptions

  constructor(options: ShareStateSenderOptions) {
    this.#options = options
  }

  read(request: ReadShareGroupStateRequest): Promise<ReadShareGroupStateResponse> {
    return this.send(readShareState, request)
  }

  write(request: WriteShareGroupStateRequest): Promise<WriteShareGroupStateResponse> {
    return this.send(writeShareState, request)
  }

  /**
   * The request must be about one partition, because each partition of a group may have another coordinator. Never
   * rejects.
   */
  async send<Q extends AnyRequest, P extends FailedPartition, S extends AnyResponse>(
    api: ShareStateApi<Q, P, S>,
    request: Q,
  ): Promise<S> {
    const { clock } = this.#options
    const deadline = clock.monotonic() + RETRY_TIMEOUT_MS
    for (;;) {
      const response = await this.#attempt(api, request)
      const errorCode = response.results[0]!.partitions[0]!.errorCode
      if (!this.#isRetriable(errorCode, request) || clock.monotonic() >= deadline) return response
      await sleep(clock, RETRY_BACKOFF_MS)
    }
  }

  #isRetriable(errorCode: number, { topics }: AnyRequest): boolean {
    if (errorCode !== ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) return RETRIABLE_ERRORS.has(errorCode)
    // The coordinator's metadata may lag behind this broker's.
    const { topicId, partitions } = topics[0]!
    return this.#options.metadata.image.topics.partition(topicId, partitions[0]!.partition) !== undefined
  }

  async #attempt<Q extends AnyRequest, P extends FailedPartition, S extends AnyResponse>(
    { type, callLocal, buildResponse }: ShareStateApi<Q, P, S>,
    request: Q,
  ): Promise<S> {
    const { id, shareCoordinator, metadata, autoTopics, peers, logger } = this.#options
    const { topicId, partitions } = request.topics[0]!
    const key = shareCoordinatorKey({ groupId: request.groupId, topicId, partition: partitions[0]!.partition })
    if (metadata.image.topics.topic(SHARE_STATE_TOPIC) === undefined) await autoTopics.create([SHARE_STATE_TOPIC])
    const index = shareCoordinator.partitionFor(key)
    const leader = metadata.image.topics.topic(SHARE_STATE_TOPIC)?.partitions.get(index)?.leader ?? -1
    if (leader === id) return await callLocal(shareCoordinator, request)
    try {
      if (leader >= 0) return await peers.request(leader, type, request, 0)
    } catch (error) {
      // This includes authentication failures. Some requests are not awaited, so throwing would crash the broker.
      logger.log('debug', 'a share state request failed because the share coordinator is not responding', {
        broker: leader,
        error,
      })
    }
    return buildResponse(errorResults(request, ErrorCode.COORDINATOR_NOT_AVAILABLE))
  }
}
