/** Something that exactly one taker gets. */
export interface Shared {
  /** The numbers of the takers that may get it. */
  readonly takers: readonly number[]
  /** The taker that has it now. -1 if there is none. */
  readonly owner: number
}

/**
 * Gives each item to one of its takers. All takers get about the same number of items, and few items move. `count` is
 * the number of takers. Returns the taker of each item, or -1 if an item has no takers.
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
  // Begin with items that few takers may get, because they have the least choice.
  free.sort((a, b) => items[a]!.takers.length - items[b]!.takers.length)
  for (const item of free) give(item, least(items[item]!))
  // Move items from takers with many to takers with few, until no move improves the balance.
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
