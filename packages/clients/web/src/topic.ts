import { backOff, type Call, type Connection, type ErrorBody, GatewayError } from './connection.ts'
import { type EventOptions, follow, type Gap } from './events.ts'
import { fromBase64, stringify, withoutBigints } from './json.ts'
import { checkOptions } from './options.ts'

const SEND_ATTEMPTS = 6

/**
 * `auto` uses the schema of a record. Without one, a key is a string, and a value is JSON if it is valid and otherwise
 * a string. With `binary`, it is a Uint8Array.
 */
export type Format = 'auto' | 'string' | 'json' | 'binary'

export interface TopicOptions {
  /** Default `auto`. */
  readonly keyFormat?: Format
  /** Splits the windowed keys of SQL and Streams into `key` and `window`. Only for reading. */
  readonly keyWindow?: 'time' | 'session'
  /** Default `auto`. */
  readonly valueFormat?: Format
}

type Header<Bytes> = string | Bytes | null

/** Bytes inside a value, and those of a header, are `{ base64: 'AP8=' }`. */
export interface WebRecord<K, V> {
  readonly topic: string
  readonly partition: number
  readonly offset: number
  /** In ms since the epoch. */
  readonly timestamp: number
  readonly key: K | null
  /** With `keyWindow`, in ms since the epoch. Only a session stores its end. */
  readonly window?: { readonly start: number; readonly end: number | null }
  /** null deletes the key from a compacted topic. */
  readonly value: V | null
  /** Several headers with the same name are an array. */
  readonly headers: Readonly<Record<string, Header<{ base64: string }> | readonly Header<{ base64: string }>[]>>
  /** Why the key or value could not be decoded. It is then `{ base64 }` instead of its declared type. */
  readonly error?: string
}

export interface NewRecord<K, V> {
  readonly key?: K | null
  readonly value: V | null
  readonly headers?: Readonly<Record<string, Header<Uint8Array> | readonly Header<Uint8Array>[]>>
  readonly partition?: number
  /** In ms since the epoch. Default: now. */
  readonly timestamp?: number
}

export interface SendOptions {
  /** Deduplicates repeated sends of the same records, which lets the client retry failed calls. */
  readonly idempotencyKey?: string
  /** If false, the gateway also writes records that conflict with those that the topic stores. Default true. */
  readonly checkConflicts?: boolean
  readonly signal?: AbortSignal
}

export interface ReadOptions {
  readonly partition: number
  /** Default `earliest`. */
  readonly offset?: number | 'earliest' | 'latest'
  /** The maximum number of records. Default 100. */
  readonly limit?: number
  /** How long to wait for a first record. Default 0. */
  readonly waitMs?: number
  readonly signal?: AbortSignal
}

export interface ReceiveOptions {
  /** Default 10. */
  readonly maxRecords?: number
  /** How long to wait for a first record. Default 10 s. */
  readonly waitMs?: number
  readonly signal?: AbortSignal
}

type Action = 'accept' | 'release' | 'reject'

/** Records of a share group. Others get them again unless they are acknowledged in time, by default within 30 s. */
export interface Delivery<K, V> {
  readonly records: readonly (WebRecord<K, V> & { readonly deliveryCount: number })[]
  /** Call it once. Default: `accept` for all records. Rejects with GatewayError 409 if it is too late. */
  acknowledge(action?: Action | ((record: Delivery<K, V>['records'][number]) => Action)): Promise<void>
}

type Sent = { readonly partition: number; readonly offset: number }

/** A topic behind a gateway. All calls reject with GatewayError. */
export class WebTopic<K, V> {
  readonly name: string
  readonly #connection: Connection
  readonly #options: TopicOptions
  readonly #exactIntegers: boolean | undefined
  readonly #path: string
  readonly #formats: NonNullable<Call['query']>

  /** @internal */
  constructor(
    connection: Connection,
    name: string,
    { exactIntegers, ...options }: TopicOptions & { readonly exactIntegers?: boolean },
  ) {
    this.#exactIntegers = exactIntegers
    this.name = name
    this.#connection = connection
    this.#options = options
    this.#path = `/topics/${encodeURIComponent(name)}`
    this.#formats = Object.entries(options)
  }

  /** Resolves when Kafka has stored the record. */
  async send(record: NewRecord<K, V>, options?: SendOptions): Promise<Sent> {
    return (await this.sendBatch([record], options))[0]!
  }

  /** If only some records fail, the error has `results`. */
  async sendBatch(records: readonly NewRecord<K, V>[], options: SendOptions = {}): Promise<Sent[]> {
    checkOptions('`send`', options, { idempotencyKey: ['string'], checkConflicts: ['boolean'], signal: ['object'] })
    const { idempotencyKey, checkConflicts, signal } = options
    const headers = idempotencyKey === undefined ? {} : { 'idempotency-key': idempotencyKey }
    const query = [...this.#formats, ['checkConflicts', checkConflicts?.toString()] as const]
    const call = { query, body: { records }, headers, signal }
    for (let attempt = 1; ; attempt++) {
      try {
        const response = await this.#connection.json<{ results: (Sent | ErrorBody)[] }>(`${this.#path}/records`, call)
        const results = response.results.map((result) =>
          'offset' in result ? result : new GatewayError(result.error_code, result.message),
        )
        const failed = results.find((result) => result instanceof GatewayError)
        if (failed === undefined) return results as Sent[]
        throw Object.assign(new GatewayError(failed.code, failed.message), { results })
      } catch (error) {
        const canRetry = idempotencyKey !== undefined && error instanceof GatewayError && error.retriable
        if (!canRetry || attempt === SEND_ATTEMPTS) throw error
        await backOff(attempt, signal)
      }
    }
  }

  /**
   * Streams records as they arrive, and resumes on any gateway after a disconnect. Ends when the loop exits or `signal`
   * aborts. Throws when the token expires or the permission is revoked.
   */
  async *events(options: EventOptions = {}): AsyncGenerator<WebRecord<K, V> & { readonly cursor: string }, void> {
    checkOptions('`events`', options, {
      from: ['string', 'object'],
      cursor: ['string'],
      keys: ['array'],
      signal: ['object'],
      onOpen: ['function'],
      onReady: ['function'],
      onGap: ['function'],
      onRetry: ['function'],
    })
    const records = follow<WebRecord<K, V>>(this.#connection, `${this.#path}/events`, this.#formats, options)
    for await (const record of records) yield this.#decode(record)
  }

  /**
   * Maintains a map of each key's latest value. Calls `onChange` once it is loaded, and after each change. Resolves
   * when `signal` aborts. Keys other than strings and numbers are stored as JSON. A record with an `error` is passed to
   * `onChange` without changing the map. With `keyWindow`, each window has its own entry, under the JSON of
   * `{ key, window }`.
   */
  async table(
    onChange: (table: ReadonlyMap<K extends object ? string : K, V>, record?: WebRecord<K, V>) => void,
    options: Pick<EventOptions, 'keys' | 'signal' | 'onGap' | 'onRetry'> = {},
  ): Promise<void> {
    const table = new Map<never, V>()
    let isReady = false
    const onReady = (): void => {
      isReady = true
      onChange(table)
    }
    for await (const record of this.events({ ...options, from: 'state', onReady })) {
      const { window, value, error } = record
      const key = window === undefined ? record.key : { key: record.key, window }
      const name = (typeof key === 'object' ? stringify(key) : key) as never
      if (error === undefined && value === null) table.delete(name)
      else if (error === undefined) table.set(name, value!)
      if (isReady || error !== undefined) onChange(table, record)
    }
  }

  /** Reads one partition. Continue from `next`. If `gap` is set, the records before `next` are lost. */
  async read(options: ReadOptions): Promise<{
    readonly records: readonly WebRecord<K, V>[]
    readonly next: number
    readonly gap?: Pick<Gap, 'from' | 'to' | 'reason'>
  }> {
    checkOptions('`read`', options, {
      partition: ['number'],
      offset: ['number', 'string'],
      limit: ['number'],
      waitMs: ['number'],
      signal: ['object'],
    })
    const { partition, signal, ...rest } = options
    const response = await this.#connection.json<{ records: WebRecord<K, V>[]; next: number }>(
      `${this.#path}/partitions/${partition}/records`,
      { query: [...this.#formats, ...Object.entries(rest)], signal },
    )
    return { ...response, records: response.records.map((record) => this.#decode(record)) }
  }

  /** Takes records of a share group, which works like a queue. There may be none. */
  async receive(group: string, options: ReceiveOptions = {}): Promise<Delivery<K, V>> {
    checkOptions('`receive`', options, { maxRecords: ['number'], waitMs: ['number'], signal: ['object'] })
    const { signal, ...rest } = options
    const path = `/share-groups/${encodeURIComponent(group)}`
    const response = await this.#connection.json<Pick<Delivery<K, V>, 'records'> & { receipt: string | null }>(
      `${path}/receive`,
      { query: this.#formats, body: { topic: this.name, ...rest }, signal },
    )
    const { receipt } = response
    const records = response.records.map((record) => this.#decode(record))
    const acknowledge: Delivery<K, V>['acknowledge'] = async (action = 'accept') => {
      const choice =
        typeof action === 'string'
          ? { action }
          : {
              except: records.map((record) => ({
                partition: record.partition,
                offset: record.offset,
                action: action(record),
              })),
            }
      if (receipt !== null) await this.#connection.json(`${path}/acknowledge`, { body: { receipt, ...choice } })
    }
    return { records, acknowledge }
  }

  #decode<R extends WebRecord<K, V>>(record: R): R {
    const decode = (part: unknown, format: Format | undefined): unknown => {
      if (format === 'binary' && part !== null) return fromBase64((part as { base64: string }).base64)
      return this.#exactIntegers === true ? part : withoutBigints(part, this.#exactIntegers === false)
    }
    const { keyFormat, valueFormat } = this.#options
    return { ...record, key: decode(record.key, keyFormat), value: decode(record.value, valueFormat) }
  }
}
