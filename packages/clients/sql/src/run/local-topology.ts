import type { Awaitable } from '@ottla/base'
import {
  type KStream,
  type StreamsBuilder,
  type Topology,
  TopologyRunner,
  type TopologyRunnerOptions,
} from '@ottla/streams'
import type { Row } from '../plan/row.ts'

const NO_HEADERS = Object.freeze({})

const topicOf = (sourceIndex: number): string => `source-${sourceIndex}`

export function localRows(builder: StreamsBuilder, sourceIndex: number): KStream<string, Row> {
  return builder.stream(topicOf(sourceIndex)) as KStream<string, Row>
}

/**
 * Runs a topology inside this process, with its state in memory, so a query creates no topics and no group, and leaves
 * nothing behind.
 */
export class LocalTopology {
  readonly #runner: TopologyRunner
  readonly #topics: string[] = []
  #nextOffset = 0

  constructor(topology: Topology, options: Omit<TopologyRunnerOptions, 'now'> = {}) {
    // Queries use only the times of their rows.
    this.#runner = new TopologyRunner(topology, { ...options, now: () => 0 })
  }

  /**
   * Feeds a row to the source at index `sourceIndex`. `partitionTime` is the newest time before it in its partition.
   */
  process(sourceIndex: number, row: Row, partitionTime = -1): Awaitable<void> {
    const topic = (this.#topics[sourceIndex] ??= topicOf(sourceIndex))
    const offset = this.#nextOffset++
    const origin =
      partitionTime > row.time ? { topic, partition: 0, offset, partitionTime } : { topic, partition: 0, offset }
    return this.#runner.processDeserialized({
      key: row.id,
      value: row,
      timestamp: row.time,
      headers: NO_HEADERS,
      origin,
    })
  }

  /** Call it after each run of rows, so that the stores release their buffers and report their size. */
  commit(): Promise<void> {
    return this.#runner.commit()
  }

  releaseHistory(): void {
    this.#runner.releaseHistory()
  }

  advanceWatermark(time: number, pause: () => Promise<void>): Promise<void> {
    return this.#runner.advanceWatermarks(time, pause)
  }
}
