import type { Serde } from '@ottla/client'
import type { Value } from '../language/syntax.ts'
import type { Contribution, GroupState } from './group.ts'
import { contributionSerde, groupStateSerde, sourceSerdes } from './row-serdes.ts'

/** How a persistent query stores its state. A query keeps the layout with which it was created. */
export interface StateLayout {
  readonly sourceSerdes: typeof sourceSerdes
  readonly contributionSerde: Serde<Contribution>
  /** Receives the initial state of each aggregate. */
  readonly groupStateSerde: (initial: readonly Value[]) => Serde<GroupState>
  /** See moved-keys.ts. */
  readonly tracksMovedKeys: boolean
  /** True if `Row.id` is always the bytes of the key, even in a table. */
  readonly identifiesRowsByBytes: boolean
  /** False if rows with a null in `group by` belong to no group. Counting only the later ones would be wrong. */
  readonly hasNullGroups: boolean
}

export const CURRENT_LAYOUT: StateLayout = {
  sourceSerdes,
  contributionSerde,
  groupStateSerde: () => groupStateSerde,
  tracksMovedKeys: true,
  identifiesRowsByBytes: false,
  hasNullGroups: true,
}
