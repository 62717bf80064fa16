import { javaHashCode } from '../../partition-for.ts'
import type { ClassicMember } from './member.ts'

/**
 * Picks the protocol of the next generation: the favourite of most members among the protocols that all members
 * support. null if there is none. In a tie, the first one in the order of a Java HashMap wins, so that equal members
 * get the same protocol from Apache Kafka and from Ottla.
 */
export function selectProtocol(members: readonly ClassicMember[]): string | null {
  const candidates = commonProtocols(members)
  const votes = new Map<string, number>()
  for (const member of members) {
    const vote = member.vote(candidates)
    if (vote !== null) votes.set(vote, (votes.get(vote) ?? 0) + 1)
  }
  let best: string | null = null
  for (const name of inHashMapOrder([...votes.keys()])) {
    if (best === null || votes.get(name)! > votes.get(best)!) best = name
  }
  return best
}

/** The protocols that all members support. A protocol that a member lists twice counts once. */
function commonProtocols(members: readonly ClassicMember[]): Set<string> {
  const counts = new Map<string, number>()
  for (const member of members) {
    for (const name of new Set(member.protocols.map((protocol) => protocol.name))) {
      counts.set(name, (counts.get(name) ?? 0) + 1)
    }
  }
  const common = new Set<string>()
  for (const [name, count] of counts) {
    if (count === members.length) common.add(name)
  }
  return common
}

/** The order of a Java HashMap: it begins with 16 buckets, and doubles them when it is three quarters full. */
function inHashMapOrder(names: string[]): string[] {
  let buckets = 16
  while (names.length > buckets * 0.75) buckets *= 2
  const bucketOf = (name: string): number => {
    const hash = javaHashCode(name)
    return (hash ^ (hash >>> 16)) & (buckets - 1)
  }
  return names.sort((a, b) => bucketOf(a) - bucketOf(b))
}
