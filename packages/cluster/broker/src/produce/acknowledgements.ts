/** The appended partitions of a Produce request that wait for their acknowledgement. */
import type { Clock, Timer } from '@ottla/base'
import { ErrorCode, type ProduceResponsePartitionProduceResponse } from '@ottla/protocol'
import { ACKS_NONE, type Partition } from '../replication/partition.ts'

interface Appended {
  readonly partition: Partition
  readonly lastOffset: number
}

export class Acknowledgements {
  readonly #waiting = new Map<ProduceResponsePartitionProduceResponse, Appended>()

  get isEmpty(): boolean {
    return this.#waiting.size === 0
  }

  /** Adds a partition. If it fails while waiting, `answer` gets the error. */
  add(response: ProduceResponsePartitionProduceResponse, partition: Partition, lastOffset: number): void {
    this.#waiting.set(response, { partition, lastOffset })
  }

  /**
   * For acks=0: resolves when the leader has stored the records. The client gets no response, so errors are ignored.
   */
  whenStored(): Promise<void> {
    return new Promise((resolve) => {
      let open = this.#waiting.size
      for (const { partition, lastOffset } of this.#waiting.values()) {
        partition.whenAcknowledged(lastOffset, ACKS_NONE, () => {
          if (--open === 0) resolve()
        })
      }
    })
  }

  /** Resolves when every partition is acknowledged or has failed, or after `timeoutMs`. */
  whenComplete(acks: number, timeoutMs: number, clock: Clock): Promise<void> {
    return new Promise((resolve) => {
      let timer: Timer | null = null
      const settle = (response: ProduceResponsePartitionProduceResponse, errorCode: number): void => {
        // This partition already got a timeout.
        if (!this.#waiting.delete(response)) return
        response.errorCode = errorCode
        if (this.#waiting.size > 0) return
        timer?.cancel()
        resolve()
      }
      for (const [response, { partition, lastOffset }] of this.#waiting) {
        partition.whenAcknowledged(lastOffset, acks, (errorCode) => settle(response, errorCode))
      }
      if (this.isEmpty) return
      timer = clock.schedule(Math.max(timeoutMs, 0), () => {
        for (const response of this.#waiting.keys()) settle(response, ErrorCode.REQUEST_TIMED_OUT)
      })
    })
  }
}
