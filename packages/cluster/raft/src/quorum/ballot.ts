/** The votes of one election. */
export class Ballot {
  /** The response of each voter. null if it has not answered yet. */
  readonly votes: Map<number, boolean | null> = new Map()

  /** The node must be one of the voters. It votes for itself. */
  constructor(voterIds: readonly number[], ownId: number) {
    for (const id of voterIds) this.votes.set(id, id === ownId ? true : null)
  }

  /** Answers of nodes that are not voters are ignored. */
  record(voterId: number, granted: boolean): void {
    if (this.votes.has(voterId)) this.votes.set(voterId, granted)
  }

  /** Voters that have not answered yet. */
  get open(): number[] {
    return this.#idsOf(null)
  }

  get granting(): number[] {
    return this.#idsOf(true)
  }

  get isWon(): boolean {
    return this.granting.length >= this.#majority
  }

  /** True if there is no majority even if all other voters say yes. */
  get isLost(): boolean {
    return this.granting.length + this.open.length < this.#majority
  }

  get #majority(): number {
    return Math.floor(this.votes.size / 2) + 1
  }

  #idsOf(wanted: boolean | null): number[] {
    return [...this.votes].filter(([, vote]) => vote === wanted).map(([id]) => id)
  }
}
