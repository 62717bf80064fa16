/** What a plan changes for each broker. */
import type { ClusterDescription } from '@ottla/client'
import { copiedBytes, type Move, nameOf, type PlacedPartition } from '@ottla/client/moves'
import type { BrokerLoad, MovePlan } from '../api-types.ts'

export function summarizePlan(
  brokers: ClusterDescription['brokers'],
  before: readonly PlacedPartition[],
  moves: readonly Move[],
): MovePlan {
  const targets = new Map(moves.map((move) => [nameOf(move), move.target]))
  const after = before.map((partition): PlacedPartition => {
    const replicas = targets.get(nameOf(partition))
    return replicas === undefined ? partition : { ...partition, replicas, leader: replicas[0]! }
  })
  return {
    moves: moves.map(({ topic, partition, leader, replicas, target }) => ({
      topic,
      partition,
      leader: leader < 0 ? null : leader,
      replicas,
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
