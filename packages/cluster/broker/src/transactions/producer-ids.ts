/** Producer ids for InitProducerId. They come from the controller in blocks, so that requests rarely have to wait. */

import type { ActiveController } from '@ottla/controller'
import { AllocateProducerIdsRequestType, createAllocateProducerIdsRequest, ErrorCode } from '@ottla/protocol'

export class ProducerIds {
  readonly #controller: ActiveController
  readonly #identity: () => { readonly brokerId: number; readonly brokerEpoch: number }
  #next = 0
  #end = 0
  #fetching: Promise<number> | null = null

  constructor(
    controller: ActiveController,
    identity: () => { readonly brokerId: number; readonly brokerEpoch: number },
  ) {
    this.#controller = controller
    this.#identity = identity
  }

  /** A new id, or an error code for the client. */
  async next(): Promise<{ readonly producerId: number } | { readonly errorCode: number }> {
    while (this.#next >= this.#end) {
      const errorCode = await (this.#fetching ??= this.#fetch())
      if (errorCode !== ErrorCode.NONE) return { errorCode }
    }
    return { producerId: this.#next++ }
  }

  async #fetch(): Promise<number> {
    try {
      const response = await this.#controller.send(
        AllocateProducerIdsRequestType,
        createAllocateProducerIdsRequest(this.#identity()),
      )
      if (response.errorCode !== ErrorCode.NONE) return ErrorCode.COORDINATOR_LOAD_IN_PROGRESS
      this.#next = response.producerIdStart
      this.#end = response.producerIdStart + response.producerIdLen
      return ErrorCode.NONE
    } finally {
      this.#fetching = null
    }
  }
}
