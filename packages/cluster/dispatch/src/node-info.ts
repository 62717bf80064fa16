/** The node identity and features for ApiVersions, on brokers and controllers. */
export interface NodeInfo {
  readonly nodeId: number
  readonly clusterId: string
  /** The cluster's features that this node knows now, including `kraft.version`. */
  finalizedFeatures(): FinalizedFeatures
}

export interface FinalizedFeatures {
  /** Offset of the last metadata record that these levels include; -1 before the first record. */
  readonly epoch: number
  /** Name and level of each feature. Level 0 means that the feature is off. */
  readonly levels: readonly (readonly [name: string, level: number])[]
}
