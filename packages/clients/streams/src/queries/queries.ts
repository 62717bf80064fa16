import { type RegistryConnection, sleep } from '@ottla/base'
import { type GroupDescription, type Kafka, KafkaError, partitionOfKey, type SerdeContext } from '@ottla/client'
import { decodeSubscriptionInfo } from '../cluster/member-info.ts'
import type { KafkaStreamsOptions } from '../cluster/options.ts'
import type { StreamWorker } from '../cluster/threads.ts'
import { StreamsError } from '../errors.ts'
import { GLOBAL_STORE_REGISTRY } from '../memory-registry.ts'
import { changelogTopic, sourceTopics } from '../runtime/topic-names.ts'
import { encodeMaybeAsync, type KeyValueSerdes } from '../serdes.ts'
import type { Entry, StateStore } from '../state/store.ts'
import type { Topology } from '../topology/topology.ts'
import { decodeEntries, encodeEntries, type QueryResponse, type StoreQuery, type WindowRange } from './messages.ts'
import { queryPeer } from './query-peer.ts'

/** How long a query waits for a migrating task. */
const QUERY_TIMEOUT_MS = 10_000
const RETRY_BACKOFF_MS = 200

/** This thread's instances of a store, by partition. */
export type StorePartitions = ReadonlyMap<number, StateStore>

/** An entry with its key and value decoded. */
type DecodedEntry = Omit<Entry, 'key' | 'value'> & { readonly key: unknown; readonly value: unknown }

export interface QueryOptions {
  readonly kafka: Kafka
  readonly registry: RegistryConnection | undefined
  readonly applicationId: string
  /** The topics of patterns can change. */
  readonly topology: () => Topology
  readonly storePartitionsOf: (store: string) => StorePartitions
  /** null before the application runs. */
  readonly processId: () => string | null
  readonly threads: () => readonly StreamWorker[]
  readonly askServer: KafkaStreamsOptions['askServer']
}

/** Serves interactive queries, forwarding them over HTTP to the process that hosts the store partition. */
export class Queries {
  readonly #options: QueryOptions
  #members: GroupDescription['members'] | null = null

  constructor(options: QueryOptions) {
    this.#options = options
  }

  /** The names of the stores that queries can read. */
  get stores(): string[] {
    return Array.from(this.#options.topology().stores.values()).flatMap(({ name, serdes }) => (serdes ? [name] : []))
  }

  /** Throws if queries cannot read the store. */
  serdesOf(store: string): KeyValueSerdes<unknown, unknown> {
    const serdes = this.#options.topology().stores.get(store)?.serdes
    if (serdes !== undefined) return serdes
    throw new StreamsError(
      'UNKNOWN_STORE',
      `queryable store "${store}" does not exist. Available stores: ${this.stores.join(', ') || 'none'}`,
    )
  }

  async encodeKey(store: string, key: unknown): Promise<Buffer> {
    return (await encodeMaybeAsync(this.serdesOf(store).key, key, this.#contextOf(store, 'key')))!
  }

  #contextOf(store: string, part: SerdeContext['part']): SerdeContext {
    const { applicationId, topology } = this.#options
    const registry = this.#isGlobal(store) ? GLOBAL_STORE_REGISTRY : this.#options.registry
    return { topic: changelogTopic(applicationId, topology(), store), part, registry, isInternal: true }
  }

  #isGlobal(store: string): boolean {
    return [...this.#options.topology().globalStores.values()].includes(store)
  }

  hasWindows(store: string): boolean {
    return this.#options.topology().stores.get(store)?.hasWindows === true
  }

  /** Returns undefined if this thread does not have the partition. */
  queryThread(storeQuery: StoreQuery): QueryResponse | undefined {
    const part = this.#options.storePartitionsOf(storeQuery.store).get(storeQuery.partition)
    return part && encodeEntries(entriesOf(part, storeQuery))
  }

  /** Resolves to undefined if no thread of this process has the partition. */
  async queryProcess(storeQuery: StoreQuery): Promise<QueryResponse | undefined> {
    const local = this.queryThread(storeQuery)
    if (local !== undefined || this.#isGlobal(storeQuery.store)) return local
    const responses = await Promise.all(this.#options.threads().map((thread) => thread.query(storeQuery)))
    return responses.find((response) => response !== undefined)
  }

  /**
   * Resolves to the first `limit` entries of a key, or with null to those of all keys in all processes. Windows are
   * sorted by their starts.
   */
  async find(store: string, key: Buffer | null, limit: number, range: WindowRange = {}): Promise<DecodedEntry[]> {
    const { fromMs = Number.NEGATIVE_INFINITY, toMs = Number.POSITIVE_INFINITY } = range
    const count = await this.#partitionCount(store)
    const partitioner = this.#options.topology().storePartitioners.get(store) ?? partitionOfKey
    const partitions = key === null ? Array.from({ length: count }, (_, index) => index) : [partitioner(key, count)]
    const storeQuery = { store, key: key?.toString('base64url') ?? null, limit, fromMs, toMs }
    const responses = await Promise.all(partitions.map((partition) => this.#execute({ ...storeQuery, partition })))
    const entries = responses.flatMap(decodeEntries).slice(0, limit)
    entries.sort((a, b) => (a.window?.start ?? 0) - (b.window?.start ?? 0))
    const serdes = this.serdesOf(store)
    const read = (entry: Entry, part: SerdeContext['part']): unknown =>
      serdes[part].deserialize(entry[part], this.#contextOf(store, part))
    return await Promise.all(
      entries.map(async (entry) => ({ ...entry, key: await read(entry, 'key'), value: await read(entry, 'value') })),
    )
  }

  async #partitionCount(store: string): Promise<number> {
    const { kafka, applicationId, topology } = this.#options
    // Global stores are fully replicated.
    if (this.#isGlobal(store)) return 1
    const stored = topology().storedParts.store.get(store)
    if (stored !== undefined) return stored.partitions
    // The instance has not compared its topology with the manifest yet.
    const [changelog] = await kafka.engine.topics([changelogTopic(applicationId, topology(), store)])
    return changelog!.partitions.length
  }

  async #execute(storeQuery: StoreQuery): Promise<QueryResponse> {
    const { store, partition } = storeQuery
    const { clock } = this.#options.kafka.engine.world
    const deadline = clock.monotonic() + QUERY_TIMEOUT_MS
    for (;;) {
      let response = await this.queryProcess(storeQuery)
      if (response === undefined) response = await this.#queryOwner(storeQuery)
      if (response !== undefined) return response
      this.#members = null
      if (clock.monotonic() > deadline) {
        throw new StreamsError(
          'STORE_NOT_AVAILABLE',
          `no instance currently hosts partition ${partition} of store "${store}": try again later`,
        )
      }
      await sleep(clock, RETRY_BACKOFF_MS)
    }
  }

  /** Queries the partition's owner. Resolves to undefined if it does not currently host the partition. */
  async #queryOwner(storeQuery: StoreQuery): Promise<QueryResponse | undefined> {
    const { store, partition } = storeQuery
    const { applicationId, topology } = this.#options
    // The global store is still being restored.
    if (this.#isGlobal(store)) return undefined
    this.#members ??= await this.#describeMembers()
    const part = topology()
      .subTopologies()
      .find(({ nodes }) => nodes.some((node) => node.type === 'processor' && node.stores.has(store)))!
    const topics = sourceTopics(applicationId, topology(), part)
    const owner = this.#members.find(({ assignment }) =>
      assignment.some((assigned) => assigned.partition === partition && topics.includes(assigned.topic)),
    )
    if (owner === undefined) return undefined
    const info = owner.userData && decodeSubscriptionInfo(owner.userData)
    // A thread of this process is still restoring the partition.
    if ((owner.processId ?? info?.processId) === this.#options.processId()) return undefined
    const server = owner.applicationServer ?? info?.applicationServer
    if (!server) {
      throw new StreamsError(
        'INVALID_CONFIG',
        `partition ${partition} of store "${store}" is hosted by another process: set \`applicationServer\` in all processes, so that they can forward queries`,
      )
    }
    const { key, limit, fromMs, toMs } = storeQuery
    const rest = `?limit=${limit}&fromMs=${fromMs}&toMs=${toMs}${key === null ? '' : `&key=${key}`}`
    const path = `/stores/${encodeURIComponent(store)}/partitions/${partition}${rest}`
    return await queryPeer(server, path, this.#options.askServer)
  }

  async #describeMembers(): Promise<GroupDescription['members']> {
    const { kafka, applicationId } = this.#options
    try {
      return (await kafka.admin().groups.describe(applicationId, { userData: true }))[0]!.members
    } catch (error) {
      // The first process of a new application has not joined yet.
      if (error instanceof KafkaError && error.code === 'GROUP_ID_NOT_FOUND') return []
      throw error
    }
  }
}

function entriesOf(store: StateStore, { key, limit, fromMs, toMs }: StoreQuery): Entry[] {
  const entries: Entry[] = []
  for (const entry of store.lookUp!(key === null ? null : Buffer.from(key, 'base64url'))) {
    if (entries.length >= limit) break
    const { window } = entry
    if (window === undefined || (window.start >= fromMs && window.start <= toMs)) entries.push(entry)
  }
  return entries
}
