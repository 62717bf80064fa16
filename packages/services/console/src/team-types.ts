/** API types for shared filters and the catalog. This file may import only other API types. */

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

/** An empty value means that it is not set. */
export interface TopicEntry {
  readonly topic: string
  readonly owner: string
  readonly description: string
  readonly tags: readonly string[]
}

export interface Catalog {
  /** Sorted by topic. */
  readonly entries: readonly TopicEntry[]
  /** Why the catalog cannot be read. Then the list is empty. */
  readonly problem: string | null
}
