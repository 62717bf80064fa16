/**
 * `node null-broker.ts PORT`: a broker that checks and stores nothing. With it, a measurement shows the limit of the
 * machine and the client. It acknowledges each batch at once, and passes it on if a consumer has asked for the end. A
 * consumer of older records gets the same batch again and again. It knows only the requests of `driver.c`.
 */
import type { Transport } from '@ottla/base'
import * as p from '@ottla/protocol'
import { NodeNetwork } from '@ottla/server'

const address = { host: '127.0.0.1', port: Number(process.argv[2]) }
const BUFFER_BYTES = 8 * 1024 * 1024
/** As many batches as fit into `fetch.message.max.bytes` of the client. */
const REPEATS = 4
const LAST_OFFSET_DELTA = 23
const LATEST = -1n
/** The highest version of each API. */
const VERSIONS = new Map([
  [p.ApiKey.Produce, 7],
  [p.ApiKey.Fetch, 11],
  [p.ApiKey.ListOffsets, 2],
  [p.ApiKey.Metadata, 4],
  [p.ApiKey.ApiVersions, 3],
  [p.ApiKey.CreateTopics, 4],
])

class Topic {
  end = 0
  /** The batches that the consumer at the end does not have yet. null if there is no such consumer. */
  fresh: Buffer[] | null = null
  largest: Buffer = Buffer.alloc(0)
  wake: (() => void) | null = null

  append(batch: Buffer): number {
    const baseOffset = this.end
    this.end += batch.readInt32BE(LAST_OFFSET_DELTA) + 1
    batch.writeBigInt64BE(BigInt(baseOffset))
    if (this.fresh !== null) this.fresh.push(Buffer.from(batch))
    else if (batch.length > this.largest.length) this.largest = Buffer.from(batch)
    this.wake?.()
    return baseOffset
  }

  async read(offset: number, maxWaitMs: number): Promise<Buffer> {
    if (offset >= this.end) {
      await new Promise<void>((resolve) => {
        const timer = setTimeout(resolve, maxWaitMs)
        this.wake = () => resolve(clearTimeout(timer))
      })
    }
    if (this.fresh !== null || offset >= this.end) return Buffer.concat(this.fresh?.splice(0) ?? [])
    const { largest } = this
    const records = repeated.get(largest) ?? Buffer.concat(Array.from({ length: REPEATS }, () => largest))
    repeated.set(largest, records)
    const count = largest.readInt32BE(LAST_OFFSET_DELTA) + 1
    for (let n = 0; n < REPEATS; n++) records.writeBigInt64BE(BigInt(offset + n * count), n * largest.length)
    return records
  }
}

const repeated = new WeakMap<Buffer, Buffer>()
const topics = new Map<string, Topic>()
const topicOf = (name: string): Topic => topics.get(name) ?? topics.set(name, new Topic()).get(name)!

function serve(reader: p.Reader, transport: Transport): void {
  const { requestApiKey: key, requestApiVersion: version, correlationId } = p.readRequestHeader(reader)
  const respond = <T>(type: p.MessageType<T>, body: T): void => {
    const writer = new p.Writer()
    p.writeResponseFrame(writer, type, body, version, correlationId)
    transport.write(writer.chunks())
  }
  if (key === p.ApiKey.Produce) {
    const responses = p.ProduceRequestType.read(reader, version).topicData.map(({ name, partitionData }) => {
      const partitionResponses = partitionData.map(({ index, records }) =>
        p.createProduceResponsePartitionProduceResponse({ index, baseOffset: topicOf(name).append(records as Buffer) }),
      )
      return p.createProduceResponseTopicProduceResponse({ name, partitionResponses })
    })
    respond(p.ProduceResponseType, p.createProduceResponse({ responses }))
  } else if (key === p.ApiKey.Fetch) {
    const request = p.FetchRequestType.read(reader, version)
    const { topic, partitions } = request.topics[0]!
    void topicOf(topic)
      .read(partitions[0]!.fetchOffset, request.maxWaitMs)
      .then((records) => {
        const partition = p.createFetchResponsePartitionData({ records, highWatermark: topicOf(topic).end })
        const responses = [p.createFetchResponseFetchableTopicResponse({ topic, partitions: [partition] })]
        respond(p.FetchResponseType, p.createFetchResponse({ responses }))
      })
  } else if (key === p.ApiKey.ListOffsets) {
    const { name, partitions } = p.ListOffsetsRequestType.read(reader, version).topics[0]!
    const isAtEnd = partitions[0]!.timestamp === LATEST
    if (isAtEnd) topicOf(name).fresh = []
    const found = p.createListOffsetsResponseListOffsetsPartitionResponse({ offset: isAtEnd ? topicOf(name).end : 0 })
    const topic = p.createListOffsetsResponseListOffsetsTopicResponse({ name, partitions: [found] })
    respond(p.ListOffsetsResponseType, p.createListOffsetsResponse({ topics: [topic] }))
  } else if (key === p.ApiKey.Metadata) {
    const partitions = [p.createMetadataResponsePartition({ leaderId: 1, replicaNodes: [1], isrNodes: [1] })]
    const asked = p.MetadataRequestType.read(reader, version).topics ?? []
    const brokers = [p.createMetadataResponseBroker({ nodeId: 1, ...address })]
    const all = asked.map(({ name }) => p.createMetadataResponseTopic({ name, partitions }))
    respond(p.MetadataResponseType, p.createMetadataResponse({ brokers, controllerId: 1, topics: all }))
  } else if (key === p.ApiKey.CreateTopics) {
    const asked = p.CreateTopicsRequestType.read(reader, version).topics
    const created = asked.map(({ name }) => p.createCreateTopicsResponseCreatableTopicResult({ name }))
    respond(p.CreateTopicsResponseType, p.createCreateTopicsResponse({ topics: created }))
  } else if (key === p.ApiKey.ApiVersions) {
    const apiKeys = Array.from(VERSIONS, ([apiKey, maxVersion]) =>
      p.createApiVersionsResponseApiVersion({ apiKey, maxVersion }),
    )
    respond(p.ApiVersionsResponseType, p.createApiVersionsResponse({ apiKeys }))
  } else throw new Error(`the API ${key} is not known`)
}

await new NodeNetwork().listen(address, (transport) => {
  const bytes = Buffer.allocUnsafe(BUFFER_BYTES)
  let filled = 0
  transport.start({
    readTarget: () => bytes.subarray(filled),
    onRead: (length) => {
      filled += length
      let at = 0
      for (let end; at + 4 <= filled && (end = at + 4 + bytes.readInt32BE(at)) <= filled; at = end)
        serve(new p.Reader(bytes.subarray(at + 4, end)), transport)
      if (at > 0) filled = bytes.copy(bytes, 0, at, filled)
    },
    onDrain: () => {},
    onClose: () => {},
  })
})
