/** One request of a client that tests single rules of the coordinators. Each request is sent once. */

export type ProbeStep =
  | 'init'
  | 'produce'
  | 'commit-offset'
  | 'commit-offset-in-transaction'
  | 'fetch-offset'
  | 'fetch-stable-offset'
  | 'commit'
  | 'abort'
  | 'old-marker'
  | 'heartbeat'
  | 'delete-group'

export interface ProbeOp {
  readonly kind: 'probe'
  readonly step: ProbeStep
  /** The id of the group. Clients with transactions also use it as their transactional id. */
  readonly subject: string
  /** The transaction's number, which is also the offset that it commits. For a fetch, the returned offset or -1. */
  number: number
}
