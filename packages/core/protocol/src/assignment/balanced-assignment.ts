import { minOf } from '@ottla/base/arrays'

/** An item to assign to exactly one member. */
export interface AssignableItem {
  /** The indexes of the eligible members. */
  readonly candidates: readonly number[]
  /** The current owner, or -1. */
  readonly owner: number
}

/**
 * Computes a balanced, sticky assignment among `count` members. Returns each item's member, or -1 if it has no
 * candidates.
 */
export function assignBalanced(items: readonly AssignableItem[], count: number): number[] {
  const owners = items.map(({ owner }) => owner)
  const assignments: number[][] = Array.from({ length: count }, () => [])
  for (const [item, owner] of owners.entries()) assignments[owner]?.push(item)
  const leastLoaded = ({ candidates }: AssignableItem): number =>
    candidates.reduce(
      (best, assignee) => (assignments[assignee]!.length < assignments[best]!.length ? assignee : best),
      candidates[0] ?? -1,
    )
  const assign = (item: number, assignee: number): void => {
    owners[item] = assignee
    assignments[assignee]?.push(item)
  }
  const unassigned = [...owners.keys()].filter((item) => owners[item] === -1)
  // Assign the most constrained items first.
  unassigned.sort((a, b) => items[a]!.candidates.length - items[b]!.candidates.length)
  for (const item of unassigned) assign(item, leastLoaded(items[item]!))
  // Move items to less loaded members until no move improves the balance.
  for (let moved = true; moved;) {
    moved = false
    const minLoad = minOf(assignments.map(({ length }) => length))
    for (const share of [...assignments].sort((a, b) => b.length - a.length)) {
      for (let i = share.length - 1; i >= 0 && share.length > minLoad + 1; i--) {
        const assignee = leastLoaded(items[share[i]!]!)
        if (assignments[assignee]!.length >= share.length - 1) continue
        assign(share.splice(i, 1)[0]!, assignee)
        moved = true
      }
    }
  }
  return owners
}
