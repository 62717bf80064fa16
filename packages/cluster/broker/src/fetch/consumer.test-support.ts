import * as protocol from '@ottla/protocol'
import type { TestNode } from '../handler.test-support.ts'
import { fetchHandler } from '../handlers/001-fetch.ts'

/** Reads all partitions of `orders` through a fetch session. Every batch must have exactly one record. */
export class SessionConsumer {
  /** The next offset of each partition. */
  readonly offsets: number[]
  leaderEpoch = 0
  readonly #node: TestNode
  readonly #topicId: string
  readonly #defaults: Partial<protocol.FetchRequest>
  readonly #onProgress: Set<number>
  #sessionId = 0
  #epoch = 0

  constructor(node: TestNode, defaults: Partial<protocol.FetchRequest> = {}) {
    const { id, partitions } = node.broker.metadata.image.topics.topic('orders')!
    this.#node = node
    this.#topicId = id
    this.#defaults = defaults
    this.offsets = Array.from(partitions, () => 0)
    this.#onProgress = new Set(this.offsets.keys())
  }

  seek(partition: number, offset: number): void {
    this.offsets[partition] = offset
    this.#onProgress.add(partition)
  }

  /** Sends the next request of the session, and advances past the records in its response. */
  async poll(changes: Partial<protocol.FetchRequest> = {}): Promise<protocol.FetchResponsePartitionData[]> {
    const moved = [...this.#onProgress]
    this.#onProgress.clear()
    const response = await this.#fetch(moved, { sessionId: this.#sessionId, sessionEpoch: this.#epoch++, ...changes })
    this.#sessionId = response.sessionId
    const partitions = response.responses.flatMap((topic) => topic.partitions)
    for (const { partitionIndex, records } of partitions) {
      const bytes = protocol.toSingleBuffer(records!)
      for (let at = 0; at < bytes.length; at += protocol.batchSizeInBytes(bytes, at)) {
        this.seek(partitionIndex, protocol.batchBaseOffset(bytes, at) + 1)
      }
    }
    return partitions
  }

  /** Polls until a response is empty. All partitions are idle afterwards. */
  async drain(): Promise<void> {
    while ((await this.poll()).length > 0);
  }

  /** Fetches all partitions without a session, and does not advance. */
  async peek(changes: Partial<protocol.FetchRequest> = {}): Promise<protocol.FetchResponsePartitionData[]> {
    const { responses } = await this.#fetch([...this.offsets.keys()], changes)
    return responses.flatMap((topic) => topic.partitions)
  }

  async #fetch(indexes: readonly number[], changes: Partial<protocol.FetchRequest>): Promise<protocol.FetchResponse> {
    const partitions = indexes.map((partition) =>
      protocol.createFetchRequestFetchPartition({
        partition,
        currentLeaderEpoch: this.leaderEpoch,
        fetchOffset: this.offsets[partition]!,
        partitionMaxBytes: 1 << 20,
      }),
    )
    const topics = [protocol.createFetchRequestFetchTopic({ topicId: this.#topicId, partitions })]
    const request = protocol.createFetchRequest({ maxWaitMs: 500, minBytes: 1, topics, ...this.#defaults, ...changes })
    const response: protocol.FetchResponse = await this.#node.ask(fetchHandler, request, 18)
    if (response.errorCode !== 0) throw new Error(protocol.errorInfo(response.errorCode).name)
    return response
  }
}
