/** Reads a stream through a consumer group. Entry ids are reused if the stream is deleted and created again. */
import type { Fields } from '../../data/values.ts'
import { digestOf } from '../../fingerprint.ts'
import { errorCodeOf, type RedisConnection } from './connection.ts'

export interface StreamEntry {
  readonly id: string
  /** Names alternate with values. A deleted entry has none. */
  readonly fields: readonly Buffer[]
  readonly fingerprint: string
}

interface StreamOptions {
  readonly stream: string
  readonly group: string
  readonly consumer: string
  /** The id after which a new group begins. */
  readonly startId: string
  readonly count: number
  readonly blockMs: number
  readonly isAtMostOnce: boolean
}

type RawEntry = readonly [id: Buffer, fields: readonly Buffer[] | null]
/** null if there are no new entries. */
type ReadReply = readonly [readonly [stream: Buffer, entries: readonly RawEntry[]]] | null

const NEW_ENTRIES_ID = '>'

export class StreamReader {
  readonly #redis: RedisConnection
  readonly #options: StreamOptions
  /** The fingerprints of the entries that were read but are not stored yet, by id and in order. */
  readonly #unstored = new Map<string, string>()
  #storedOffset: Fields | null
  /** Pending entries up to this id are already in Kafka. null unless the stored offset belongs to this stream. */
  #storedId: string | null = null
  #cursor = '0'

  constructor(redis: RedisConnection, options: StreamOptions, storedOffset: Fields | null) {
    this.#redis = redis
    this.#options = options
    this.#storedOffset = storedOffset
  }

  /** Call at the start, and after each failure: the entries of a lost response are pending, and no longer new. */
  async join(): Promise<void> {
    const { stream, group, startId, isAtMostOnce } = this.#options
    this.#cursor = '0'
    this.#storedId = await this.#findStoredId()
    try {
      await this.#redis.run(['XGROUP', 'CREATE', stream, group, startId, 'MKSTREAM'])
      this.#unstored.clear()
      this.#storedOffset = null
      this.#storedId = null
    } catch (error) {
      if (errorCodeOf(error) !== 'BUSYGROUP') throw error
      if (this.#storedId !== null && !isAtMostOnce) await this.#rewindIfAhead(this.#storedId)
    }
  }

  /** Returns the consumer's pending entries first, and then new ones. */
  async read(): Promise<readonly StreamEntry[]> {
    const { stream, group, consumer, count, blockMs, isAtMostOnce } = this.#options
    const request = ['GROUP', group, consumer, 'COUNT', count, 'BLOCK', blockMs, 'STREAMS', stream, this.#cursor]
    const response = (await this.#redis.run(['XREADGROUP', ...request])) as ReadReply
    let entries = (response?.[0][1] ?? []).map(parseEntry)
    if (this.#cursor !== NEW_ENTRIES_ID) {
      this.#cursor = entries.at(-1)?.id ?? NEW_ENTRIES_ID
      // A trimmed entry stays pending without its fields, so only its id can be compared.
      const isStored = ({ id, fields }: StreamEntry): boolean => {
        const lastId = fields.length === 0 ? this.#storedOffset?.['offset'] : this.#storedId
        return typeof lastId === 'string' && !isAfter(id, lastId)
      }
      const wasRead = ({ id, fields, fingerprint }: StreamEntry): boolean =>
        fields.length === 0 ? this.#unstored.has(id) : this.#unstored.get(id) === fingerprint
      await this.#acknowledge(entries.filter(isStored).map(({ id }) => id))
      entries = entries.filter((entry) => !isStored(entry) && !wasRead(entry))
    }
    if (isAtMostOnce) await this.#acknowledge(entries.map(({ id }) => id))
    for (const { id, fingerprint } of entries) this.#unstored.set(id, fingerprint)
    return entries
  }

  /** Acknowledges the entries up to a committed offset. */
  async markStored(offset: Fields): Promise<void> {
    const lastId = offset['offset'] as string
    if (this.#unstored.get(lastId) !== offset['ottla_fingerprint']) return
    this.#storedOffset = offset
    this.#storedId = lastId
    const ids = [...this.#unstored.keys()]
    ids.length = ids.indexOf(lastId) + 1
    for (const id of ids) this.#unstored.delete(id)
    await this.#acknowledge(ids)
  }

  async #acknowledge(ids: readonly string[]): Promise<void> {
    if (ids.length > 0) await this.#redis.run(['XACK', this.#options.stream, this.#options.group, ...ids])
  }

  /** Offsets of Redis's own connector have no fingerprint. */
  async #findStoredId(): Promise<string | null> {
    const { offset: id, ottla_fingerprint: fingerprint } = this.#storedOffset ?? {}
    if (typeof id !== 'string') return null
    const [entry] = await this.#entriesFrom(id, 1)
    return entry?.id === id && (fingerprint === undefined || fingerprint === entry.fingerprint) ? id : null
  }

  /** After a restore or failover of Kafka, the group has acknowledged entries that the topic no longer has. */
  async #rewindIfAhead(storedId: string): Promise<void> {
    const { stream, group, consumer } = this.#options
    const [, next] = await this.#entriesFrom(storedId, 2)
    if (next === undefined || this.#unstored.size > 0) return
    const groups = (await this.#redis.run(['XINFO', 'GROUPS', stream])) as unknown[][]
    const info = groups.map((pairs) => pairs.map(String)).find(([, name]) => name === group) ?? []
    const valueOf = (name: string): string | undefined => info[info.lastIndexOf(name) + 1]
    // With other consumers in the group, gaps are normal.
    if (valueOf('consumers') !== '1' || isAfter(next.id, valueOf('last-delivered-id')!)) return
    const pending = (await this.#redis.run(['XPENDING', stream, group, next.id, next.id, 1])) as unknown[]
    if (pending.length > 0) return
    await this.#redis.run(['XGROUP', 'SETID', stream, group, storedId])
    await this.#redis.run(['XGROUP', 'DELCONSUMER', stream, group, consumer])
  }

  async #entriesFrom(id: string, count: number): Promise<StreamEntry[]> {
    return ((await this.#redis.run(['XRANGE', this.#options.stream, id, '+', 'COUNT', count])) as RawEntry[]).map(
      parseEntry,
    )
  }
}

export function offsetOfEntry({ id, fingerprint }: StreamEntry): Fields {
  return { offset: id, ottla_fingerprint: fingerprint }
}

function parseEntry([id, fields]: RawEntry): StreamEntry {
  return { id: String(id), fields: fields ?? [], fingerprint: digestOf(fields ?? []) }
}

/** An id is two 64-bit numbers: a time and a sequence number. */
function isAfter(id: string, other: string): boolean {
  const [time = 0n, sequence = 0n] = id.split('-').map(BigInt)
  const [otherTime = 0n, otherSequence = 0n] = other.split('-').map(BigInt)
  return time > otherTime || (time === otherTime && sequence > otherSequence)
}
