/**
 * To check a large compressed batch, somebody must decompress it. Another thread does that, so that other clients need not wait. Meanwhile the connection may
 * begin its next Produce requests, but their batches enter the logs in the order of the requests.
 */
import type {
  ProduceRequest,
  ProduceRequestPartitionProduceData,
  ProduceRequestTopicProduceData,
  RecordSummary,
} from '@ottla/protocol'
import { batchCodec, batchMagic, CompressionCodec, nextBatch } from '@ottla/protocol'
import type { Call } from './handler.ts'

/** The summaries of the batches that another thread has read. */
export type Summaries = ReadonlyMap<ProduceRequestPartitionProduceData, RecordSummary>

type ConnectionKey = Call['connection']

const NONE: Summaries = new Map()
/** Resolves when the last waiting request of a connection has appended its batches. */
const lastAppends = new WeakMap<ConnectionKey, Promise<unknown>>()

/**
 * Calls `append` at once, or when the batches are read and the earlier requests of the connection are in the logs. The threads read only batches for
 * which `mayStore` is true. Otherwise a client without any rights could keep them busy.
 */
export function appendInOrder<T>(
  request: ProduceRequest,
  call: Call,
  mayStore: (topic: ProduceRequestTopicProduceData, index: number) => boolean,
  append: (summaries: Summaries) => T | Promise<T>,
): T | Promise<T> {
  const { summarizer } = call.broker
  if (summarizer === null) return append(NONE)
  const earlier = lastAppends.get(call.connection)
  const large = request.topicData.flatMap((topic) =>
    topic.partitionData.filter((data) => isCompressed(data) && mayStore(topic, data.index)),
  )
  if (earlier === undefined && large.length === 0) return append(NONE)
  copyRecords(request, call.frame)
  const reading = large.flatMap((data) => {
    const summary = summarizer.summarize(data.records!)
    return summary === null ? [] : [summary.then((result) => [data, result] as const)]
  })
  if (earlier === undefined && reading.length === 0) return append(NONE)
  return waitForTurn(request, call, earlier, Promise.all(reading), append)
}

function waitForTurn<T>(
  request: ProduceRequest,
  call: Call,
  earlier: Promise<unknown> | undefined,
  reading: Promise<(readonly [ProduceRequestPartitionProduceData, RecordSummary | null])[]>,
  append: (summaries: Summaries) => T | Promise<T>,
): Promise<T> {
  const { connection } = call
  const appended = Promise.all([reading, earlier]).then(([results]) => {
    const summaries = new Map(
      results.flatMap(([data, summary]) => (summary === null ? [] : [[data, summary] as const])),
    )
    // In an object, because the next request must not wait for the acknowledgement.
    return { answer: append(summaries) }
  })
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
    records !== null &&
    nextBatch(records, 0) > 0 &&
    batchMagic(records, 0) === 2 &&
    batchCodec(records, 0) !== CompressionCodec.NONE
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
