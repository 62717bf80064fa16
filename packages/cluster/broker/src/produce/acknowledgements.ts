/** The appended partitions of a Produce request that wait for their acknowledgement. */
import type { Clock, Timer } from '@ottla/base'
import { ErrorCode, type ProduceResponsePartitionProduceResponse } from '@ottla/protocol'
import { ACKS_NONE, type Partition } from '../replication/partition.ts'

interface PendingAppend {
  readonly partition: Partition
  readonly lastOffset: number
  readonly response: ProduceResponsePartitionProduceResponse
  isSettled: boolean
}

export class Acknowledgements {
  readonly #waiting: PendingAppend[] = []

  get isEmpty(): boolean {
    return this.#waiting.length === 0
  }

  /** Adds a partition. If it fails while waiting, `response` gets the error. */
  add(response: ProduceResponsePartitionProduceResponse, partition: Partition, lastOffset: number): void {
    this.#waiting.push({ partition, lastOffset, response, isSettled: false })
  }

  /**
   * For acks=0: resolves when the leader has stored the records. The client gets no response, so errors are ignored.
   */
  whenStored(): Promise<void> {
    return new Promise((resolve) => {
      let open = this.#waiting.length
      for (const { partition, lastOffset } of this.#waiting) {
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
      let open = this.#waiting.length
      const settle = (appended: PendingAppend, errorCode: number): void => {
        // This partition already got its result or a timeout.
        if (appended.isSettled) return
        appended.isSettled = true
        appended.response.errorCode = errorCode
        if (--open > 0) return
        timer?.cancel()
        resolve()
      }
      for (const appended of this.#waiting) {
        appended.partition.whenAcknowledged(appended.lastOffset, acks, (errorCode) => settle(appended, errorCode))
      }
      if (open === 0) return
      timer = clock.schedule(Math.max(timeoutMs, 0), () => {
        for (const appended of this.#waiting) settle(appended, ErrorCode.REQUEST_TIMED_OUT)
      })
    })
  }
}
