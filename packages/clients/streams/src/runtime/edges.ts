// The steps at the edges of a topology: sources turn bytes into values, and sinks turn values into bytes.

import { partitionOfKey, type RecordHeaders, type SerdeContext } from '@ottla/client'
import { type Awaitable, after } from '../dsl/stream-steps.ts'
import { bothOf } from '../dsl/table-steps.ts'
import { StreamsError } from '../errors.ts'
import type { InputRecord, Origin, OutputRecord, StreamRecord } from '../record.ts'
import { encodeMaybeAsync, SessionWindowedSerde, toBuffer, WindowedSerde } from '../serdes.ts'
import type { SinkNode, SourceNode } from '../topology/topology.ts'
import { PARTITION_TIME_HEADER, REDRIVEN_HEADER, withTimeHeader } from '../watermarks/headers.ts'
import { isPromise, markHandled } from './ordered-calls.ts'
import type { PlaintextGuard } from './plaintext-guard.ts'
import type { ProcessorContext, Step } from './processor.ts'

/** What serdes know about a topic. */
export type TopicContext = Pick<SerdeContext, 'topic' | 'registry' | 'isInternal'> & {
  readonly encryption: PlaintextGuard
}

export function originOf(input: InputRecord): Origin {
  const origin = { topic: input.topic, partition: input.partition, offset: input.offset, record: input }
  return input.isRedriven === true ? { ...origin, isRedriven: true } : origin
}

/** Returns the topic's record deserializer, which also applies the source's timestamp extractor. */
export function createRecordReader(
  node: SourceNode,
  { topic, registry, encryption }: TopicContext,
): (input: InputRecord, origin: Origin) => Awaitable<StreamRecord> {
  const { timestampExtractor } = node
  const finish = (key: unknown, value: unknown, { timestamp, headers }: InputRecord, origin: Origin): StreamRecord => {
    const record = { key, value, timestamp, headers: withoutSchemaIds(node, headers), origin }
    if (timestampExtractor === undefined) return record
    const time = timestampExtractor(record)
    if (Number.isSafeInteger(time)) return { ...record, timestamp: time }
    throw new StreamsError(
      'INVALID_USAGE',
      `\`timestampExtractor\` returned ${time}: it must return an integer in epoch milliseconds`,
    )
  }
  return (input, origin) => {
    const { headers } = input
    const key =
      input.key && markHandled(node.key.deserialize(input.key, { topic, part: 'key', registry, headers, encryption }))
    const value =
      input.value && node.value.deserialize(input.value, { topic, part: 'value', registry, headers, encryption })
    if (!isPromise(key) && !isPromise(value)) return finish(key, value, input, origin)
    return Promise.all([key, value]).then((both) => finish(...both, input, origin))
  }
}

/** Strips the input's schema id headers, which would make consumers decode the output with the wrong schema. */
function withoutSchemaIds(node: SourceNode, headers: RecordHeaders): RecordHeaders {
  if (!('__key_schema_id' in headers || '__value_schema_id' in headers)) return headers
  const used = (['key', 'value'] as const).flatMap((part) => (node[part].prepareFor ? [`__${part}_schema_id`] : []))
  return Object.fromEntries(Object.entries(headers).filter(([name]) => !used.includes(name)))
}

/** `advance` gets the time of each record before downstream steps get the record. */
export function sourceStep(
  node: SourceNode,
  topicContext: TopicContext,
  context: ProcessorContext,
  advance: (time: number) => void,
): (record: InputRecord) => void {
  const read = createRecordReader(node, topicContext)
  const use = (record: StreamRecord): void => {
    if (record.timestamp < 0 && node.timestampExtractor !== undefined) {
      context.drop(record, 'its timestamp is negative')
    } else {
      advance(record.timestamp)
      context.forward(record)
    }
  }
  return (fetched) => {
    const isRedriven = topicContext.isInternal === true && REDRIVEN_HEADER in fetched.headers
    const input = isRedriven ? asRedriven(fetched) : fetched
    const origin = originOf(input)
    context.call({ key: input.key, origin }, () => read(input, origin), use)
  }
}

function asRedriven({ topic, partition, offset, key, value, timestamp, headers }: InputRecord): InputRecord {
  const own = withTimeHeader(headers, REDRIVEN_HEADER, undefined)
  return { topic, partition, offset, key, value, timestamp, headers: own, isRedriven: true }
}

export interface SinkOutput {
  /** The real name of the topic, or the function that chooses one. */
  readonly topic: SinkNode['topic']
  readonly send: (record: OutputRecord) => void
  readonly partitionCount: (topic: string) => Awaitable<number>
  readonly topicContextOf: (topic: string) => TopicContext
  /** Called if a broker rejects a record. Undefined: the application must always stop. */
  readonly refused: ((record: StreamRecord, error: unknown) => void) | undefined
}

export function sinkStep(node: SinkNode, context: ProcessorContext, output: SinkOutput): Step {
  const { send, partitionCount, refused } = output
  const { partitioner } = node
  const windowed = node.key instanceof WindowedSerde || node.key instanceof SessionWindowedSerde ? node.key : null
  const toOutputRecords = (
    record: StreamRecord,
    topic: string,
    key: Buffer | null,
    value: Buffer | null,
  ): Awaitable<OutputRecord[]> => {
    const { timestamp, headers } = record
    const written: OutputRecord = {
      topic,
      partition: undefined,
      key,
      value,
      timestamp,
      headers,
      refused: refused && ((error) => refused(record, error)),
    }
    if (partitioner === undefined && windowed === null) return [written]
    return after(partitionCount(topic), (count) => {
      const chosen = partitioner?.(record.key, record.value, count, topic)
      if (chosen !== undefined) {
        return [chosen]
          .flat()
          .map((chosenPartition) => ({ ...written, partition: validatePartition(chosenPartition, count, topic) }))
      }
      // All windows of a key have the partition of the key.
      const inner = written.key && windowed?.innerBytes(written.key)
      return [inner ? { ...written, partition: partitionOfKey(inner, count) } : written]
    })
  }
  const write = (record: StreamRecord): Awaitable<OutputRecord[]> => {
    const topic = typeof output.topic === 'string' ? output.topic : chosenTopic(output.topic, record)
    const { registry, isInternal = false, encryption } = output.topicContextOf(topic)
    let sent = record
    const addHeader: SerdeContext['addHeader'] = (name, headerValue) => {
      sent = { ...sent, headers: { ...sent.headers, [name]: toBuffer(headerValue) } }
    }
    const key = markHandled(
      encodeMaybeAsync(node.key, record.key, { topic, part: 'key', registry, isInternal, addHeader, encryption }),
    )
    const value = encodeMaybeAsync(node.value, record.value, {
      topic,
      part: 'value',
      registry,
      isInternal,
      addHeader,
      encryption,
    })
    return after(bothOf(key, value), (both) => {
      if (isInternal) {
        encryption.check({ topic, part: 'key' }, record.key)
        encryption.check({ topic, part: 'value' }, record.value)
        encryption.checkHeaders(topic, record.headers)
        const { partitionTime, isRedriven } = record.origin
        const timed = withTimeHeader(sent.headers, PARTITION_TIME_HEADER, partitionTime)
        const headers = withTimeHeader(timed, REDRIVEN_HEADER, isRedriven === true ? 1 : undefined)
        if (headers !== sent.headers) sent = { ...sent, headers }
      }
      return toOutputRecords(sent, topic, ...both)
    })
  }
  const sendAll = (records: readonly OutputRecord[]): void => {
    for (const record of records) send(record)
  }
  return (record) => context.call(record, () => write(record), sendAll)
}

function chosenTopic(choose: Exclude<SinkNode['topic'], string>, record: StreamRecord): string {
  const topic: unknown = choose(record.key, record.value, record)
  if (typeof topic === 'string') return topic
  throw new StreamsError(
    'INVALID_USAGE',
    `the topic name extractor passed to \`to\` returned ${String(topic)}: it must return a topic name`,
  )
}

function validatePartition(partition: number, count: number, topic: string): number {
  if (Number.isInteger(partition) && partition >= 0 && partition < count) return partition
  throw new StreamsError(
    'INVALID_USAGE',
    `the partitioner returned ${partition}, but "${topic}" has partitions 0 to ${count - 1}`,
  )
}
