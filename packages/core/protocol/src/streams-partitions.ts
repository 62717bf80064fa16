/**
 * Decides how many partitions the internal topics of a Streams application need. Clients create these topics and
 * brokers check them, so both must use this algorithm, which is also that of Java's.
 */

import { maxOf } from '@ottla/base/arrays'
import type { StreamsGroupTopologyValueSubtopology as Subtopology } from './generated/index.ts'

export class PartitionCountError extends Error {
  override name = 'PartitionCountError'
  /** The joined topics whose counts differ. Empty if the topology is invalid regardless of its topics. */
  readonly counts: ReadonlyMap<string, number>

  constructor(message: string, counts: ReadonlyMap<string, number> = new Map()) {
    super(message)
    this.counts = counts
  }
}

type PartitionCountLookup = (topic: string) => number | null

/**
 * Returns the number of partitions by topic, for repartition topics and changelog topics. `existing` returns the number
 * of partitions of a topic that exists. Throws PartitionCountError.
 */
export function streamsPartitionCounts(
  subtopologies: readonly Subtopology[],
  existing: PartitionCountLookup,
): Map<string, number> {
  const counts = repartitionCounts(subtopologies, existing)
  const countOf: PartitionCountLookup = (topic) => existing(topic) ?? counts.get(topic) ?? null
  for (const subtopology of subtopologies) {
    for (const topics of copartitionedTopics(subtopology)) alignCounts(topics, subtopologies, countOf, counts)
  }
  for (const subtopology of subtopologies) {
    for (const { name } of subtopology.stateChangelogTopics) counts.set(name, streamsTaskCount(subtopology, countOf))
  }
  return counts
}

/** A subtopology has as many tasks as its largest source topic has partitions. */
export function streamsTaskCount(subtopology: Subtopology, countOf: PartitionCountLookup): number {
  const sources = streamsSourcesOf(subtopology)
  if (sources.length === 0) {
    throw new PartitionCountError(`No source topics found for subtopology ${subtopology.subtopologyId}`)
  }
  return maxOf(sources.map((topic) => countOf(topic) ?? 0))
}

export function streamsSourcesOf({ sourceTopics, repartitionSourceTopics }: Subtopology): string[] {
  return [...sourceTopics, ...repartitionSourceTopics.map(({ name }) => name)]
}

/** A repartition topic without a fixed partition count inherits the largest count of its upstream topics. */
function repartitionCounts(subtopologies: readonly Subtopology[], existing: PartitionCountLookup): Map<string, number> {
  const sources = subtopologies.flatMap(({ repartitionSourceTopics }) => repartitionSourceTopics)
  const counts = new Map(sources.flatMap(({ name, partitions }) => (partitions === 0 ? [] : [[name, partitions]])))
  for (let unresolved = 1, lastUnresolved = 0; unresolved > 0 && unresolved !== lastUnresolved;) {
    lastUnresolved = unresolved
    unresolved = 0
    for (const subtopology of subtopologies) {
      for (const sink of subtopology.repartitionSinkTopics) {
        if (counts.has(sink)) continue
        const { sourceTopics, repartitionSourceTopics } = subtopology
        const upstreamCounts = [
          ...repartitionSourceTopics.map(({ name }) => counts.get(name) ?? 0),
          ...sourceTopics.map((topic) => existing(topic) ?? 0),
        ]
        const count = Math.max(0, maxOf(upstreamCounts))
        if (count > 0) counts.set(sink, count)
        else unresolved++
      }
    }
    if (unresolved > 0 && unresolved === lastUnresolved) {
      throw new PartitionCountError(
        'Failed to compute number of partitions for all repartition topics. There may be loops in the topology that cannot be resolved.',
      )
    }
  }
  if (sources.some(({ name }) => !counts.has(name))) {
    throw new PartitionCountError(
      'Failed to compute number of partitions for all repartition topics, because a repartition source topic is never used as a sink topic.',
    )
  }
  return counts
}

/** Returns the sets of topics that one task reads together, for example for a join. */
function copartitionedTopics({ copartitionGroups, sourceTopics, repartitionSourceTopics }: Subtopology): string[][] {
  return copartitionGroups.map((group) => [
    ...new Set([
      ...group.sourceTopics.map((i) => sourceTopics[i] ?? throwInvalidTopicIndex(i)),
      ...group.repartitionSourceTopics.map((i) => repartitionSourceTopics[i]?.name ?? throwInvalidTopicIndex(i)),
    ]),
  ])
}

/** Enforces co-partitioning. Repartition topics without a fixed partition count adopt that of the other topics. */
function alignCounts(
  topics: readonly string[],
  subtopologies: readonly Subtopology[],
  countOf: PartitionCountLookup,
  counts: Map<string, number>,
): void {
  if (topics.length === 0) return
  const repartition = subtopologies.flatMap(({ repartitionSourceTopics }) => repartitionSourceTopics)
  const fixed = new Set(repartition.flatMap(({ name, partitions }) => (partitions === 0 ? [] : [name])))
  const internal = topics.filter((topic) => repartition.some(({ name }) => name === topic))
  const external = topics.filter((topic) => !internal.includes(topic))
  const referenceTopics = external.length > 0 ? external : internal.filter((topic) => fixed.has(topic))
  const distinctCounts = [...new Set(referenceTopics.map((topic) => countOf(topic) ?? 0))]
  const mismatch = (message: string, involved: readonly string[]): PartitionCountError =>
    new PartitionCountError(message, new Map(involved.map((topic) => [topic, countOf(topic) ?? 0])))
  if (distinctCounts.length > 1) {
    const list = referenceTopics.toSorted().map((topic) => `${topic}=${countOf(topic)}`)
    throw mismatch(
      `Following topics do not have the same number of partitions: [{${list.join(', ')}}]`,
      referenceTopics,
    )
  }
  const count = distinctCounts[0] ?? maxOf(internal.map((topic) => countOf(topic) ?? 0))
  for (const topic of internal) {
    if (fixed.has(topic) && countOf(topic) !== count) {
      throw mismatch(
        `Number of partitions [${countOf(topic)}] of repartition topic [${topic}] doesn't match number of partitions [${count}] of the source topic.`,
        [topic, ...external],
      )
    }
    counts.set(topic, count)
  }
}

function throwInvalidTopicIndex(index: number): never {
  throw new PartitionCountError(
    `A copartition group references topic index ${index}, but the subtopology has fewer topics.`,
  )
}
