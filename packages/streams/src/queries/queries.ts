import { sleep } from '@ottla/base'
import { type GroupDescription, type Kafka, KafkaError, partitionOfKey } from '@ottla/client'
import { ask } from '@ottla/http'
import { decodeSubscriptionInfo } from '../cluster/member-info.ts'
import { StreamsError } from '../errors.ts'
import { changelogTopic, sourceTopics } from '../runtime/topic-names.ts'
import type { KeyValueStore } from '../state/key-value-store.ts'
import type { Stored } from '../state/store.ts'
import { StoreCodec } from '../state/store-codec.ts'
import type { Topology } from '../topology/topology.ts'
import { type Entry, readEntries, readStored } from './sent.ts'

/** While tasks move, a query waits for their new process. */
const LIMIT_MS = 10_000
const PAUSE_MS = 200

/** The parts of a store in this process, by their partitions. */
export type Parts = ReadonlyMap<number, KeyValueStore<unknown, unknown>>

export interface QueryOptions {
  readonly kafka: Kafka
  readonly applicationId: string
  /** The topics of patterns can change. */
  readonly topology: () => Topology
  readonly partsOf: (store: string) => Parts
}

/** Finds values in the processes of a program. Each process has some partitions of a store. The processes ask each other over HTTP. */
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
  codecOf(store: string): StoreCodec<unknown, unknown> {
    const { topology, applicationId } = this.#options
    const form = topology().stores.get(store)?.form
    if (form !== undefined) return new StoreCodec(form, changelogTopic(applicationId, store))
    throw new StreamsError(`there is no store "${store}" for queries: there are ${this.stores.join(', ') || 'none'}`)
  }

  /** Returns the part of a store in this process, or undefined if another process has it. */
  partOf(store: string, partition: number): KeyValueStore<unknown, unknown> | undefined {
    return this.#options.partsOf(store).get(partition)
  }

  async find(store: string, key: Buffer): Promise<Stored | null> {
    const partition = partitionOfKey(key, await this.#countOf(store))
    return await this.#untilFound(store, partition, async () => {
      const part = this.partOf(store, partition)
      if (part !== undefined) return { result: part.getBytes(key) }
      const text = await this.#ask(store, partition, `/${partition}/${key.toString('base64url')}`)
      return text === null ? null : { result: readStored(text) }
    })
  }

  /** Resolves to the entries of all processes, but at most `limit` of each partition. */
  async entries(store: string, limit: number): Promise<Entry[]> {
    const count = await this.#countOf(store)
    const parts = Array.from({ length: count }, (_, partition) =>
      this.#untilFound(store, partition, async () => {
        const part = this.partOf(store, partition)
        if (part !== undefined) return { result: firstOf(part, limit) }
        const text = await this.#ask(store, partition, `/${partition}?limit=${limit}`)
        return text === null ? null : { result: readEntries(text) }
      }),
    )
    return (await Promise.all(parts)).flat()
  }

  async #countOf(store: string): Promise<number> {
    const { kafka, applicationId, topology } = this.#options
    // Each process has the whole of a global store.
    if ([...topology().globalStores.values()].includes(store)) return 1
    const [changelog] = await kafka.engine.topics([changelogTopic(applicationId, store)])
    return changelog!.partitions.length
  }

  async #untilFound<T>(store: string, partition: number, look: () => Promise<{ result: T } | null>): Promise<T> {
    const { clock } = this.#options.kafka.engine.world
    const end = clock.monotonic() + LIMIT_MS
    for (;;) {
      const found = await look()
      if (found !== null) return found.result
      this.#members = null
      if (clock.monotonic() > end) {
        throw new StreamsError(`no process has partition ${partition} of the store "${store}" now: try again later`)
      }
      await sleep(clock, PAUSE_MS)
    }
  }

  /** Asks the process that has the partition. Resolves to null if it has it no more, or not yet. */
  async #ask(store: string, partition: number, path: string): Promise<string | null> {
    const { applicationId, topology } = this.#options
    this.#members ??= await this.#describeMembers()
    const part = topology()
      .subTopologies()
      .find(({ nodes }) => nodes.some((node) => node.type === 'processor' && node.stores.has(store)))!
    const topics = sourceTopics(applicationId, topology(), part)
    const owner = this.#members.find(({ assignment }) =>
      assignment.some((one) => one.partition === partition && topics.includes(one.topic)),
    )
    if (owner === undefined) return null
    const server =
      owner.applicationServer ?? (owner.userData && decodeSubscriptionInfo(owner.userData)?.applicationServer)
    if (!server) {
      throw new StreamsError(
        `another process has partition ${partition} of the store "${store}": set \`applicationServer\` in all processes, so that they can ask each other`,
      )
    }
    const answer = await ask(`http://${server}/stores/${encodeURIComponent(store)}/partitions${path}`)
    return answer?.status === 200 ? answer.text : null
  }

  async #describeMembers(): Promise<GroupDescription['members']> {
    const { kafka, applicationId } = this.#options
    try {
      return (await kafka.admin().groups.describe(applicationId, { userData: true }))[0]!.members
    } catch (error) {
      // The first process of a new program has not joined yet.
      if (error instanceof KafkaError && error.code === 'GROUP_ID_NOT_FOUND') return []
      throw error
    }
  }
}

export function firstOf(store: KeyValueStore<unknown, unknown>, limit: number): Entry[] {
  const entries: Entry[] = []
  for (const entry of store.entries()) {
    if (entries.length === limit) break
    entries.push(entry)
  }
  return entries
}
