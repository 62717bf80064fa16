/** One consumer for all listeners of a topic. It keeps the newest records, and never waits for a listener. */
import { setImmediate } from 'node:timers'
import type { Timer } from '@ottla/base'
import { type Consumer, type ConsumerRecord, KafkaError, type TopicInfo } from '@ottla/client'
import { topicRights } from '@ottla/client/internal'
import type { Caller } from '@ottla/service-kit'
import { GatewayError, gatewayError } from '../errors.ts'
import { fetchTopic } from '../records/read.ts'
import { mayDecrypt } from '../records/to-json.ts'
import { Entry } from './entry.ts'

/** The memory for the newest records of a topic. */
const TAIL_BYTES = 8 * 1024 * 1024
const WAKE_BATCH_SIZE = 200
const MIB = 1024 * 1024

/** A partition's buffered batches, from offset `from` (inclusive) to `to` (exclusive). */
export interface Tail {
  from: number
  to: number
  readonly batches: (readonly Entry[])[]
}

export interface Subscriber {
  readonly caller: Caller
  wake(): void
  end(reason: GatewayError): void
}

interface SubscriberGroup {
  readonly subscribers: Set<Subscriber>
  decrypts: boolean
}

/** Resolves to true if the caller also sees encrypted fields. Rejects with GatewayError or a KafkaError. */
export async function checkReader(caller: Caller, topic: string): Promise<boolean> {
  const { mayRead, isMissing } = await topicRights(caller.kafka.engine, topic)
  if (isMissing) throw new GatewayError(40_401, `The topic ${topic} does not exist`)
  if (!mayRead) throw new GatewayError(40_301, `This needs the permission READ for the topic ${topic}`)
  return await mayDecrypt(caller, topic)
}

export class Feed {
  /** By partition. */
  readonly tails: Tail[]
  readonly #topic: TopicInfo
  readonly #revalidationMs: number
  readonly #onEmpty: () => void
  readonly #groups = new Map<Caller, SubscriberGroup>()
  /** The batches of all tails, oldest first. */
  readonly #evictionQueue: { readonly tail: Tail; readonly size: number }[] = []
  #size = 0
  #waking: Subscriber[] | null = null
  #wakeAgain = false
  /** The gateway has no permissions of its own, so the consumer uses one listener's credentials. */
  #reader: { readonly caller: Caller; readonly consumer: Consumer } | null = null
  #timer: Timer | null = null
  #revalidateAtMs: number | null = null

  constructor(topic: TopicInfo, ends: readonly number[], revalidationMs: number, onEmpty: () => void) {
    this.tails = ends.map((end) => ({ from: end, to: end, batches: [] }))
    this.#topic = topic
    this.#revalidationMs = revalidationMs
    this.#onEmpty = onEmpty
  }

  get listeners(): number {
    return [...this.#groups.values()].reduce((sum, { subscribers }) => sum + subscribers.size, 0)
  }

  /** The caller has passed `checkReader`. */
  join(subscriber: Subscriber, decrypts: boolean, partitionCount: number): void {
    const group = this.#groups.get(subscriber.caller) ?? { subscribers: new Set(), decrypts }
    this.#groups.set(subscriber.caller, group)
    group.decrypts = decrypts
    group.subscribers.add(subscriber)
    if (this.#reader === null) this.#startConsumer(subscriber.caller)
    this.#addPartitions(partitionCount)
  }

  leave(subscriber: Subscriber): void {
    const { caller } = subscriber
    const subscribers = this.#groups.get(caller)?.subscribers
    if (subscribers?.delete(subscriber) !== true || subscribers.size > 0) return
    this.#groups.delete(caller)
    if (this.#reader?.caller !== caller) return
    this.#reader.consumer.close().catch(() => {})
    this.#reader = null
    this.#timer?.cancel()
    const [other] = this.#groups.keys()
    if (other === undefined) this.#onEmpty()
    else this.#startConsumer(other)
  }

  decrypts(caller: Caller): boolean {
    return this.#groups.get(caller)?.decrypts === true
  }

  #startConsumer(caller: Caller): void {
    const consumer = caller.kafka.consumer({
      isolationLevel: 'read_committed',
      autoOffsetReset: 'none',
      fetchMaxBytes: MIB,
      bufferBytes: 4 * MIB,
      isTraced: false,
      // Listeners report the gap when they fetch this offset themselves.
      onOversizedBatch: ({ partition, nextOffset }) => this.#skip(partition, nextOffset),
    })
    this.#reader = { caller, consumer }
    consumer.assign(this.tails.map(({ to }, partition) => ({ topic: this.#topic.name, partition, offset: to })))
    consumer
      .run({ eachBatch: ({ records }) => this.#reader?.consumer === consumer && this.#add(records) })
      .catch((error: unknown) => {
        if (this.#reader?.consumer !== consumer) return
        // On reconnecting, each listener validates its own offsets.
        const isLost = error instanceof KafkaError && error.code === 'OFFSET_OUT_OF_RANGE'
        this.#endSubscribers(caller, isLost ? new GatewayError(503, error.message) : gatewayError(error))
      })
    this.#scheduleRevalidation(caller)
  }

  #add(records: readonly ConsumerRecord[]): void {
    while (this.#size > TAIL_BYTES) {
      const { tail, size } = this.#evictionQueue.shift()!
      tail.from = Math.max(tail.from, tail.batches.shift()!.at(-1)!.record.offset + 1)
      this.#size -= size
    }
    const entries = records.map((record) => new Entry(record))
    const { partition, offset } = records.at(-1)!
    const tail = this.tails[partition]!
    const size = entries.reduce((sum, entry) => sum + entry.size, 0)
    tail.batches.push(entries)
    tail.to = Math.max(tail.to, offset + 1)
    this.#evictionQueue.push({ tail, size })
    this.#size += size
    this.#wake()
  }

  #skip(partition: number, nextOffset: number): void {
    const tail = this.tails[partition]!
    tail.from = nextOffset
    tail.to = nextOffset
    this.#wake()
  }

  /** Wakes listeners in slices, so that one slice's output is flushed before the next is encoded. */
  #wake(): void {
    this.#wakeAgain = this.#waking !== null
    if (this.#waking !== null) return
    this.#waking = [...this.#groups.values()].flatMap(({ subscribers }) => [...subscribers])
    const slice = (): void => {
      for (const subscriber of this.#waking!.splice(-WAKE_BATCH_SIZE)) subscriber.wake()
      if (this.#waking!.length > 0) return void setImmediate(slice)
      this.#waking = null
      if (this.#wakeAgain) this.#wake()
    }
    slice()
  }

  #addPartitions(partitionCount: number): void {
    if (partitionCount <= this.tails.length || this.#reader === null) return
    const known = this.tails.length
    while (this.tails.length < partitionCount) this.tails.push({ from: 0, to: 0, batches: [] })
    const topic = this.#topic.name
    this.#reader.consumer.assign(
      this.tails.map((_, partition) => (partition < known ? { topic, partition } : { topic, partition, offset: 0 })),
    )
  }

  /** The interval runs from the last check, even if the consumer has been replaced since. */
  #scheduleRevalidation({ kafka }: Caller): void {
    const { clock } = kafka.engine.world
    this.#revalidateAtMs ??= clock.monotonic() + this.#revalidationMs
    this.#timer = clock.schedule(Math.max(0, this.#revalidateAtMs - clock.monotonic()), () => {
      this.#revalidateAtMs = null
      this.#scheduleRevalidation(this.#reader!.caller)
      for (const [caller, group] of this.#groups) void this.#revalidate(caller, group)
    })
  }

  async #revalidate(caller: Caller, group: SubscriberGroup): Promise<void> {
    const { name, id } = this.#topic
    try {
      group.decrypts = await checkReader(caller, name)
      if (caller !== this.#reader?.caller) return
      const now = await fetchTopic(caller.kafka, name)
      if (now.id === id) return this.#addPartitions(now.partitions.length)
      for (const one of this.#groups.keys()) this.#endSubscribers(one, topicRecreatedError(name))
    } catch (error) {
      // Fail closed, even if no broker responds: a caller with unknown permissions must receive no records.
      this.#endSubscribers(caller, gatewayError(error))
    }
  }

  #endSubscribers(caller: Caller, reason: GatewayError): void {
    for (const subscriber of this.#groups.get(caller)?.subscribers ?? []) subscriber.end(reason)
  }
}

export function topicRecreatedError(topic: string): GatewayError {
  return new GatewayError(416, `The topic ${topic} was deleted and created again. Begin without a cursor`)
}
