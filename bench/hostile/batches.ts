/** Highly compressed batches, and the requests that make the node read them again. */
import type { SimRandom } from '@ottla/io-sim'
import {
  BatchBuilder,
  CODEC_NAMES,
  CompressionCodec,
  createListOffsetsRequest,
  createListOffsetsRequestListOffsetsPartition,
  createListOffsetsRequestListOffsetsTopic,
  createProduceRequest,
  createProduceRequestPartitionProduceData,
  createProduceRequestTopicProduceData,
  ListOffsetsRequestType,
  ProduceRequestType,
} from '@ottla/protocol'
import { type Input, sizeUpTo, TOPICS } from './input.ts'
import { frameOf } from './requests.ts'
import { sendBytes } from './sockets.ts'

/** All of them are beyond the limits of Produce, so that batches on both sides of each limit are tried. */
const MAX_VALUE_BYTES = 40_000_000
const MAX_OBJECTS = 1_000_000
const WAIT_MS = 10_000
const KEY = Buffer.from('key')
const CODECS = [CompressionCodec.GZIP, CompressionCodec.SNAPPY, CompressionCodec.LZ4, CompressionCodec.ZSTD]
/** The magic byte and the id of the first schema. */
const SCHEMA_PREFIX = Buffer.from([0, 0, 0, 0, 1])

/** Each fills a batch, and returns a description. */
const CONTENTS: readonly ((builder: BatchBuilder, random: SimRandom) => string)[] = [
  (builder, random) => {
    const count = sizeUpTo(random, MAX_OBJECTS)
    for (let n = 0; n < count; n++) builder.append(Date.now(), KEY, null)
    return `${count} records`
  },
  (builder, random) => {
    const [records, each] = [sizeUpTo(random, 10), sizeUpTo(random, MAX_OBJECTS / 10)]
    const headers = Array.from({ length: each }, () => ({ key: '', value: null }))
    for (let n = 0; n < records; n++) builder.append(Date.now(), KEY, null, headers)
    return `${records} records with ${each} headers`
  },
  (builder, random) => {
    const [size, unit] = [sizeUpTo(random, MAX_VALUE_BYTES), random.pick(['[', '{"a":', '0,', 'abc\\u20ac', '9'])]
    const prefix = random.pick([SCHEMA_PREFIX, Buffer.alloc(0)])
    builder.append(Date.now(), KEY, Buffer.concat([prefix, Buffer.from('['), Buffer.alloc(size, unit)]))
    return `a value of ${size} bytes that repeats ${unit}`
  },
]

export function compressedBatch(random: SimRandom): Input {
  const [codec, name] = [random.pick(CODECS), random.pick([...Object.keys(TOPICS), '_schemas'])]
  const builder = new BatchBuilder({ codec })
  const content = random.pick(CONTENTS)(builder, random)
  const records = builder.build()
  const partitionData = [createProduceRequestPartitionProduceData({ index: 0, records })]
  const topicData = [createProduceRequestTopicProduceData({ name, partitionData })]
  const frame = frameOf(ProduceRequestType, createProduceRequest({ acks: -1, timeoutMs: WAIT_MS, topicData }), 9)
  return {
    way: 'compressed batches',
    description: `${CODEC_NAMES[codec]} batch of ${records.length} bytes for ${name}, with ${content}`,
    send: ({ kafka }) => sendBytes(kafka, frame, WAIT_MS),
  }
}

export function readOfStoredBatches(random: SimRandom): Input {
  const name = random.pick(Object.keys(TOPICS))
  const way = 'reads of stored batches'
  if (random.chance(0.3)) {
    const path = `/api/topics/${name}/${random.pick(['records', 'records?filter=needle', 'export', 'export?format=csv'])}`
    const request = Buffer.from(`GET ${path} HTTP/1.1\r\nHost: localhost\r\n\r\n`)
    return { way, description: `GET ${path}`, send: ({ http }) => sendBytes(http, request) }
  }
  // -3 asks for the record with the largest timestamp.
  const timestamp = BigInt(random.pick([-3, Date.now() - sizeUpTo(random, 600_000)]))
  const partitions = [createListOffsetsRequestListOffsetsPartition({ partitionIndex: 0, timestamp })]
  const topics = [createListOffsetsRequestListOffsetsTopic({ name, partitions })]
  const frame = frameOf(ListOffsetsRequestType, createListOffsetsRequest({ replicaId: -1, topics }), 7)
  const frames = Buffer.concat(Array.from({ length: sizeUpTo(random, 20) }, () => frame))
  const description = `${frames.length / frame.length} times ListOffsets for ${name} at ${timestamp}`
  return { way, description, send: ({ kafka }) => sendBytes(kafka, frames, WAIT_MS) }
}
