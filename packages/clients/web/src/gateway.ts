import { Connection, type GatewayOptions } from './connection.ts'
import type { ExactIntegers } from './json.ts'
import { checkOptions } from './options.ts'
import { type TopicOptions, WebTopic } from './topic.ts'

export interface TokenOptions {
  /** The topics that the holder may read. */
  readonly read?: readonly string[]
  /** The topics that the holder may write. */
  readonly write?: readonly string[]
  /** Limits both to records with these keys. */
  readonly keys?: readonly unknown[]
  /** Default 300, at most 3600. */
  readonly ttlSeconds?: number
}

/**
 * A client of `ottla gateway`. It needs only `fetch`, and has nothing to close.
 *
 *     const orders = new Gateway({ url: 'http://127.0.0.1:8082' }).topic<string, Order>('orders')
 *     await orders.send({ key: 'alice', value: { total: 12 } })
 *     for await (const { value } of orders.events({ from: 'earliest' })) console.log(value)
 */
export class Gateway {
  readonly #connection: Connection

  /** Sends nothing yet. Like all methods, it rejects an unknown or wrongly typed option with TypeError. */
  constructor(options: GatewayOptions) {
    checkOptions('Gateway', options, {
      url: ['string', 'object'],
      token: ['string', 'function'],
      username: ['string'],
      password: ['string'],
      fetch: ['function'],
    })
    this.#connection = new Connection(options)
  }

  /** `K` and `V` are the types of keys and values. The gateway checks them only if the topic has schemas. */
  topic<K = string, V = unknown>(
    name: string,
    options?: TopicOptions & { readonly exactIntegers?: false },
  ): WebTopic<K, V>
  /** With `exactIntegers`, an integer beyond 2^53 is a bigint. By default it throws, and `false` rounds it. */
  topic<K = string, V = unknown>(
    name: string,
    options: TopicOptions & { readonly exactIntegers: boolean },
  ): WebTopic<ExactIntegers<K>, ExactIntegers<V>>
  topic<K, V>(name: string, options: TopicOptions & { readonly exactIntegers?: boolean } = {}): WebTopic<K, V> {
    checkOptions('`topic`', options, {
      keyFormat: ['string'],
      keyWindow: ['string'],
      valueFormat: ['string'],
      exactIntegers: ['boolean'],
    })
    return new WebTopic(this.#connection, name, options)
  }

  /**
   * Creates a token with a subset of your permissions. Call it on your server and pass the token to the browser.
   * `expiresAt` is in ms since the epoch. Rejects with GatewayError.
   */
  async createToken(options: TokenOptions): Promise<{ readonly token: string; readonly expiresAt: number }> {
    checkOptions('`createToken`', options, {
      read: ['array'],
      write: ['array'],
      keys: ['array'],
      ttlSeconds: ['number'],
    })
    return await this.#connection.json('/tokens', { body: options })
  }
}
