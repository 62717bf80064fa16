/** A consumer with a fetch session for several partitions and a position in each. */
import type { PeerConnection } from '@ottla/net'
import {
  batchError,
  batchLeaderEpoch,
  createFetchRequest,
  createFetchRequestFetchPartition,
  createFetchRequestFetchTopic,
  createFetchRequestForgottenTopic,
  ErrorCode,
  errorInfo,
  FetchRequestType,
  type FetchResponse,
  type FetchResponsePartitionData,
  FetchResponseType,
  isLogAppendTime,
  nextBatch,
  readRecords,
  toSingleBuffer,
} from '@ottla/protocol'
import { type History, keyOf, type Op, type PartitionRef, type ReadOp, type SeenRecord } from '../history.ts'
import { type Client, networkErrorName } from './client.ts'

interface AssignedPartition {
  readonly topicPartition: PartitionRef
  position: number
}

/** The fetch session with one broker. */
interface Session {
  id: number
  epoch: number
  readonly version: number
  /** The partitions in the session, with the positions that the broker knows. */
  readonly sent: Map<string, AssignedPartition>
}

export interface FetchSettings {
  readonly maxWaitMs: number
  readonly maxBytes: number
  readonly partitionMaxBytes: number
  /** True for the final read at the end of a run. */
  readonly final?: boolean
}

/** The first version with topic ids. */
const FIRST_VERSION_WITH_IDS = 13

/** The first of these versions does not get records of topics with zstd compression. */
const FETCH_VERSIONS: readonly number[] = [7, 11, 12, 13, 17, 18]
/** The versions that get all records. */
export const FULL_FETCH_VERSIONS: readonly number[] = FETCH_VERSIONS.slice(1)

type PendingReads = Map<string, Op<ReadOp>>

export class Consumer {
  readonly #client: Client
  readonly #history: History
  readonly #versions: readonly number[]
  readonly #assigned = new Map<string, AssignedPartition>()
  /** By the machine of the broker. */
  readonly #sessions = new Map<string, Session>()

  constructor(client: Client, history: History, versions: readonly number[] = FETCH_VERSIONS) {
    this.#client = client
    this.#versions = versions
    this.#history = history
  }

  get partitions(): PartitionRef[] {
    return [...this.#assigned.values()].map(({ topicPartition }) => topicPartition)
  }

  position(topicPartition: PartitionRef): number | null {
    return this.#assigned.get(keyOf(topicPartition))?.position ?? null
  }

  seek(topicPartition: PartitionRef, position: number): void {
    const assigned = this.#assigned.get(keyOf(topicPartition))
    if (assigned !== undefined) {
      assigned.position = position
      return
    }
    this.#leaveNamesake(topicPartition)
    this.#assigned.set(keyOf(topicPartition), { topicPartition, position })
  }

  /** A session with topic names cannot tell a topic from an older one with the same name. So start new sessions. */
  #leaveNamesake(topicPartition: PartitionRef): void {
    const isNamesake = (other: PartitionRef): boolean =>
      other.topic === topicPartition.topic && other.partition === topicPartition.partition
    const inSessions = [...this.#sessions.values()].flatMap(({ sent }) => [...sent.values()])
    if (![...this.#assigned.values(), ...inSessions].some((other) => isNamesake(other.topicPartition))) return
    for (const other of this.partitions) {
      if (isNamesake(other)) this.#assigned.delete(keyOf(other))
    }
    this.newSession()
  }

  drop(topicPartition: PartitionRef): void {
    this.#assigned.delete(keyOf(topicPartition))
  }

  /** Sends one Fetch, for all partitions of one broker. Resolves to the results, also after an error. */
  async fetch(settings: FetchSettings): Promise<Op<ReadOp>[]> {
    const { peer, led } = await this.#nextBroker()
    const broker = peer.address.host
    const session = this.#sessionWith(peer)
    const pending: PendingReads = new Map()
    for (const { topicPartition, position } of led) {
      const byName = session.version < FIRST_VERSION_WITH_IDS
      const op = this.#begin(topicPartition, position, byName, session.epoch > 0, settings.final ?? false)
      op.broker = broker
      pending.set(keyOf(topicPartition), op)
    }
    try {
      const request = requestOf(session, led, settings)
      const response = await peer.request(FetchRequestType, FetchResponseType, session.version, request)
      this.#client.onErrorCode(response.errorCode)
      this.#onResponse(response, session, pending)
      if (response.errorCode !== ErrorCode.NONE || response.sessionId === 0) this.#sessions.delete(broker)
    } catch (error) {
      const name = networkErrorName(error)
      for (const op of pending.values()) this.#history.end(op, 'unknown', name)
      this.#sessions.delete(broker)
    }
    return [...pending.values()]
  }

  /** One of the brokers that lead an assigned partition, with all partitions that it leads. */
  async #nextBroker(): Promise<{ readonly peer: PeerConnection; readonly led: AssignedPartition[] }> {
    const assigned = [...this.#assigned.values()]
    const first = this.#client.random.pick(assigned)
    const peer = await this.#client.leader(first.topicPartition)
    const led = assigned.filter(
      (partition) => partition === first || this.#client.mayLead(peer.address.host, partition.topicPartition),
    )
    return { peer, led }
  }

  /**
   * Sessions exist since version 7, and topic ids since version 13. A session must not switch between names and ids.
   */
  #sessionWith(peer: PeerConnection): Session {
    const known = this.#sessions.get(peer.address.host)
    if (known !== undefined) return known
    const version = Math.min(peer.versionFor(FetchRequestType) ?? 13, this.#client.random.pick(this.#versions))
    const session: Session = { id: 0, epoch: 0, version, sent: new Map() }
    this.#sessions.set(peer.address.host, session)
    return session
  }

  #begin(
    topicPartition: PartitionRef,
    fetchOffset: number,
    byName: boolean,
    inSession: boolean,
    final: boolean,
  ): Op<ReadOp> {
    return this.#history.begin(this.#client.name, {
      kind: 'read',
      topicPartition,
      fetchOffset,
      byName,
      inSession,
      final,
      isInResponse: false,
      records: [],
      highWatermark: -1,
      logStartOffset: -1,
      damage: null,
    })
  }

  #onResponse(response: FetchResponse, session: Session, pending: PendingReads): void {
    const { version } = session
    if (response.errorCode !== ErrorCode.NONE) {
      const { name } = errorInfo(response.errorCode)
      for (const op of pending.values()) this.#history.end(op, 'refused', name)
      return
    }
    const named = new Map<string, FetchResponsePartitionData>()
    for (const topic of response.responses) {
      for (const data of topic.partitions) {
        named.set(`${version >= FIRST_VERSION_WITH_IDS ? topic.topicId : topic.topic}/${data.partitionIndex}`, data)
      }
    }
    for (const op of pending.values()) {
      const { topicPartition } = op
      const data = named.get(
        `${version >= FIRST_VERSION_WITH_IDS ? topicPartition.topicId : topicPartition.topic}/${topicPartition.partition}`,
      )
      // Within a session, a response leaves out partitions that did not change.
      if (data === undefined) this.#history.end(op, 'ok')
      else this.#onPartition(op, data)
    }
    session.id = response.sessionId
    session.epoch++
  }

  #onPartition(op: Op<ReadOp>, data: FetchResponsePartitionData): void {
    op.isInResponse = true
    op.highWatermark = data.highWatermark
    op.logStartOffset = data.logStartOffset
    this.#client.onErrorCode(data.errorCode)
    if (data.errorCode !== ErrorCode.NONE) {
      this.#history.end(op, 'refused', errorInfo(data.errorCode).name)
      return
    }
    const bytes = data.records === null ? Buffer.alloc(0) : toSingleBuffer(data.records)
    op.damage = readInto(op.records, bytes, op.fetchOffset)
    const assigned = this.#assigned.get(keyOf(op.topicPartition))
    const last = op.records.at(-1)
    if (assigned !== undefined && last !== undefined) assigned.position = last.offset + 1
    this.#history.end(op, 'ok')
  }

  /** Forgets all sessions without telling the brokers, which notice it at the next fetch or expire the session. */
  newSession(): void {
    this.#sessions.clear()
  }
}

/** Within a session, only changes are sent. */
function requestOf(
  { id, epoch, sent }: Session,
  led: readonly AssignedPartition[],
  { maxWaitMs, maxBytes, partitionMaxBytes }: FetchSettings,
): ReturnType<typeof createFetchRequest> {
  const changed = led.filter(
    ({ topicPartition, position }) => epoch === 0 || sent.get(keyOf(topicPartition))?.position !== position,
  )
  const keys = new Set(led.map(({ topicPartition }) => keyOf(topicPartition)))
  const forgotten = [...sent].filter(([key]) => !keys.has(key))
  for (const [key] of forgotten) sent.delete(key)
  for (const { topicPartition, position } of changed) sent.set(keyOf(topicPartition), { topicPartition, position })
  return createFetchRequest({
    maxWaitMs,
    minBytes: 1,
    maxBytes,
    sessionId: id,
    sessionEpoch: epoch,
    topics: changed.map(({ topicPartition, position }) =>
      createFetchRequestFetchTopic({
        topic: topicPartition.topic,
        topicId: topicPartition.topicId,
        partitions: [
          createFetchRequestFetchPartition({
            partition: topicPartition.partition,
            fetchOffset: position,
            partitionMaxBytes,
          }),
        ],
      }),
    ),
    forgottenTopicsData: forgotten.map(([, { topicPartition }]) =>
      createFetchRequestForgottenTopic({
        topic: topicPartition.topic,
        topicId: topicPartition.topicId,
        partitions: [topicPartition.partition],
      }),
    ),
  })
}

/**
 * Adds the records from offset `from` on. Returns a description of damaged bytes, or null. An incomplete last batch is
 * not damage.
 */
export function readInto(records: SeenRecord[], bytes: Buffer, from: number): string | null {
  for (let position = 0; position < bytes.length;) {
    const size = nextBatch(bytes, position)
    if (size === 0) return null
    if (size < 0) return `no batch at byte ${position} of a response`
    const error = batchError(bytes, position)
    if (error !== null) return error
    const read = readRecords(bytes, position)
    if (read.error !== null) return read.error
    const leaderEpoch = batchLeaderEpoch(bytes, position)
    const logAppendTime = isLogAppendTime(bytes, position)
    for (const { offset, key, value, headers, timestamp } of read.records) {
      if (offset >= from) records.push({ offset, key, value, headers, timestamp, logAppendTime, leaderEpoch })
    }
    position += size
  }
  return null
}
