/** Sends records, with or without an idempotency key. */
import { createHash } from 'node:crypto'
import { sleep } from '@ottla/base'
import { partitionOfKey, type TopicInfo } from '@ottla/client'
import { leaderOf } from '@ottla/client/internal'
import { BatchBuilder, ErrorCode, ProduceRequestType, type ProduceResponse } from '@ottla/protocol'
import type { Caller } from '@ottla/service-kit'
import { GatewayError, gatewayError } from '../errors.ts'
import { fetchTopic, requirePartition } from './read.ts'

const TIMEOUT_MS = 15_000
const CREATION_POLLS = 10
const CREATION_POLL_INTERVAL_MS = 100
/** Above the ids that brokers allocate, which count up from 0, or from at most 2^52 on a mirror. */
const FIRST_PRODUCER_ID = 3n * 2n ** 51n
const PRODUCER_ID_RANGE = 2n ** 51n
const UNKNOWN_ID_ERROR = new GatewayError(503, 'Cannot write the records: the broker did not return a topic id')

export interface OutgoingRecord {
  readonly key: Buffer | null
  readonly value: Buffer | null
  readonly headers?: Readonly<Record<string, readonly (Buffer | null)[]>> | undefined
  readonly partition?: number | undefined
  /** In ms since 1970. */
  readonly timestamp?: number | undefined
}

export type WriteResult = { readonly partition: number; readonly offset: number } | GatewayError

/** Deterministic for the same user and request, on every gateway. */
export function fingerprintOf(caller: Caller, idempotencyKey: string, request: string, body: Buffer): Buffer {
  return createHash('sha256')
    .update(JSON.stringify([caller.id, idempotencyKey, request]))
    .update(body)
    .digest()
}

/**
 * Returns one result per record. Rejects before sending if the topic or a partition is missing, or if `onProducers`
 * throws. It receives the number of partitions that will hold producer state for the fingerprint.
 */
export async function write(
  caller: Caller,
  topic: string,
  records: readonly OutgoingRecord[],
  fingerprint: Buffer | null,
  onProducers: (count: number) => void,
): Promise<WriteResult[]> {
  const { kafka } = caller
  await ensureTopic(caller, topic)
  const highest = records.reduce((most, { partition = 0 }) => Math.max(most, partition), 0)
  const info = await requirePartition(kafka, topic, highest)
  if (fingerprint !== null) {
    const results = await writeIdempotently(caller, info, records, fingerprint, { onProducers, failsOnUnknownId: true })
    if (!results.includes(UNKNOWN_ID_ERROR)) return results
    // Either the topic was recreated, or a broker has stale metadata. Resending everything is harmless.
    const isSame = (await fetchTopic(kafka, topic)).id === info.id
    const now = isSame ? info : await requirePartition(kafka, topic, highest)
    return await writeIdempotently(caller, now, records, fingerprint, {
      onProducers: () => {},
      failsOnUnknownId: false,
    })
  }
  return (await caller.producer.sendEach(topic, records)).map((result) =>
    result instanceof Error ? gatewayError(result) : { partition: result.partition, offset: result.offset! },
  )
}

/** As with any producer, the broker decides whether to auto-create a missing topic. */
export async function ensureTopic({ kafka: { engine }, clock }: Caller, topic: string): Promise<void> {
  await engine.topics([topic], { create: true }).catch(async (error: unknown) => {
    if (gatewayError(error).code !== 40_401) throw error
    // A topic that is being created is unknown at first, too.
    for (let left = CREATION_POLLS; left > 0 && engine.metadata.topic(topic) === null; left--) {
      await sleep(clock, CREATION_POLL_INTERVAL_MS)
      await engine.refresh([topic])
    }
    await engine.topics([topic])
  })
}

/**
 * Each request acts as an idempotent producer whose id derives from the fingerprint, and sends one batch with sequence
 * 0 per partition. The broker deduplicates a retry and returns the original offsets, so gateways keep no state. The
 * epoch carries 14 more fingerprint bits against id collisions. With `failsOnUnknownId`, a record fails immediately
 * with UNKNOWN_ID_ERROR if its broker does not know the topic id.
 */
async function writeIdempotently(
  { kafka: { engine }, clock }: Caller,
  { name: topic, id, partitions: { length: partitionCount } }: TopicInfo,
  records: readonly OutgoingRecord[],
  fingerprint: Buffer,
  {
    onProducers,
    failsOnUnknownId,
  }: { readonly onProducers: (count: number) => void; readonly failsOnUnknownId: boolean },
): Promise<WriteResult[]> {
  const producer = {
    producerId: FIRST_PRODUCER_ID + (fingerprint.readBigUInt64BE(0) % PRODUCER_ID_RANGE),
    producerEpoch: fingerprint.readUInt16BE(8) >> 2,
    baseSequence: 0,
  }
  const withoutKey = fingerprint.readUInt32BE(10) % partitionCount
  const partitionOf = ({ partition, key }: OutgoingRecord): number =>
    partition ?? (key === null ? withoutKey : partitionOfKey(key, partitionCount))
  const results: WriteResult[] = []
  const codeOf = ({ responses }: ProduceResponse): number =>
    responses[0]?.partitionResponses[0]?.errorCode ?? ErrorCode.UNKNOWN_SERVER_ERROR
  const isStale = (response: ProduceResponse): boolean =>
    failsOnUnknownId && codeOf(response) === ErrorCode.UNKNOWN_TOPIC_ID
  const send = async ([partition, entries]: [number, [number, OutgoingRecord][]]): Promise<void> => {
    const batch = new BatchBuilder(producer)
    for (const [, { timestamp = clock.now(), key, value, headers = {} }] of entries) {
      const list = Object.entries(headers).flatMap(([name, all]) => all.map((value) => ({ key: name, value })))
      batch.append(timestamp, key, value, list)
    }
    const partitionData = [{ index: partition, records: batch.build(), unknownTags: null }]
    const topicData = [{ name: topic, topicId: id, partitionData, unknownTags: null }]
    const body = ProduceRequestType.create({ acks: -1, timeoutMs: TIMEOUT_MS, topicData })
    const first = await engine
      .call(ProduceRequestType, body, leaderOf(topic, partition), {
        errorOf: (response) => (isStale(response) ? ErrorCode.NONE : codeOf(response)),
      })
      .then(
        (response) =>
          isStale(response) ? UNKNOWN_ID_ERROR : Number(response.responses[0]!.partitionResponses[0]!.baseOffset),
        gatewayError,
      )
    for (const [delta, [at]] of entries.entries()) {
      results[at] = typeof first === 'number' ? { partition, offset: first + delta } : first
    }
  }
  const byPartition = Map.groupBy(records.entries(), ([, record]) => partitionOf(record))
  onProducers(byPartition.size)
  await Promise.all(Array.from(byPartition, send))
  return results
}
