/**
 * The responses of the API about shared filters. This file must not import anything except other types of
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
