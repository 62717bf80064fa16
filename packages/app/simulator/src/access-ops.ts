/** The only change to a user's access during a run. It is repeated until it is acknowledged. */
export interface AccessChangeOp {
  readonly kind: 'access-change'
  readonly user: string
}

/** A login with the user's original password, and an authorized request. The outcome is `refused` if either fails. */
export interface AccessOp {
  readonly kind: 'access'
  readonly user: string
  readonly hadAccess: boolean
  /** True after the final restart of all nodes. */
  readonly isFinal: boolean
}
