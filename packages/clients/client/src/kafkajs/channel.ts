import { formatAddress, Mutex, NetworkError } from '@ottla/base'
import { Channel, type ChannelOptions } from '@ottla/net'
import { ApiKey, type FetchResponse, type ProduceRequest, type RequestType } from '@ottla/protocol'
import { hasCustomCodecs, withCustomCompression, withCustomDecompression } from './compression.ts'

export interface ChannelHooks {
  /** `maxInFlightRequests` */
  readonly maxInFlight: number
  onQueueSize(broker: string, queueSize: number): void
  onRequest(apiKey: number, address: ChannelOptions['address']): void
  onConnectionFailure(): void
  onResponse(apiKey: number, response: unknown): void
}

type Body<Q> = Q | ((version: number) => Q)

/** A channel with two KafkaJS features: a request queue and custom compression codecs. */
export class KafkaJsChannel extends Channel {
  readonly #hooks: ChannelHooks
  readonly #queuedRequests: (() => void)[] = []
  #inFlight = 0
  /** Produce requests are compressed one at a time, so that they keep their order. */
  readonly #compressionMutex = new Mutex()

  constructor(options: ChannelOptions, hooks: ChannelHooks) {
    super(options)
    this.#hooks = hooks
  }

  override async request<Q, R>(
    type: RequestType<Q, R>,
    body: Body<Q>,
    options?: Parameters<Channel['request']>[2],
  ): Promise<R> {
    this.#hooks.onRequest(type.key, this.address)
    const send = (ready: Body<Q>): Promise<R> => this.#limitInFlight(() => super.request(type, ready, options))
    const response = await this.#compressAndSend(type, body, send).catch((error: unknown) => {
      if (error instanceof NetworkError) this.#hooks.onConnectionFailure()
      throw error
    })
    this.#hooks.onResponse(type.key, response)
    if (type.key !== ApiKey.Fetch || !hasCustomCodecs()) return response
    return (await withCustomDecompression(response as FetchResponse)) as R
  }

  override sendOnly<Q>(
    type: RequestType<Q, unknown>,
    body: Body<Q>,
    options?: Parameters<Channel['sendOnly']>[2],
  ): Promise<void> {
    return this.#compressAndSend(type, body, (ready) => super.sendOnly(type, ready, options))
  }

  #compressAndSend<Q, T>(
    { key }: { readonly key: number },
    body: Body<Q>,
    send: (body: Body<Q>) => Promise<T>,
  ): Promise<T> {
    if (key !== ApiKey.Produce || !hasCustomCodecs()) return send(body)
    const ready = this.#compressionMutex.runExclusive(() => withCustomCompression(body as ProduceRequest))
    return ready.then((request) => send(request as Q))
  }

  #limitInFlight<T>(send: () => Promise<T>): Promise<T> {
    if (this.#hooks.maxInFlight === Infinity) return send()
    const start = (): Promise<T> => {
      this.#inFlight++
      return send().finally(() => {
        this.#inFlight--
        this.#queuedRequests.shift()?.()
      })
    }
    if (this.#inFlight < this.#hooks.maxInFlight) return start()
    const report = (): void => this.#hooks.onQueueSize(formatAddress(this.address), this.#queuedRequests.length)
    return new Promise((resolve) => {
      this.#queuedRequests.push(() => {
        resolve(start())
        report()
      })
      report()
    })
  }
}
