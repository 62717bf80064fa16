import { type RegistryConnection, sleep } from '@ottla/base'
import { type GroupDescription, type Kafka, KafkaError, partitionOfKey, type SerdeContext } from '@ottla/client'
import { tryGet } from '@ottla/http/light'
import { decodeSubscriptionInfo } from '../cluster/member-info.ts'
import type { KafkaStreamsOptions } from '../cluster/options.ts'
import type { OtherThread } from '../cluster/threads.ts'
import { StreamsError } from '../errors.ts'
import { GLOBAL_STORES } from '../memory-registry.ts'
import { changelogTopic, sourceTopics } from '../runtime/topic-names.ts'
import { encodeLater, type KeyValueSerdes } from '../serdes.ts'
import type { Entry, StateStore } from '../state/store.ts'
import type { Topology } from '../topology/topology.ts'
import { type Question, readEntries, type SentResponse, sendEntries, type WindowRange } from './sent.ts'

/** How long a query waits for a migrating task. */
const LIMIT_MS = 10_000
const PAUSE_MS = 200

/** This thread's instances of a store, by partition. */
export type Parts = ReadonlyMap<number, StateStore>

/** An entry with its key and value decoded. */
type Found = Omit<Entry, 'key' | 'value'> & { readonly key: unknown; readonly value: unknown }

export interface QueryOptions {
  readonly kafka: Kafka
  readonly registry: RegistryConnection | undefined
  readonly applicationId: string
  /** The topics of patterns can change. */
  readonly topology: () => Topology
  readonly partsOf: (store: string) => Parts
  /** null before the application runs. */
  readonly processId: () => string | null
  readonly threads: () => readonly OtherThread[]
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
    return Array.from(this.#options.topology().stores.values()).flatMap(({ name, form }) => (form ? [name] : []))
  }

  /** Throws if queries cannot read the store. */
  formOf(store: string): KeyValueSerdes<unknown, unknown> {
    const form = this.#options.topology().stores.get(store)?.form
    if (form !== undefined) return form
    throw new StreamsError(
      'UNKNOWN_STORE',
      `there is no store "${store}" for queries: there are ${this.stores.join(', ') || 'none'}`,
    )
  }

  async encodeKey(store: string, key: unknown): Promise<Buffer> {
    return (await encodeLater(this.formOf(store).key, key, this.#contextOf(store, 'key')))!
  }

  #contextOf(store: string, part: SerdeContext['part']): SerdeContext {
    const { applicationId } = this.#options
    const registry = this.#isGlobal(store) ? GLOBAL_STORES : this.#options.registry
    return { topic: changelogTopic(applicationId, store), part, registry, isInternal: true }
  }

  #isGlobal(store: string): boolean {
    return [...this.#options.topology().globalStores.values()].includes(store)
  }

  hasWindows(store: string): boolean {
    return this.#options.topology().stores.get(store)?.hasWindows === true
  }

  /** Returns undefined if this thread does not have the partition. */
  answerInThread(question: Question): SentResponse | undefined {
    const part = this.#options.partsOf(question.store).get(question.partition)
    return part && sendEntries(entriesOf(part, question))
  }

  /** Resolves to undefined if no thread of this process has the partition. */
  async answerInProcess(question: Question): Promise<SentResponse | undefined> {
    const own = this.answerInThread(question)
    if (own !== undefined || this.#isGlobal(question.store)) return own
    const responses = await Promise.all(this.#options.threads().map((thread) => thread.ask(question)))
    return responses.find((response) => response !== undefined)
  }

  /**
   * Resolves to the first `limit` entries of a key, or with null to those of all keys in all processes. Windows are
   * sorted by their starts.
   */
  async find(store: string, key: Buffer | null, limit: number, range: WindowRange = {}): Promise<Found[]> {
    const { fromMs = Number.NEGATIVE_INFINITY, toMs = Number.POSITIVE_INFINITY } = range
    const count = await this.#countOf(store)
    const partitions = key === null ? Array.from({ length: count }, (_, at) => at) : [partitionOfKey(key, count)]
    const question = { store, key: key?.toString('base64url') ?? null, limit, fromMs, toMs }
    const responses = await Promise.all(partitions.map((partition) => this.#answer({ ...question, partition })))
    const entries = responses.flatMap(readEntries).slice(0, limit)
    entries.sort((a, b) => (a.window?.start ?? 0) - (b.window?.start ?? 0))
    const form = this.formOf(store)
    const read = (entry: Entry, part: SerdeContext['part']): unknown =>
      form[part].deserialize(entry[part], this.#contextOf(store, part))
    return await Promise.all(
      entries.map(async (one) => ({ ...one, key: await read(one, 'key'), value: await read(one, 'value') })),
    )
  }

  async #countOf(store: string): Promise<number> {
    const { kafka, applicationId } = this.#options
    // Global stores are fully replicated.
    if (this.#isGlobal(store)) return 1
    const [changelog] = await kafka.engine.topics([changelogTopic(applicationId, store)])
    return changelog!.partitions.length
  }

  async #answer(question: Question): Promise<SentResponse> {
    const { store, partition } = question
    const { clock } = this.#options.kafka.engine.world
    const end = clock.monotonic() + LIMIT_MS
    for (;;) {
      let response = await this.answerInProcess(question)
      if (response === undefined) response = await this.#ask(question)
      if (response !== undefined) return response
      this.#members = null
      if (clock.monotonic() > end) {
        throw new StreamsError(
          'STORE_NOT_AVAILABLE',
          `no process has partition ${partition} of the store "${store}" now: try again later`,
        )
      }
      await sleep(clock, PAUSE_MS)
    }
  }

  /** Queries the partition's owner. Resolves to undefined if it does not currently host the partition. */
  async #ask(question: Question): Promise<SentResponse | undefined> {
    const { store, partition } = question
    const { applicationId, topology } = this.#options
    // This thread is still reading its topic.
    if (this.#isGlobal(store)) return undefined
    this.#members ??= await this.#describeMembers()
    const part = topology()
      .subTopologies()
      .find(({ nodes }) => nodes.some((node) => node.type === 'processor' && node.stores.has(store)))!
    const topics = sourceTopics(applicationId, topology(), part)
    const owner = this.#members.find(({ assignment }) =>
      assignment.some((one) => one.partition === partition && topics.includes(one.topic)),
    )
    if (owner === undefined) return undefined
    const info = owner.userData && decodeSubscriptionInfo(owner.userData)
    // A thread of this process still reads the changelog.
    if ((owner.processId ?? info?.processId) === this.#options.processId()) return undefined
    const server = owner.applicationServer ?? info?.applicationServer
    if (!server) {
      throw new StreamsError(
        'INVALID_CONFIG',
        `another process has partition ${partition} of the store "${store}": set \`applicationServer\` in all processes, so that they can ask each other`,
      )
    }
    const { key, limit, fromMs, toMs } = question
    const rest = `?limit=${limit}&fromMs=${fromMs}&toMs=${toMs}${key === null ? '' : `&key=${key}`}`
    const path = `/stores/${encodeURIComponent(store)}/partitions/${partition}${rest}`
    const response = await (this.#options.askServer?.(server, path) ?? tryGet(`http://${server}${path}`))
    return response?.status === 200 ? (JSON.parse(response.text) as SentResponse) : undefined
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

function entriesOf(store: StateStore, { key, limit, fromMs, toMs }: Question): Entry[] {
  const entries: Entry[] = []
  for (const entry of store.lookUp!(key === null ? null : Buffer.from(key, 'base64url'))) {
    if (entries.length >= limit) break
    const { window } = entry
    if (window === undefined || (window.start >= fromMs && window.start <= toMs)) entries.push(entry)
  }
  return entries
}
