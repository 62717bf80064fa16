import { CONFIG_OPTION } from '@ottla/base'

/** This node is not a voter, and knows no other controller. The message says what to do. */
export class NotVoterError extends Error {
  override name = 'NotVoterError'
}

/** The directory is not formatted, or it is formatted for another node. The message says what to do. */
export class NotFormattedError extends Error {
  override name = 'NotFormattedError'
}

/** A snapshot, a control record or `quorum-state` cannot be read, so the metadata would be incomplete. */
export class DamagedMetadataError extends Error {
  override name = 'DamagedMetadataError'
}

/** The quorum leader's log has diverged from this node's committed records. The node stops and keeps its metadata. */
export class DivergedMetadataError extends Error {
  override name = 'DivergedMetadataError'

  constructor(reason: string) {
    super(
      `${reason}. There are two clusters with one id, perhaps because controllers were started with empty disks. This node keeps its metadata and its partitions, and stops. If its metadata is the right one, stop all nodes and run \`ottla storage recover-quorum ${CONFIG_OPTION}\` on a controller that has it. If the others are right, run \`ottla storage reset-metadata ${CONFIG_OPTION}\` here`,
    )
  }
}
