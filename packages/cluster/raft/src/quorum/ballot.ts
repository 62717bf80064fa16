/** The votes of one election. */
export class Ballot {
  /** The vote of each voter, or null if it has not responded yet. */
  readonly votes: Map<number, boolean | null> = new Map()
  readonly #distrusted = new Set<number>()

  /** The node must be one of the voters. It votes for itself. */
  constructor(voterIds: readonly number[], ownId: number) {
    for (const id of voterIds) this.votes.set(id, id === ownId ? true : null)
  }

  /** Ignores responses from nodes that are not voters. */
  record(voterId: number, granted: boolean): void {
    if (this.votes.has(voterId)) this.votes.set(voterId, granted)
  }

  /** The vote of a node that has lost records counts only in a unanimous ballot, where no other log can be ahead. */
  distrust(voterId: number): void {
    this.#distrusted.add(voterId)
  }

  /** Voters that have not responded yet. */
  get pendingVoters(): number[] {
    return this.#votersWith(null)
  }

  get granting(): number[] {
    return this.#votersWith(true)
  }

  get isWon(): boolean {
    return this.isUnanimous || this.granting.filter((id) => !this.#distrusted.has(id)).length >= this.#majority
  }

  get isUnanimous(): boolean {
    return this.granting.length === this.votes.size
  }

  /** True if a majority is out of reach even if all remaining voters grant their vote. */
  get isLost(): boolean {
    return this.granting.length + this.pendingVoters.length < this.#majority
  }

  get #majority(): number {
    return Math.floor(this.votes.size / 2) + 1
  }

  #votersWith(outcome: boolean | null): number[] {
    return [...this.votes].filter(([, vote]) => vote === outcome).map(([id]) => id)
  }
}
