// Sends requests that KafkaJS encodes and decodes. Its producer and consumer are bypassed, because the campaign must
// control every retry and read from followers.
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { crc32 } from 'node:zlib'
import { npmModules } from '../../harness/cache.ts'
import { Wire } from '../../harness/wire.ts'
import { SASL_MECHANISM, SASL_USER } from './sasl.ts'

const VERSIONS = {
  AddPartitionsToTxn: 1,
  AlterConfigs: 1,
  CreateTopics: 3,
  DescribeConfigs: 2,
  EndTxn: 1,
  Fetch: 11,
  GroupCoordinator: 2,
  InitProducerId: 1,
  ListOffsets: 3,
  Metadata: 6,
  OffsetCommit: 5,
  OffsetFetch: 4,
  Produce: 7,
  SaslAuthenticate: 0,
  SaslHandshake: 1,
} as const
type Api = keyof typeof VERSIONS
const EARLIEST = -2

interface Codec {
  readonly request: { readonly apiKey: number; encode(): Promise<{ buffer: Buffer }> }
  readonly response: { decode(bytes: Buffer): Promise<unknown>; parse(decoded: unknown): Promise<unknown> }
}

interface Message {
  readonly offset: string
  readonly key: Buffer | null
  readonly value: Buffer | null
}

interface FetchedPartition {
  readonly errorCode: number
  readonly highWatermark: string
  readonly lastStableOffset: string
  readonly messages: readonly Message[]
}

interface MetadataResponse {
  readonly topicMetadata: readonly {
    readonly topic: string
    readonly partitionMetadata: readonly { partitionId: number; leader: number; isr: number[] }[]
  }[]
}

const requireKafkaJs = createRequire(join(npmModules, 'kafkajs', 'src', 'index.js'))
const { requests } = requireKafkaJs('./protocol/requests') as {
  requests: Record<Api, { protocol(options: { version: number }): (fields: object) => Codec }>
}
/** Hides control records and aborted transactions. */
const Batch = requireKafkaJs('./consumer/batch') as new (
  topic: string,
  offset: number,
  fetched: FetchedPartition,
) => { messages: Message[] }
const scramProvider = requireKafkaJs('./broker/saslAuthenticator/scram256') as (
  user: typeof SASL_USER,
) => (connection: object) => { authenticate(): Promise<void> }

/** Resolves to a function that writes the request at once, so that requests leave in the order of the calls. */
async function encode<T>(api: Api, fields: object): Promise<(wire: Wire) => Promise<T>> {
  const { request, response } = requests[api].protocol({ version: VERSIONS[api] })(fields)
  const { buffer } = await request.encode()
  return async (wire) => {
    const decoded = await response.decode(await wire.request(request.apiKey, VERSIONS[api], false, buffer))
    return (api === 'Metadata' || api === 'Fetch' ? decoded : await response.parse(decoded)) as T
  }
}

async function exchange<T>(wire: Wire, api: Api, fields: object): Promise<T> {
  return await (await encode<T>(api, fields))(wire)
}

export async function connect(address: string, usesSasl: boolean): Promise<Wire> {
  const wire = await Wire.open(address)
  if (!usesSasl) return wire
  const saslAuthenticate = async ({ request, response }: Codec): Promise<unknown> => {
    const fields = { authBytes: await request.encode() }
    const { authBytes } = await exchange<{ authBytes: Buffer }>(wire, 'SaslAuthenticate', fields)
    return await response.parse(await response.decode(authBytes))
  }
  try {
    await exchange(wire, 'SaslHandshake', { mechanism: SASL_MECHANISM })
    await scramProvider(SASL_USER)({ logger: { debug() {}, error() {} }, saslAuthenticate }).authenticate()
    return wire
  } catch (error) {
    wire.close()
    throw error
  }
}

export interface Partition {
  /** For example `orders-0`. */
  readonly name: string
  readonly topic: string
  readonly partition: number
  readonly leader: number
  readonly isr: readonly number[]
}

export interface LogRecord {
  readonly offset: number
  readonly key: string
  /** See `fingerprintOf`. */
  readonly fingerprint: string
}

export interface Replica {
  readonly records: readonly LogRecord[]
  readonly highWatermark: number
}

/** The beginning of a value, which identifies it, and a checksum of the whole. */
export function fingerprintOf(value: Buffer): string {
  return `${value.toString('latin1', 0, 24).split(' ')[0]}#${crc32(value)}`
}

/** Never retries. Its owner makes one call at a time. */
export class Client {
  readonly #addresses: ReadonlyMap<number, string>
  readonly #usesSasl: boolean
  readonly #wires = new Map<number, Wire>()
  #partitions: readonly Partition[] = []

  constructor(addresses: ReadonlyMap<number, string>, usesSasl: boolean) {
    this.#usesSasl = usesSasl
    this.#addresses = addresses
  }

  /** Rejects on any error code, with its name in `type`. Metadata and Fetch return their codes instead. */
  async send<T>(brokerId: number, api: Api, fields: object): Promise<T> {
    try {
      return await exchange<T>(await this.#wireTo(brokerId), api, fields)
    } catch (error) {
      this.disconnect()
      throw error
    }
  }

  async #wireTo(brokerId: number): Promise<Wire> {
    const wire = this.#wires.get(brokerId) ?? (await connect(this.#addresses.get(brokerId)!, this.#usesSasl))
    this.#wires.set(brokerId, wire)
    return wire
  }

  async sendToAny<T>(api: Api, fields: object): Promise<T> {
    let lastError: unknown
    for (const brokerId of this.#addresses.keys()) {
      try {
        return await this.send<T>(brokerId, api, fields)
      } catch (error) {
        lastError = error
      }
    }
    throw lastError
  }

  async sendToLeader<T>(partitionName: string, api: Api, fields: object): Promise<T> {
    return await this.send<T>(await this.leaderOf(partitionName), api, fields)
  }

  /** Sends all requests on one connection before it awaits the first response. */
  async pipeline<T>(partitionName: string, api: Api, all: readonly object[]): Promise<PromiseSettledResult<T>[]> {
    const senders = await Promise.all(all.map((fields) => encode<T>(api, fields)))
    const wire = this.#wireTo(await this.leaderOf(partitionName))
    const results = await Promise.allSettled(senders.map((send) => wire.then(send)))
    if (results.some(({ status }) => status === 'rejected')) this.disconnect()
    return results
  }

  async leaderOf(partitionName: string): Promise<number> {
    const leader = (): number => this.#partitions.find(({ name }) => name === partitionName)?.leader ?? -1
    if (leader() < 0) await this.partitions()
    if (leader() < 0) throw new Error(`${partitionName} has no leader`)
    return leader()
  }

  async partitions(): Promise<readonly Partition[]> {
    const { topicMetadata } = await this.sendToAny<MetadataResponse>('Metadata', {
      topics: [],
      allowAutoTopicCreation: false,
    })
    this.#partitions = topicMetadata.flatMap(({ topic, partitionMetadata }) =>
      partitionMetadata.map(({ partitionId: partition, leader, isr }) => ({
        name: `${topic}-${partition}`,
        topic,
        partition,
        leader,
        isr,
      })),
    )
    return this.#partitions
  }

  /** Reads one replica up to its high watermark. With `isReadCommitted`, rejects while a transaction is open. */
  async read(
    brokerId: number,
    { name, topic, partition, leader }: Partition,
    isReadCommitted = false,
  ): Promise<Replica> {
    const records: LogRecord[] = []
    for (let fetchOffset = await this.#startOffset(leader, topic, partition); ;) {
      const { responses } = await this.send<{ responses: { partitions: FetchedPartition[] }[] }>(brokerId, 'Fetch', {
        replicaId: -1,
        isolationLevel: Number(isReadCommitted),
        maxWaitTime: 0,
        minBytes: 0,
        maxBytes: 1 << 20,
        topics: [{ topic, partitions: [{ partition, fetchOffset, maxBytes: 1 << 20 }] }],
      })
      const fetched = responses[0]!.partitions[0]!
      const where = `${name} at offset ${fetchOffset} on broker ${brokerId}`
      if (fetched.errorCode !== 0) throw new Error(`cannot read ${where}: error ${fetched.errorCode}`)
      if (isReadCommitted && fetched.lastStableOffset !== fetched.highWatermark) {
        throw new Error(`${name} has an open transaction at offset ${fetched.lastStableOffset} on broker ${brokerId}`)
      }
      for (const { offset, key, value } of new Batch(topic, fetchOffset, fetched).messages) {
        records.push({ offset: Number(offset), key: String(key), fingerprint: fingerprintOf(value ?? Buffer.alloc(0)) })
      }
      // Compaction can leave batches without records, which KafkaJS does not show.
      fetchOffset = Math.max(fetchOffset, Number(fetched.messages.at(-1)?.offset ?? 0)) + 1
      const highWatermark = Number(fetched.highWatermark)
      if (fetchOffset >= highWatermark) return { records, highWatermark }
    }
  }

  async #startOffset(leader: number, topic: string, partition: number): Promise<number> {
    const topics = [{ topic, partitions: [{ partition, timestamp: EARLIEST }] }]
    type Response = { responses: { partitions: { offset: string }[] }[] }
    const { responses } = await this.send<Response>(leader, 'ListOffsets', { isolationLevel: 0, topics })
    return Number(responses[0]!.partitions[0]!.offset)
  }

  /** Fails the pending request. The next one reconnects. */
  disconnect(): void {
    for (const wire of this.#wires.values()) wire.close()
    this.#wires.clear()
    this.#partitions = []
  }
}
