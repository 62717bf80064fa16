// The steps at the edges of a topology: sources turn bytes into values, and sinks turn values into bytes.
import { partitionOfKey, type Serde, type SerdeContext } from '@ottla/client'
import { type Awaitable, after } from '../dsl/stream-steps.ts'
import { StreamsError } from '../errors.ts'
import type { InputRecord, Origin, OutputRecord, StreamRecord } from '../record.ts'
import { SessionWindowedSerde, toBuffer, WindowedSerde } from '../serdes.ts'
import type { SinkNode, SourceNode } from '../topology/topology.ts'
import { isPromise } from './ordered-calls.ts'
import type { ProcessorContext, Step } from './processor.ts'

export function originOf(input: InputRecord): Origin {
  return { topic: input.topic, partition: input.partition, offset: input.offset, record: input }
}

/** Returns the function that reads a record of this topic. Its result has the time that the source has chosen. */
export function reader(
  node: SourceNode,
  topic: string,
): (input: InputRecord, origin: Origin) => Awaitable<StreamRecord> {
  const keyContext: SerdeContext = { topic, part: 'key' }
  const valueContext: SerdeContext = { topic, part: 'value' }
  const { timestampExtractor } = node
  const finish = (key: unknown, value: unknown, { timestamp, headers }: InputRecord, origin: Origin): StreamRecord => {
    const record = { key, value, timestamp, headers, origin }
    if (timestampExtractor === undefined) return record
    const time = timestampExtractor(record)
    if (Number.isSafeInteger(time)) return { ...record, timestamp: time }
    throw new StreamsError(`\`timestampExtractor\` has returned ${time}: it must return an integer of ms since 1970`)
  }
  return (input, origin) => {
    const key = input.key === null ? null : node.key.deserialize(input.key, keyContext)
    const value = input.value === null ? null : node.value.deserialize(input.value, valueContext)
    if (!isPromise(key) && !isPromise(value)) return finish(key, value, input, origin)
    return Promise.all([key, value]).then((both) => finish(...both, input, origin))
  }
}

/** `advance` gets the time of each record before the next steps get the record. */
export function sourceStep(
  node: SourceNode,
  topic: string,
  context: ProcessorContext,
  advance: (time: number) => void,
): (record: InputRecord) => void {
  const read = reader(node, topic)
  const use = (record: StreamRecord): void => {
    if (record.timestamp < 0 && node.timestampExtractor !== undefined) context.drop(record, 'its time is negative')
    else {
      advance(record.timestamp)
      context.forward(record)
    }
  }
  return (input) => {
    const origin = originOf(input)
    context.call({ key: input.key, origin }, () => read(input, origin), use)
  }
}

export interface SinkOutput {
  /** The real name of the topic, or the function that chooses one. */
  readonly topic: SinkNode['topic']
  readonly send: (record: OutputRecord) => void
  readonly partitionCount: (topic: string) => Awaitable<number>
  /** Called if a broker refuses a record. Undefined: the application must always stop. */
  readonly refused: ((origin: Origin, error: unknown) => void) | undefined
}

export function sinkStep(node: SinkNode, context: ProcessorContext, output: SinkOutput): Step {
  const { send, partitionCount, refused } = output
  const { partitioner } = node
  const windowed = node.key instanceof WindowedSerde || node.key instanceof SessionWindowedSerde ? node.key : null
  const place = (record: StreamRecord, topic: string, key: unknown, value: unknown): Awaitable<OutputRecord[]> => {
    const { timestamp, headers, origin } = record
    const written: OutputRecord = {
      topic,
      partition: undefined,
      key: bytesOf(key),
      value: bytesOf(value),
      timestamp,
      headers,
      refused: refused && ((error) => refused(origin, error)),
    }
    if (partitioner === undefined && windowed === null) return [written]
    return after(partitionCount(topic), (count) => {
      const chosen = partitioner?.(record.key, record.value, count, topic)
      if (chosen !== undefined)
        return [chosen].flat().map((one) => ({ ...written, partition: checked(one, count, topic) }))
      // All windows of a key have the partition of the key.
      const inner = written.key && windowed?.innerBytes(written.key)
      return [inner ? { ...written, partition: partitionOfKey(inner, count) } : written]
    })
  }
  const write = (record: StreamRecord): Awaitable<OutputRecord[]> => {
    const topic = typeof output.topic === 'string' ? output.topic : chosenTopic(output.topic, record)
    const key = serialize(node.key, record.key, { topic, part: 'key' })
    const value = serialize(node.value, record.value, { topic, part: 'value' })
    if (!isPromise(key) && !isPromise(value)) return place(record, topic, key, value)
    return Promise.all([key, value]).then((both) => place(record, topic, ...both))
  }
  const sendAll = (records: readonly OutputRecord[]): void => {
    for (const record of records) send(record)
  }
  return (record) => context.call(record, () => write(record), sendAll)
}

function chosenTopic(choose: Exclude<SinkNode['topic'], string>, record: StreamRecord): string {
  const topic: unknown = choose(record.key, record.value, record)
  if (typeof topic === 'string') return topic
  throw new StreamsError(`the function of \`to\` has returned ${String(topic)}: it must return the name of a topic`)
}

function checked(partition: number, count: number, topic: string): number {
  if (Number.isInteger(partition) && partition >= 0 && partition < count) return partition
  throw new StreamsError(
    `the partitioner has returned ${partition}, but "${topic}" has the partitions 0 to ${count - 1}`,
  )
}

function serialize(serde: Serde<unknown>, value: unknown, context: SerdeContext): unknown {
  return value === null || value === undefined ? null : serde.serialize(value, context)
}

function bytesOf(encoded: unknown): Buffer | null {
  return encoded === null ? null : toBuffer(encoded as Uint8Array | string)
}
