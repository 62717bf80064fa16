/** Fans out live records to many listeners, independently of the transport. */

import { forEachConcurrently } from '@ottla/base'
import type { Kafka, OffsetPosition, TopicInfo } from '@ottla/client'
import { credentialsKey } from '@ottla/http/auth'
import { Quota } from '@ottla/http/light'
import type { Caller } from '@ottla/service-kit'
import { GatewayError } from '../errors.ts'
import { fetchTopic } from '../records/read.ts'
import { Backlog } from './backlog.ts'
import { type Cursor, parseCursor, shortId } from './cursor.ts'
import { checkReader, Feed, topicRecreatedError } from './feed.ts'
import { Listener, type ListenerView, type TopicSubscription } from './listener.ts'

const MAX_TOPICS = 10
/** The cursor must fit into a header. */
const MAX_PARTITIONS = 500
const CONCURRENT_EPOCH_CHECKS = 8
/** Each feed has its own connections and buffer. */
const FEED_QUOTA = { resource: 'topics with listeners', capacity: 1000, perPrincipal: 100 }
/** The memory for the newest records of all feeds. */
const MAX_TOTAL_TAIL_BYTES = 512 * 1024 * 1024

export interface ListenOptions extends ListenerView {
  readonly topics: readonly string[]
  /** `state`: the last record of each key, then `ready`, then the changes. */
  readonly from: 'earliest' | 'latest' | 'state' | Date
  /** Overrides `from`. */
  readonly cursor: string | null
}

interface Start extends Omit<TopicSubscription, 'feed'> {
  readonly info: TopicInfo
  readonly decrypts: boolean
  readonly ends: readonly number[]
}

export class FeedManager {
  /** By credentials, and by name and id of the topic. */
  readonly #feeds = new Map<string, Feed>()
  readonly #feedQuota = new Quota(FEED_QUOTA)
  readonly #backlog = new Backlog()
  readonly #revalidationMs: number
  readonly #totalTailBytes: number

  /** Each listener's permissions are revalidated every `revalidationMs`. */
  constructor(revalidationMs: number, totalTailBytes: number = MAX_TOTAL_TAIL_BYTES) {
    this.#totalTailBytes = totalTailBytes
    this.#revalidationMs = revalidationMs
  }

  /** A listener of several topics counts for each. */
  get listeners(): number {
    return [...this.#feeds.values()].reduce((sum, feed) => sum + feed.listeners, 0)
  }

  /** Call the listener's `end` after use. Rejects with GatewayError or KafkaError. */
  async listen(caller: Caller, options: ListenOptions): Promise<Listener> {
    const names = [...new Set(options.topics)]
    if (names.length > MAX_TOPICS) throw new GatewayError(400, `A stream can include at most ${MAX_TOPICS} topics`)
    const cursor = options.cursor === null ? null : parseCursor(options.cursor)
    if (cursor !== null && String(cursor.topics.map(({ name }) => name).sort()) !== String(names.toSorted())) {
      throw new GatewayError(400, 'The cursor belongs to different topics. Reconnect without it')
    }
    const isInSnapshot = cursor?.isInSnapshot ?? options.from === 'state'
    const starts = await Promise.all(
      names.map((name) => resolveStart(caller, name, options.from, cursor, isInSnapshot)),
    )
    if (starts.reduce((sum, { ends }) => sum + ends.length, 0) > MAX_PARTITIONS) {
      throw new GatewayError(400, `A stream can include at most ${MAX_PARTITIONS} partitions. Read by offset instead`)
    }
    this.#feedQuota.check(caller, starts.filter(({ info }) => !this.#feeds.has(keyOf(caller, info))).length)
    if (caller.endReason !== null) throw caller.endReason
    const topics = starts.map(({ info, ends, name, id, offsets, epochs, snapshotEnds, starts: first }) => {
      return { name, id, offsets, epochs, snapshotEnds, starts: first, feed: this.#feedOf(caller, info, ends) }
    })
    const listener = new Listener(caller, topics, isInSnapshot, options, this.#backlog)
    for (const [index, { decrypts, ends }] of starts.entries()) {
      topics[index]!.feed.join(listener, decrypts, ends.length)
    }
    return listener
  }

  #feedOf(caller: Caller, topic: TopicInfo, ends: readonly number[]): Feed {
    const key = keyOf(caller, topic)
    const known = this.#feeds.get(key)
    if (known !== undefined) return known
    const feed = new Feed(caller, topic, ends, {
      revalidationMs: this.#revalidationMs,
      onGrow: () => this.#limitMemory(),
      onEmpty: () => {
        this.#feeds.delete(key)
        this.#feedQuota.release(caller)
      },
    })
    this.#feeds.set(key, feed)
    this.#feedQuota.charge(caller, 1)
    return feed
  }

  /** One compressed batch can expand to 100 MiB in every feed of its topic, so even a newest batch can be evicted. */
  #limitMemory(): void {
    let totalBytes = 0
    for (const { size } of this.#feeds.values()) totalBytes += size
    while (totalBytes > this.#totalTailBytes) {
      const largest = [...this.#feeds.values()].reduce((a, b) => (b.size > a.size ? b : a))
      totalBytes -= largest.evictOldest()
    }
  }
}

function keyOf({ credentials }: Caller, { name, id }: TopicInfo): string {
  return `${credentialsKey(credentials)} ${name} ${id}`
}

async function resolveStart(
  caller: Caller,
  name: string,
  from: ListenOptions['from'],
  cursor: Cursor | null,
  isInSnapshot: boolean,
): Promise<Start> {
  const { kafka } = caller
  const decrypts = await checkReader(caller, name)
  const info = await fetchTopic(kafka, name)
  const locations = info.partitions.map(({ index }) => ({ topic: name, partition: index }))
  // An epoch from the metadata can be older than its end offset, which would later look like a truncation.
  const observed = await kafka.admin().offsets.listEnds(locations, { isolation: 'committed' })
  const ends = observed.map(({ offset }) => offset)
  const common = { name, id: shortId(info), info, decrypts, ends, snapshotEnds: isInSnapshot ? ends : [] }
  if (cursor === null) {
    const found = from === 'latest' ? ends : await fetchOffsets(kafka, info, from instanceof Date ? from : 'start')
    const offsets = found.map((offset, partition) => (offset < 0 ? ends[partition]! : offset))
    const epochs = observed.map(({ leaderEpoch }) => leaderEpoch)
    return { ...common, offsets, epochs, starts: isInSnapshot ? [...offsets] : [] }
  }
  const { id, offsets, epochs } = cursor.topics.find((topic) => topic.name === name)!
  if (id !== common.id) throw topicRecreatedError(name)
  if (offsets.some((offset, partition) => offset > (ends[partition] ?? -1))) {
    throw new GatewayError(416, `The cursor is past the end of ${name}. Reconnect without it`)
  }
  await forEachConcurrently(epochs.entries(), CONCURRENT_EPOCH_CHECKS, async ([partition, leaderEpoch]) => {
    if (leaderEpoch >= observed[partition]!.leaderEpoch) return
    const position = { partition, offset: offsets[partition]!, leaderEpoch }
    if ((await kafka.admin().offsets.findTruncation(name, position, { isObservedEpoch: true })) !== null) {
      throw new GatewayError(416, `${name}-${partition} has lost records before the cursor. Reconnect without it`)
    }
  })
  return { ...common, offsets, epochs, starts: [] }
}

async function fetchOffsets(kafka: Kafka, topic: TopicInfo, position: OffsetPosition): Promise<number[]> {
  const locations = topic.partitions.map(({ index }) => ({ topic: topic.name, partition: index }))
  const listed = await kafka.admin().offsets.list(locations, position, { isolation: 'committed' })
  return listed.sort((a, b) => a.partition - b.partition).map(({ offset }) => offset)
}
