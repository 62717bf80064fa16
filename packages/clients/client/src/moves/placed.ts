import type { Admin } from '../admin/admin.ts'
import { nameOf, type PlacedPartition } from './plan.ts'

/** Returns the current replicas and size of every partition, as input for a reassignment plan. */
export async function fetchPlacedPartitions({ topics, cluster, replicas }: Admin): Promise<PlacedPartition[]> {
  const [all, directories, moving] = await Promise.all([
    topics.list({ internal: true }),
    cluster.logDirectories(),
    replicas.reassignments(),
  ])
  const moves = new Map(moving.map((move) => [nameOf(move), move]))
  const sizes = new Map<string, number>()
  for (const replica of directories.flatMap((directory) => directory.replicas)) {
    sizes.set(nameOf(replica), Math.max(replica.bytes, sizes.get(nameOf(replica)) ?? 0))
  }
  return all.flatMap(({ name: topic, partitions }) =>
    partitions.map(({ index: partition, replicas: current, leader, isr }): PlacedPartition => {
      const name = nameOf({ topic, partition })
      const placed = { topic, partition, replicas: current, leader, isr, bytes: sizes.get(name) ?? 0 }
      const move = moves.get(name)
      if (move === undefined) return placed
      const without = (left: readonly number[]): number[] => move.replicas.filter((id) => !left.includes(id))
      return { ...placed, replicas: without(move.adding), movingTo: without(move.removing) }
    }),
  )
}
