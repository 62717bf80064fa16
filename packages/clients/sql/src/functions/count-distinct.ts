import { assert } from '@ottla/base'
import type { Value } from '../language/syntax.ts'
import type { DistinctSets, SetHandle } from './distinct-sets.ts'
import { identityOf } from './json.ts'

/** A group keeps its values in its own state up to these limits, which saves most groups any further rows. */
const MAX_INLINE_VALUES = 16
const MAX_INLINE_LENGTH = 256

type State = Value[] | SetHandle | { readonly merged: readonly State[] }

/** A merge of sessions has no access to the sets. The record that caused it is added next, which completes it. */
export function mergeDistinct(state: Value, other: Value): Value {
  return { merged: [state, other] }
}

export function addDistinct(state: Value, value: Value, sets?: DistinctSets): Value {
  assert(sets !== undefined, 'count_distinct has a store')
  sets.sweep()
  const values = new Map<string, Value>()
  let set: SetHandle | null = null
  for (const part of partsOf(state as State)) {
    if (Array.isArray(part)) {
      for (const item of part) values.set(identityOf(item), item)
    } else {
      set = set === null ? part : sets.union(set, part)
    }
  }
  if (value !== null) values.set(identityOf(value), value)
  if (set === null && values.size <= MAX_INLINE_VALUES && [...values.keys()].join('').length <= MAX_INLINE_LENGTH) {
    return [...values.values()]
  }
  set = set === null ? sets.create() : sets.renew(set)
  for (const identity of values.keys()) set = sets.add(set, identity)
  return set
}

export function distinctCount(state: Value): number {
  return Array.isArray(state) ? state.length : (state as SetHandle).size
}

function partsOf(state: State): (Value[] | SetHandle)[] {
  return 'merged' in state ? state.merged.flatMap(partsOf) : [state]
}
