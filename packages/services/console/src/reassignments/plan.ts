/** What a plan changes for each broker. */
import { afterMoves, type ClusterLayout, copiedBytes, type PlacedPartition, type Plan } from '@ottla/client/moves'
import type { BrokerLoad, MovePlan } from '../api-types.ts'

export function summarizePlan({ brokers, partitions: before }: ClusterLayout, { moves, problems }: Plan): MovePlan {
  const after = afterMoves(before, moves)
  return {
    problems: problems.map(({ message }) => message),
    moves: moves.map(({ topic, partition, leader, replicas, movingTo, target }) => ({
      topic,
      partition,
      leader: leader < 0 ? null : leader,
      replicas,
      ...(movingTo !== undefined && { movingTo }),
      target,
    })),
    bytes: String(moves.reduce((sum, move) => sum + copiedBytes(move), 0)),
    brokers: brokers.map(({ id, rack }) => ({ id, rack, before: loadOf(id, before), after: loadOf(id, after) })),
  }
}

function loadOf(id: number, partitions: readonly PlacedPartition[]): BrokerLoad {
  const own = partitions.filter(({ replicas }) => replicas.includes(id))
  return {
    leads: partitions.filter(({ leader }) => leader === id).length,
    replicas: own.length,
    bytes: String(own.reduce((sum, { bytes }) => sum + bytes, 0)),
  }
}
