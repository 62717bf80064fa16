import type { FetchRequest } from './generated/index.ts'

/** The node id that a Fetch request claims, or -1 for a consumer. Version 15 moved it to `replicaState` (KIP-903). */
export function fetchingReplicaId({ replicaId, replicaState }: FetchRequest): number {
  return Math.max(replicaId, replicaState.replicaId)
}
