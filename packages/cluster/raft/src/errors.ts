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
