import type { GroupRow } from '../../../src/api-types.ts'
import { formatDuration, UNKNOWN } from '../../format.ts'

/** Describes when the group's lag will reach zero. Shown below "Catches up". */
export function describeCatchUp(
  { unread, members, lagMs, trend }: Pick<GroupRow, 'unread' | 'members' | 'lagMs' | 'trend'>,
  inMs: number | null,
): string {
  if (unread === null) return UNKNOWN
  if (unread === '0') return 'caught up'
  if (members === 0) return 'no active members'
  if (trend === null) return 'not measured yet'
  if (inMs !== null) return `in ${formatDuration(inMs)}`
  if (trend === 'grows') return 'never at this rate'
  return lagMs === null ? 'not yet' : `stays about ${formatDuration(lagMs)} behind`
}
