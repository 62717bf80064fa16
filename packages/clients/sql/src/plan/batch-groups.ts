import type { Processor } from '@ottla/streams'
import { DistinctSets } from '../functions/distinct-sets.ts'
import { sizeOf } from '../run/size.ts'
import type { Contribution, Grouping, GroupState } from './group.ts'
import type { Result, Rows, Window } from './row.ts'

interface Options {
  readonly grouping: Grouping
  /** null if the row belongs to no group. */
  readonly contributionOf: (rows: Rows) => Contribution | null
  readonly windows: { windowsFor(timestamp: number): readonly Window[] } | null
  /** Receives the estimated growth of the state, in bytes. */
  readonly onStateChange: ((bytes: number) => void) | undefined
}

interface Group {
  readonly key: string
  readonly window: Window | undefined
  state: GroupState
}

/**
 * The groups of a stream that is read once. Only their final states are shown, so they stay plain objects, and need
 * neither a store nor a result for each record.
 */
export class BatchGroups implements Iterable<Group> {
  readonly #options: Options
  readonly #groups = new Map<string, Group>()
  readonly #sets: DistinctSets | undefined

  constructor(options: Options) {
    this.#options = options
    this.#sets = options.grouping.needsStore ? setsInMemory(options.onStateChange) : undefined
  }

  /** Consumes the rows, and forwards nothing. */
  readonly processor: Processor<string, Rows, string, Result> =
    () =>
    ({ value, timestamp }) => {
      const { grouping, contributionOf, windows } = this.#options
      const found = contributionOf(value)
      if (found === null) return
      const contribution = this.#sets === undefined ? found : { ...found, sets: this.#sets }
      const key = grouping.exactKeyOf(contribution.values)
      if (windows === null) return this.#add(key, key, undefined, contribution)
      for (const window of windows.windowsFor(timestamp)) this.#add(`${window.start} ${key}`, key, window, contribution)
    };

  /** In the order of their first records. Removes each group, so that its result can take its memory. */
  *[Symbol.iterator](): Iterator<Group> {
    for (const [id, group] of this.#groups) {
      this.#groups.delete(id)
      this.#options.onStateChange?.(-sizeOf(group))
      yield group
    }
  }

  #add(id: string, key: string, window: Window | undefined, contribution: Contribution): void {
    const { grouping, onStateChange } = this.#options
    let group = this.#groups.get(id)
    if (group === undefined) {
      group = { key, window, state: grouping.initial() }
      this.#groups.set(id, group)
      onStateChange?.(sizeOf(group))
    }
    const old = group.state
    group.state = grouping.change('add', key, contribution, old)
    onStateChange?.(sizeOf(group.state) - sizeOf(old))
  }
}

/** Without sessions or expiry, sets are never listed or removed. */
function setsInMemory(onStateChange: Options['onStateChange']): DistinctSets {
  const entries = new Map<string, string | null>()
  const put = (key: string, value: string | null): void => {
    entries.set(key, value)
    onStateChange?.(sizeOf(key))
  }
  return new DistinctSets({ get: (key) => entries.get(key) ?? null, put, keys: () => [], isExpired: () => false }, null)
}
