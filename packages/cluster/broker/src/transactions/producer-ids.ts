/** Producer ids for InitProducerId. They come from the controller in blocks, so that requests rarely have to wait. */

import type { ActiveController } from '@ottla/controller'
import { AllocateProducerIdsRequestType, createAllocateProducerIdsRequest, ErrorCode } from '@ottla/protocol'

export class ProducerIds {
  readonly #controller: ActiveController
  readonly #identity: () => { readonly brokerId: number; readonly brokerEpoch: number }
  readonly #floor: () => number
  /** The floor when the current block was requested. */
  #floorOfBlock = 0
  #nextId = 0
  #blockEnd = 0
  #allocating: Promise<number> | null = null

  constructor(
    controller: ActiveController,
    identity: () => { readonly brokerId: number; readonly brokerEpoch: number },
    floor: () => number = () => 0,
  ) {
    this.#floor = floor
    this.#controller = controller
    this.#identity = identity
  }

  /** A new id, or an error code for the client. */
  async next(): Promise<{ readonly producerId: number } | { readonly errorCode: number }> {
    // The ids below a new floor may be in mirrored batches.
    while (this.#nextId >= this.#blockEnd || this.#floorOfBlock < this.#floor()) {
      const errorCode = await (this.#allocating ??= this.#allocateBlock())
      if (errorCode !== ErrorCode.NONE) return { errorCode }
    }
    return { producerId: this.#nextId++ }
  }

  async #allocateBlock(): Promise<number> {
    const floor = this.#floor()
    try {
      const response = await this.#controller.send(
        AllocateProducerIdsRequestType,
        createAllocateProducerIdsRequest(this.#identity()),
      )
      if (response.errorCode !== ErrorCode.NONE) return ErrorCode.COORDINATOR_LOAD_IN_PROGRESS
      this.#floorOfBlock = floor
      this.#nextId = response.producerIdStart
      this.#blockEnd = response.producerIdStart + response.producerIdLen
      return ErrorCode.NONE
    } catch {
      // Producers retry after this error. The broker's heartbeats use the same controller, and log why it fails.
      return ErrorCode.COORDINATOR_LOAD_IN_PROGRESS
    } finally {
      this.#allocating = null
    }
  }
}
