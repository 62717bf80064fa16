/**
 * To check a compressed batch, somebody must decompress it. Often another thread does that, so that other clients need not wait. Meanwhile the connection may
 * begin its next Produce requests, but their batches enter the logs in the order of the requests.
 */
import type { PartitionLog } from '@ottla/log'
import type {
  ProduceRequest,
  ProduceRequestPartitionProduceData,
  ProduceRequestTopicProduceData,
  RecordSummary,
} from '@ottla/protocol'
import { BATCH_HEADER_SIZE, batchCodec, CompressionCodec, ErrorCode, nextBatch } from '@ottla/protocol'
import type { Call } from '../handler.ts'
import { recordsError } from './checks.ts'

/** The summaries of the compressed batches. */
export type Summaries = ReadonlyMap<ProduceRequestPartitionProduceData, RecordSummary>

/** The log that would get a batch. null if the broker refuses the batch without a look at its records. */
export type LogOf = (topic: ProduceRequestTopicProduceData, index: number) => PartitionLog | null

type ConnectionKey = Call['connection']

const NONE: Summaries = new Map()
/** Resolves when the last waiting request of a connection has appended its batches. */
const lastAppends = new WeakMap<ConnectionKey, Promise<unknown>>()

/** Calls `append` at once, or when the batches are read and the earlier requests of the connection are in the logs. */
export function appendInOrder<T>(
  request: ProduceRequest,
  call: Call,
  logOf: LogOf,
  append: (summaries: Summaries) => T | Promise<T>,
): T | Promise<T> {
  const { batchSummaries } = call.broker
  if (batchSummaries === null) return append(NONE)
  const earlier = lastAppends.get(call.connection)
  const hasCompressed = request.topicData.some(({ partitionData }) => partitionData.some(isCompressed))
  if (earlier === undefined && !hasCompressed) return append(NONE)
  const summaries = new Map<ProduceRequestPartitionProduceData, RecordSummary>()
  const waits = earlier === undefined ? [] : [earlier]
  for (const [log, data] of batchesToStore(request, call.apiVersion, logOf)) {
    if (!isCompressed(data)) continue
    const summary = batchSummaries.summarize(data.records!, log.summaryRules())
    if (summary instanceof Promise) waits.push(summary.then((read) => read !== null && summaries.set(data, read)))
    else summaries.set(data, summary)
  }
  if (waits.length === 0) return append(summaries)
  copyRecords(request, call.frame)
  return waitForTurn(request, call, waits, () => append(summaries))
}

/**
 * The batch that each log gets. Nobody reads the others, or a client without any rights could keep the threads busy. If a request repeats a partition, the
 * last readable batch counts (`produce-duplicates`).
 */
function batchesToStore(
  request: ProduceRequest,
  apiVersion: number,
  logOf: LogOf,
): Map<PartitionLog, ProduceRequestPartitionProduceData> {
  const batches = new Map<PartitionLog, ProduceRequestPartitionProduceData>()
  for (const topic of request.topicData) {
    for (const data of topic.partitionData) {
      if (data.records === null || recordsError(data.records, apiVersion) !== ErrorCode.NONE) continue
      const log = logOf(topic, data.index)
      if (log !== null) batches.set(log, data)
    }
  }
  return batches
}

function waitForTurn<T>(
  request: ProduceRequest,
  call: Call,
  waits: readonly Promise<unknown>[],
  append: () => T | Promise<T>,
): Promise<T> {
  const { connection } = call
  // In an object, because the next request must not wait for the acknowledgement.
  const appended = Promise.all(waits).then(() => ({ answer: append() }))
  const done = appended.catch(() => {})
  lastAppends.set(connection, done)
  void done.then(() => {
    if (lastAppends.get(connection) === done) lastAppends.delete(connection)
  })
  // The next request of a transaction looks into the log to see whether the transaction is open there.
  if (request.transactionalId === null) call.frame.allowNext()
  return appended.then(({ answer }) => answer)
}

function isCompressed({ records }: ProduceRequestPartitionProduceData): boolean {
  return (
    records !== null && nextBatch(records, 0) >= BATCH_HEADER_SIZE && batchCodec(records, 0) !== CompressionCodec.NONE
  )
}

/** The requests whose records have been copied. */
const copied = new WeakSet<ProduceRequest>()

/** Call this before a request waits. The memory of a small frame belongs to the next request then. */
export function copyRecords(request: ProduceRequest, frame: Call['frame']): void {
  if (frame.buffer !== null || copied.has(request)) return
  copied.add(request)
  for (const { partitionData } of request.topicData) {
    for (const data of partitionData) if (data.records !== null) data.records = Buffer.from(data.records)
  }
}
