/**
 * Tells the cluster's store from an empty mount point or a wrong bucket. The store holds an empty marker object, and
 * the cluster metadata records its id, so the record survives the loss of `__remote_log_metadata`.
 */
import { type ObjectStore, ObjectStoreError, randomUuid } from '@ottla/base'
import { REMOTE_STORE_ID_CONFIG } from '@ottla/base/system-topics'
import type { Broker } from '@ottla/broker'
import { ConfigResourceType } from '@ottla/metadata'
import { ErrorCode, errorInfo, IncrementalAlterConfigsRequestType } from '@ottla/protocol'

export type IdentityBroker = Pick<Broker, 'controller' | 'metadata' | 'random'>

export class WrongStoreError extends Error {
  override name = 'WrongStoreError'
}

export class StoreIdentity {
  readonly #broker: IdentityBroker
  readonly #store: ObjectStore
  readonly #keyPrefix: string
  /** Retries reuse the id, so that they leave no further markers. */
  #proposedId: string | null = null
  #problem: string | null = null

  constructor(broker: IdentityBroker, store: ObjectStore, keyPrefix: string) {
    this.#broker = broker
    this.#store = store
    this.#keyPrefix = keyPrefix
  }

  /** Undefined until a broker has marked the store. */
  get id(): string | undefined {
    return this.#broker.metadata.image.configs.of(ConfigResourceType.BROKER, '').get(REMOTE_STORE_ID_CONFIG)
  }

  /** Set while the store's last response was that the marker is missing. A failed request changes nothing. */
  get problem(): string | null {
    return this.#problem
  }

  /** Rejects with WrongStoreError if the store lacks the recorded marker, or with ObjectStoreError. */
  async check(): Promise<void> {
    const { id } = this
    try {
      if (id !== undefined) await this.#store.get(this.#keyOf(id))
      this.#problem = null
    } catch (error) {
      if (!(error instanceof ObjectStoreError && error.code === 'missing')) throw error
      this.#problem = `${this.#store.url} is not this cluster's store, because it lacks the marker ${this.#keyOf(id!)}. Mount the volume, correct the bucket and the prefix, or copy all objects here. To use this location anyway, create the marker as an empty file`
      throw new WrongStoreError(this.#problem)
    }
  }

  /** Declares the current location to be the cluster's store, unless one is recorded already. */
  async mark(): Promise<void> {
    const { controller, metadata, random } = this.#broker
    if (!(await metadata.isCurrent()) || this.id !== undefined) return
    const id = (this.#proposedId ??= randomUuid(random))
    await this.#store.put(this.#keyOf(id), Buffer.alloc(0))
    const configs = [{ name: REMOTE_STORE_ID_CONFIG, value: id, configOperation: 0, unknownTags: null }]
    const request = IncrementalAlterConfigsRequestType.create({
      resources: [{ resourceType: ConfigResourceType.BROKER, resourceName: '', configs, unknownTags: null }],
    })
    const { responses } = await controller.send(IncrementalAlterConfigsRequestType, request)
    const { errorCode, errorMessage } = responses[0]!
    // A controller of an earlier release rejects the config. Until it is upgraded, the store stays unmarked.
    if (errorCode === ErrorCode.NONE || errorCode === ErrorCode.INVALID_REQUEST) return
    throw new Error(`cannot set ${REMOTE_STORE_ID_CONFIG}: ${errorMessage ?? errorInfo(errorCode).text}`)
  }

  #keyOf(id: string): string {
    return `${this.#keyPrefix}ottla-store-${id}`
  }
}
