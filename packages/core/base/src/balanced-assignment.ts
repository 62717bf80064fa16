/** An item to assign to exactly one member. */
export interface Shared {
  /** The indexes of the eligible members. */
  readonly takers: readonly number[]
  /** The current owner, or -1. */
  readonly owner: number
}

/**
 * Computes a balanced, sticky assignment among `count` members. Returns each item's member, or -1 if it has no
 * candidates.
 */
export function assignBalanced(items: readonly Shared[], count: number): number[] {
  const owners = items.map(({ owner }) => owner)
  const shares: number[][] = Array.from({ length: count }, () => [])
  for (const [item, owner] of owners.entries()) shares[owner]?.push(item)
  const least = ({ takers }: Shared): number =>
    takers.reduce((best, taker) => (shares[taker]!.length < shares[best]!.length ? taker : best), takers[0] ?? -1)
  const give = (item: number, taker: number): void => {
    owners[item] = taker
    shares[taker]?.push(item)
  }
  const free = [...owners.keys()].filter((item) => owners[item] === -1)
  // Assign the most constrained items first.
  free.sort((a, b) => items[a]!.takers.length - items[b]!.takers.length)
  for (const item of free) give(item, least(items[item]!))
  // Move items to less loaded members until no move improves the balance.
  for (let moved = true; moved; ) {
    moved = false
    const fewest = Math.min(...shares.map(({ length }) => length))
    for (const share of [...shares].sort((a, b) => b.length - a.length)) {
      for (let i = share.length - 1; i >= 0 && share.length > fewest + 1; i--) {
        const taker = least(items[share[i]!]!)
        if (shares[taker]!.length >= share.length - 1) continue
        give(share.splice(i, 1)[0]!, taker)
        moved = true
      }
    }
  }
  return owners
}
