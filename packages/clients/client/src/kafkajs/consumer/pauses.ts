import { addToGroup } from '@ottla/base'
import type { TopicPartition } from '../../engine/call-leaders.ts'
import type { TopicPartitions } from '../types/offsets.ts'

type Selection = readonly { readonly topic: string; readonly partitions?: readonly number[] }[]

/**
 * The paused topics and partitions. A partition stays paused when it moves to another member and back. If a whole topic
 * is paused, this includes partitions that the consumer gets later.
 */
export class Pauses {
  /** By topic: whether the whole topic is paused, and the partitions that are exceptions. */
  readonly #topics = new Map<string, { readonly all: boolean; readonly exceptions: Set<number> }>()

  has({ topic, partition }: TopicPartition): boolean {
    const found = this.#topics.get(topic)
    return found !== undefined && found.all !== found.exceptions.has(partition)
  }

  change(selection: Selection, paused: boolean): void {
    for (const { topic, partitions } of selection) {
      if (partitions === undefined) {
        this.#topics.set(topic, { all: paused, exceptions: new Set() })
        continue
      }
      const known = this.#topics.get(topic) ?? { all: false, exceptions: new Set() }
      this.#topics.set(topic, known)
      for (const partition of partitions) {
        if (known.all === paused) known.exceptions.delete(partition)
        else known.exceptions.add(partition)
      }
    }
  }

  /** Returns the paused partitions in `assignment`. */
  among(assignment: readonly TopicPartition[]): TopicPartitions[] {
    const topics = new Map<string, number[]>()
    for (const assigned of assignment) {
      if (this.has(assigned)) addToGroup(topics, assigned.topic, assigned.partition)
    }
    return Array.from(topics, ([topic, partitions]) => ({ topic, partitions: partitions.sort((a, b) => a - b) }))
  }
}
