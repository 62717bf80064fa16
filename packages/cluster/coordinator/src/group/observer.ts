/** Receives group events for metrics. Runs inside shard operations, so it must be fast and must not throw. */
export interface GroupObserver {
  /** A generation has its assignment, and the record is committed. */
  rebalanceCompleted(groupId: string, generation: number, memberCount: number): void
  offsetsCommitted(count: number): void
  offsetsExpired(count: number): void
  offsetsDeleted(count: number): void
}

export const silentObserver: GroupObserver = {
  rebalanceCompleted: () => {},
  offsetsCommitted: () => {},
  offsetsExpired: () => {},
  offsetsDeleted: () => {},
}
