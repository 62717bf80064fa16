/**
 * `min`, `max` and `count(distinct)` over a table, which must remember all values of a group in order to retract one.
 * As in RisingWave's materialized input state, each value is a row of a sorted store, so no update reads a whole group.
 */
import { SqlError } from '../errors.ts'
import type { Value } from '../language/syntax.ts'
import { BIGINT, isNested, type SqlType, typeText } from '../types/type.ts'
import type { Aggregate } from './aggregates.ts'
import { digestOf, type SetStore } from './distinct-sets.ts'
import { equalityKey, parseTyped, stringifyTyped } from './json.ts'
import { reverseOrder, sortKey } from './sort-key.ts'
import { parseTime } from './time.ts'

type Entry = readonly [count: number, value: Value]

/** The values of one aggregate in one group. */
export class Multiset {
  readonly #store: SetStore
  readonly #prefix: string

  constructor(store: SetStore, groupKey: string, aggregateIndex: number) {
    this.#store = store
    this.#prefix = JSON.stringify([digestOf(groupKey), aggregateIndex])
  }

  /** Returns true if the member is new. */
  add(member: string, value: Value): boolean {
    const [count] = this.#get(this.#prefix + member)
    this.#store.put(this.#prefix + member, stringifyTyped([count + 1, value]))
    return count === 0
  }

  /** Returns true if this was the member's last occurrence. */
  remove(member: string): boolean {
    const [count, value] = this.#get(this.#prefix + member)
    this.#store.put(this.#prefix + member, count > 1 ? stringifyTyped([count - 1, value]) : null)
    return count === 1
  }

  /** The value of the lowest member, or null. */
  first(): Value {
    const [key] = this.#store.keys(this.#prefix, 1)
    return key === undefined ? null : this.#get(key)[1]
  }

  #get(key: string): Entry {
    const text = this.#store.get(key)
    return text === null ? [0, null] : (parseTyped(text) as Entry)
  }
}

/** Only sessions are merged, and a table has none. */
const OVER_TABLE = { needsStore: true, merge: (state: Value) => state, result: (state: Value) => state }

export const retractableDistinctCount: Aggregate = {
  ...OVER_TABLE,
  type: BIGINT,
  initial: () => 0,
  add: (count, value, stores) => Number(count) + Number(stores!.multiset!.add(digestOf(equalityKey(value)), null)),
  remove: (count, value, stores) => Number(count) - Number(stores!.multiset!.remove(digestOf(equalityKey(value)))),
}

export function retractableExtreme(name: 'min' | 'max', type: SqlType, isInferred: boolean): Aggregate {
  if (isNested(type)) throw new SqlError(`${name} over a table does not support ${typeText(type)}`)
  const memberOf = (value: Value): string => {
    // JSON has no temporal types, so such strings are compared as times.
    const time = isInferred && typeof value === 'string' ? parseTime(value) : null
    const key = (time === null ? '' : sortKey(time)) + sortKey(value)
    return name === 'min' ? key : reverseOrder(key)
  }
  return {
    ...OVER_TABLE,
    type,
    initial: () => null,
    add: (extreme, value, stores) => {
      const member = memberOf(value)
      return stores!.multiset!.add(member, value) && (extreme === null || member < memberOf(extreme)) ? value : extreme
    },
    remove: (extreme, value, stores) => {
      const member = memberOf(value)
      return stores!.multiset!.remove(member) && member === memberOf(extreme) ? stores!.multiset!.first() : extreme
    },
  }
}
