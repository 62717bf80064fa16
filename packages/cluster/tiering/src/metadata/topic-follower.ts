/** Reads all partitions of a topic from their beginning, and goes on. There is one fetch at a time for each leader. */

import { type Clock, type Logger, LoopBudget, type Timer, type Uuid } from '@ottla/base'
import { type BrokerPeers, storedRecords } from '@ottla/broker'
import type { TopicsImage } from '@ottla/metadata'
import {
  batchBaseOffset,
  batchError,
  batchNextOffset,
  createFetchRequest,
  createFetchRequestFetchPartition,
  createFetchRequestFetchTopic,
  createListOffsetsRequest,
  createListOffsetsRequestListOffsetsPartition,
  createListOffsetsRequestListOffsetsTopic,
  ErrorCode,
  errorInfo,
  FetchRequestType,
  type FetchResponsePartitionData,
  inOnePiece,
  ListOffsetsRequestType,
  nextBatch,
} from '@ottla/protocol'

const FETCH_BY_ID = 13
/** From this version on, a new leader refuses to name its end until it knows which records are committed. */
const LIST_OFFSETS_VERSION = 5
const LATEST = -1n
const EARLIEST = -2n
const MAX_BYTES = 1 << 20
const MAX_WAIT_MS = 1000
const RETRY_MS = 200
/** After so many failures in a row, the log gets one warning. */
const WARN_AFTER = 50

interface FollowerBroker {
  readonly clock: Clock
  readonly metadata: { readonly image: { readonly topics: Pick<TopicsImage, 'topicById'> } }
}

interface Listener {
  /** Throws an error if the value makes no sense. */
  replay(value: Buffer): void
  /** Records were replayed, or a partition is loaded. */
  moved(): void
}

interface Position {
  readonly index: number
  next: number
  /** The end of the partition when this broker first asked. null before. */
  firstEnd: number | null
}

export class TopicFollower {
  readonly #broker: FollowerBroker
  readonly #peers: Pick<BrokerPeers, 'request'>
  readonly #logger: Logger
  readonly #topicId: Uuid
  readonly #listener: Listener
  readonly #positions = new Map<number, Position>()
  /** The leaders with a running fetch (null), or with a pause after an error. */
  readonly #busy = new Map<number, Timer | null>()
  #failures = 0
  #isClosed = false

  constructor(
    broker: FollowerBroker,
    peers: Pick<BrokerPeers, 'request'>,
    logger: Logger,
    topicId: Uuid,
    listener: Listener,
  ) {
    this.#broker = broker
    this.#peers = peers
    this.#logger = logger
    this.#topicId = topicId
    this.#listener = listener
  }

  isLoaded(index: number): boolean {
    const position = this.#positions.get(index)
    return position !== undefined && position.next >= (position.firstEnd ?? Infinity)
  }

  /** Fetches from each leader that has no running fetch. */
  update(): void {
    const topic = this.#broker.metadata.image.topics.topicById(this.#topicId)
    if (topic === undefined || this.#isClosed) return
    for (const [leader, led] of Map.groupBy(topic.partitions, ([, partition]) => partition.leader)) {
      if (leader < 0 || this.#busy.has(leader)) continue
      for (const [index] of led) {
        if (!this.#positions.has(index)) this.#positions.set(index, { index, next: 0, firstEnd: null })
      }
      const positions = led.map(([index]) => this.#positions.get(index)!)
      void this.#round(leader, topic.name, positions)
    }
  }

  close(): void {
    this.#isClosed = true
    for (const timer of this.#busy.values()) timer?.cancel()
  }

  async #round(leader: number, topic: string, positions: readonly Position[]): Promise<void> {
    const again = (): void => {
      this.#busy.delete(leader)
      this.update()
    }
    this.#busy.set(leader, null)
    try {
      await this.#findEnds(leader, topic, positions)
      await this.#fetch(leader, topic, positions)
      this.#failures = 0
      again()
    } catch (error) {
      if (this.#isClosed) return
      const level = ++this.#failures === WARN_AFTER ? 'warn' : 'debug'
      this.#logger.log(level, 'the metadata of remote segments cannot be read; trying again', { topic, leader, error })
      this.#busy.set(leader, this.#broker.clock.schedule(RETRY_MS, again))
    }
  }

  async #findEnds(leader: number, topic: string, positions: readonly Position[]): Promise<void> {
    const unknown = positions.filter(({ firstEnd }) => firstEnd === null)
    for (const [index, offset] of await this.#offsets(leader, topic, unknown, LATEST)) {
      this.#positions.get(index)!.firstEnd ??= offset
      this.#listener.moved()
    }
  }

  /** Partitions with an error are missing in the result. */
  async #offsets(
    leader: number,
    name: string,
    positions: readonly Position[],
    timestamp: bigint,
  ): Promise<Map<number, number>> {
    if (positions.length === 0) return new Map()
    const partitions = positions.map(({ index }) =>
      createListOffsetsRequestListOffsetsPartition({ partitionIndex: index, timestamp }),
    )
    const request = createListOffsetsRequest({
      replicaId: -1,
      topics: [createListOffsetsRequestListOffsetsTopic({ name, partitions })],
    })
    const { topics } = await this.#peers.request(leader, ListOffsetsRequestType, request, LIST_OFFSETS_VERSION)
    const found = topics[0]!.partitions.filter(({ errorCode }) => errorCode === ErrorCode.NONE)
    return new Map(found.map(({ partitionIndex, offset }) => [partitionIndex, offset]))
  }

  async #fetch(leader: number, topic: string, positions: readonly Position[]): Promise<void> {
    const partitions = positions.map(({ index, next }) =>
      createFetchRequestFetchPartition({ partition: index, fetchOffset: next, partitionMaxBytes: MAX_BYTES }),
    )
    const topics = [createFetchRequestFetchTopic({ topicId: this.#topicId, partitions })]
    const request = createFetchRequest({ maxWaitMs: MAX_WAIT_MS, minBytes: 1, maxBytes: 8 * MAX_BYTES, topics })
    const response = await this.#peers.request(leader, FetchRequestType, request, FETCH_BY_ID)
    let problem = response.errorCode === ErrorCode.NONE ? null : errorInfo(response.errorCode).name
    for (const data of response.responses[0]?.partitions ?? []) {
      const position = this.#positions.get(data.partitionIndex)!
      if (data.errorCode !== ErrorCode.NONE) problem = errorInfo(data.errorCode).name
      else await this.#take(topic, position, data).catch((error: Error) => (problem = error.message))
      if (data.errorCode !== ErrorCode.OFFSET_OUT_OF_RANGE) continue
      // Retention has removed records, or an unclean election has. A record that is replayed twice changes nothing.
      position.next = (await this.#offsets(leader, topic, [position], EARLIEST)).get(position.index) ?? position.next
    }
    if (problem !== null) throw new Error(problem)
  }

  async #take(topic: string, position: Position, data: FetchResponsePartitionData): Promise<void> {
    const bytes = inOnePiece(data.records ?? [])
    if (bytes.length === 0) return
    // A leader serves a damaged batch if it has no other copy at that moment. To skip it would lose segments.
    for (let at = 0, expected = position.next; nextBatch(bytes, at) > 0; at += nextBatch(bytes, at)) {
      const fault = batchError(bytes, at) ?? (batchBaseOffset(bytes, at) > expected ? 'offsets are missing' : null)
      if (fault !== null) throw new Error(`partition ${position.index} is damaged at offset ${expected}: ${fault}`)
      expected = batchNextOffset(bytes, at)
    }
    const budget = LoopBudget.of(this.#broker.clock)
    const { records, next, error } = await storedRecords(bytes, position.next, Infinity, budget)
    const skip = (offset: number, problem: string): void => {
      const fields = { topic, partition: position.index, offset, problem }
      this.#logger.log('error', 'a record about remote segments cannot be read, and is skipped', fields)
    }
    // After a change of the leader, two fetches may bring the same records.
    for (const { offset, value } of records.filter((record) => record.offset >= position.next)) {
      try {
        this.#listener.replay(Buffer.from(value ?? []))
      } catch (problem) {
        skip(offset, (problem as Error).message)
      }
    }
    if (error !== null) skip(next - 1, error)
    position.next = Math.max(position.next, next)
    this.#listener.moved()
  }
}
