import { type Serde, string, type Topic, topic } from '@ottla/client'
import {
  type KStream,
  type StreamsBuilder,
  type Topology,
  TopologyRunner,
  type TopologyRunnerOptions,
} from '@ottla/streams'
import type { Row } from '../plan/row.ts'

/** Rows never leave the process, so they are serialized as numeric handles. */
class RowHandles implements Serde<Row> {
  readonly #rows = new Map<string, Row>()
  #nextHandle = 0

  serialize(row: Row): string {
    const handle = String(this.#nextHandle++)
    this.#rows.set(handle, row)
    return handle
  }

  deserialize(bytes: Buffer): Row {
    const handle = bytes.toString()
    const row = this.#rows.get(handle)!
    this.#rows.delete(handle)
    return row
  }
}

const handles = new RowHandles()

function localTopic(name: string): Topic<string, Row> {
  return topic(name, { key: string(), value: handles })
}

export function localRows(builder: StreamsBuilder, at: number): KStream<string, Row> {
  return builder.stream(localTopic(`source-${at}`))
}

/**
 * Runs a topology inside this process, with its state in memory, so a query creates no topics and no group, and leaves
 * nothing behind.
 */
export class LocalTopology {
  readonly #runner: TopologyRunner

  constructor(topology: Topology, options: Omit<TopologyRunnerOptions, 'now'> = {}) {
    // Queries use only the times of their rows.
    this.#runner = new TopologyRunner(topology, { ...options, now: () => 0 })
  }

  /** Feeds a row to the source at index `at`. `partitionTime` is the newest time before it in its partition. */
  async process(at: number, row: Row, partitionTime = -1): Promise<void> {
    const key = row.id === null ? null : Buffer.from(row.id)
    const record = {
      key,
      value: Buffer.from(handles.serialize(row)),
      timestamp: row.time,
      headers: {},
    }
    if (partitionTime > row.time) await this.#runner.processOutOfOrder(`source-${at}`, record, partitionTime)
    else await this.#runner.process(`source-${at}`, record)
  }

  releaseHistory(): void {
    this.#runner.releaseHistory()
  }

  advanceWatermark(time: number, pause: () => Promise<void>): Promise<void> {
    return this.#runner.advanceWatermarks(time, pause)
  }
}
