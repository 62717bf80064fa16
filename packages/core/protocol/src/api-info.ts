/** The properties of an API besides its messages. */

import type { AnyMessageType } from './message-type.ts'

export interface VersionRange {
  readonly min: number
  readonly max: number
}

export interface ApiInfo {
  readonly key: number
  readonly name: string
  readonly listeners: readonly string[]
  /** null if Kafka has removed all versions. */
  readonly request: AnyMessageType | null
  readonly response: AnyMessageType | null
  /**
   * The versions that ApiVersions announces on a broker's listener. null: the API is not announced. Produce is
   * announced from version 0, but versions 0-2 are rejected.
   */
  readonly broker: VersionRange | null
  /** Like `broker`, with unstable versions enabled. */
  readonly brokerUnstable: VersionRange | null
  /** The versions that ApiVersions announces on a controller's listener. */
  readonly controller: VersionRange | null
  /** All versions of the messages. */
  readonly versions: VersionRange | null
  readonly latestUnstable: boolean
  /** The first version with compact types and tagged fields. `Infinity` if there is none. */
  readonly flexibleSince: number
  /** True if a broker forwards the request to the active controller. */
  readonly forwardable: boolean
  /** True if the request needs the permission ClusterAction. */
  readonly clusterAction: boolean
}
