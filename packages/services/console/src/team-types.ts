/**
 * The responses of the API about shared filters and redrives. This file must not import anything except other types of
 * the API.
 */

export interface NamedFilter {
  readonly name: string
  readonly filter: string
}

export interface SharedFilters {
  /** Sorted by name. */
  readonly filters: readonly NamedFilter[]
  /** Why the filters cannot be read. Then the list is empty. */
  readonly problem: string | null
}

/** Somebody has sent records of a dead letter topic back. */
export interface Redrive {
  readonly id: string
  /** When it began, in ms since 1970. */
  readonly time: number
  /** null if the console has no login. */
  readonly user: string | null
  /** `started`: it still runs, or its console has ended. `stopped`: it was cancelled, or has failed. */
  readonly state: 'started' | 'stopped' | 'done'
  /** 0 while the state is `started`. */
  readonly sent: number
  /** The choice of the user, in whole sentences. */
  readonly what: string
  /**
   * The origin and the reason of the records, each pair as a JSON list. null if they can have any reason. Empty for a
   * single record.
   */
  readonly reasons: readonly string[] | null
  /** True if the dead letter topic can still have some of the records. */
  readonly isStillHere: boolean
}

export interface Redrives {
  /** The newest is the first. */
  readonly redrives: readonly Redrive[]
  /** Why they cannot be read. Then the list is empty. */
  readonly problem: string | null
}
