/** The part of KafkaJS's internal `Cluster` from which APM agents read the cluster id. */
export class ClusterView {
  readonly brokerPool: { metadata: { clusterId: string } | null; refreshMetadata(): unknown } = {
    metadata: null,
    // New Relic wraps this method, and reads `metadata` after each call.
    refreshMetadata: () => {},
  }

  update(clusterId: string | null): void {
    if (clusterId === null) return
    this.brokerPool.metadata = { clusterId }
    this.brokerPool.refreshMetadata()
  }
}

/** The view of each producer and consumer. */
export const clusterViews: WeakMap<object, ClusterView> = new WeakMap()
