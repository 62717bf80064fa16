import type { ClientRow, MemberRow, MemberSample, Rebalance } from '../../../src/api-types.ts'
import { formatCount, formatDuration, UNKNOWN } from '../../format.ts'

/** `0–3, 7`. The numbers are sorted. */
export function formatRanges(numbers: readonly number[]): string {
  return numbers
    .map((number, index) => {
      if (numbers[index - 1] !== number - 1) return index === 0 ? `${number}` : `, ${number}`
      return numbers[index + 1] === number + 1 ? '' : `–${number}`
    })
    .join('')
}

/** Brokers know the client library per connection, not per member, so several can match. Empty if none does. */
export function libraryOf(
  { clientId, host }: Pick<MemberRow, 'clientId' | 'host'>,
  clients: readonly Pick<ClientRow, 'id' | 'host' | 'software'>[],
): string {
  const matching = clients.filter((client) => client.id === clientId && client.host === host)
  return [...new Set(matching.map(({ software }) => software).filter((software) => software !== ''))].join(' or ')
}

const MAX_NAMES = 3

function describeMembers({ count: amount, names }: MemberSample, verb: string): string[] {
  if (amount === 0) return []
  const shown = [...Map.groupBy(names, (name) => name)].slice(0, MAX_NAMES)
  const rest = amount - shown.flatMap(([, all]) => all).length
  const list = shown.map(([name, { length }]) => `${name || 'a member'}${length > 1 ? ` (${length})` : ''}`).join(', ')
  return [`${list}${rest > 0 ? ` and ${formatCount(rest)} more` : ''} ${verb}`]
}

/** `billing-2 joined; billing-1 left` */
export function describeChange({ joined, left }: Pick<Rebalance, 'joined' | 'left'>): string {
  return [...describeMembers(joined, 'joined'), ...describeMembers(left, 'left')].join('; ') || 'No membership change'
}

/** The bounds are rounded outwards, so that they remain valid. */
export function describeDuration({
  isOver,
  atLeastMs,
  atMostMs,
}: Pick<Rebalance, 'isOver' | 'atLeastMs' | 'atMostMs'>): string {
  const lowerBound = atLeastMs < 1000 ? null : formatDuration(Math.floor(atLeastMs / 1000) * 1000)
  if (!isOver) return lowerBound === null ? 'Running' : `Running for ${lowerBound}`
  if (atMostMs === null) return lowerBound === null ? UNKNOWN : `over ${lowerBound}`
  const upperBound = formatDuration(Math.ceil(atMostMs / 1000) * 1000)
  return lowerBound === null
    ? `under ${upperBound}`
    : lowerBound === upperBound
      ? upperBound
      : `${lowerBound} to ${upperBound}`
}
