import { MAX_BODY_BYTES } from '@ottla/http'
import type { Quota, QuotaOwner } from '@ottla/http/light'
import { GatewayError } from '../errors.ts'
import type { OutgoingRecord } from '../records/write.ts'

const MAX_ENCODED_BYTES = 2 * MAX_BODY_BYTES

/** Charges the buffers of one request to its sender. The `reserve` methods throw like `Quota.acquire`. */
export class RequestMemory {
  /** Set once Kafka has stored records. Rejecting the response then would make the client write them again. */
  mustRespond = false
  readonly #quota: Quota
  readonly #readQuota: Quota
  readonly #owner: QuotaOwner
  #reservedBytes = 0
  #encodedBytes = 0
  #readBytes = 0

  constructor(quota: Quota, readQuota: Quota, owner: QuotaOwner) {
    this.#readQuota = readQuota
    this.#quota = quota
    this.#owner = owner
  }

  /** A negative number releases bytes before the request ends. */
  readonly reserve = (bytes: number): void => {
    this.#quota.acquire(this.#owner, bytes)
    this.#reservedBytes += bytes
  }

  /** For fetched records and their JSON, which stay in memory while the request waits for CPU time. */
  readonly reserveRead = (bytes: number): void => {
    this.#readQuota.acquire(this.#owner, bytes)
    this.#readBytes += bytes
  }

  /** Throws unless a read of this size and its response would currently fit. */
  readonly checkHeadroom = (bytes: number): void => {
    this.#readQuota.check(this.#owner, 2 * bytes)
    this.#quota.check(this.#owner, bytes)
  }

  releaseReads(): void {
    this.#readQuota.release(this.#owner, this.#readBytes)
    this.#readBytes = 0
  }

  /** The defaults of a schema can make encoded records much larger than the body. */
  reserveRecord({ key, value }: OutgoingRecord): void {
    this.#encodedBytes += (key?.length ?? 0) + (value?.length ?? 0)
    if (this.#encodedBytes > MAX_ENCODED_BYTES) {
      throw new GatewayError(413, `The encoded records exceed ${MAX_ENCODED_BYTES} bytes. Send fewer at once`)
    }
    if (this.#encodedBytes > this.#reservedBytes) this.reserve(this.#encodedBytes - this.#reservedBytes)
  }

  /** A response outlives its handler, so this returns its own release function. */
  reserveResponse(bytes: number): () => void {
    if (!this.mustRespond) return this.#quota.acquire(this.#owner, bytes)
    this.#quota.charge(this.#owner, bytes)
    return () => this.#quota.release(this.#owner, bytes)
  }

  [Symbol.dispose](): void {
    this.releaseReads()
    this.#quota.release(this.#owner, this.#reservedBytes)
  }
}
