import { type BrokerSlot, type Entry, ledBy, type Placement } from './placement.ts'

/**
 * The second replica takes over when a leader fails. This orders the followers of the partitions that change anyway,
 * so that a failed broker's leaderships are shared among the others.
 */
export function* spreadSuccessors(placement: Placement, entries: readonly Entry[]): Generator<void, void> {
  const counts = new Map<string, number>()
  const keyOf = (leader: BrokerSlot, successor: BrokerSlot): string => `${leader.id} ${successor.id}`
  const countOf = (leader: BrokerSlot, successor: BrokerSlot): number => counts.get(keyOf(leader, successor)) ?? 0
  const record = ({ target: [leader, successor] }: Entry): void => {
    if (successor !== undefined) counts.set(keyOf(leader!, successor), countOf(leader!, successor) + 1)
  }
  const changing: Entry[] = []
  for (const entry of entries) {
    if (entry.reason !== null && entry.target.length > 2) changing.push(entry)
    else record(entry)
    yield
  }
  for (const entry of changing) {
    const leader = entry.target[0]!
    const followers = entry.target.slice(1)
    const successor = followers.reduce((best, next) => (countOf(leader, next) < countOf(leader, best) ? next : best))
    placement.assign(entry, [leader, ...ledBy(followers, successor)], entry.reason!)
    record(entry)
    yield
  }
}
