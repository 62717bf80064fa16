/** Counts recent records per partition. A full history for each partition would need too much memory. */
import type { ClusterSnapshot, TopicState } from './snapshot.ts'

const STEP_MS = 300_000

type OffsetSnapshot = Pick<ClusterSnapshot, 'time' | 'topics'>

/** Keeps two snapshots, and counts from the older one, which is five to ten minutes old. */
export class PartitionWrites {
  #older: OffsetSnapshot | null = null
  #newer: OffsetSnapshot | null = null

  update({ time, topics }: OffsetSnapshot): void {
    if (this.#newer !== null && time - this.#newer.time < STEP_MS) return
    this.#older = this.#newer ?? { time, topics }
    this.#newer = { time, topics }
  }

  /** Call it only after the first `update`. */
  of({ info, ends }: TopicState): { since: number; byPartition: (number | null)[] } {
    const { time, topics } = this.#older!
    const old = topics.get(info.name)
    const byPartition = info.partitions.map(({ index }) => {
      const isNew = old?.info.id !== info.id || index >= old.info.partitions.length
      const from = isNew ? 0 : old.ends.get(index)
      const to = ends.get(index)
      return from === undefined || to === undefined ? null : Math.max(0, to - from)
    })
    return { since: time, byPartition }
  }
}
