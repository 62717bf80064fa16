import type { GroupRow } from '../../../src/api-types.ts'
import { duration, UNKNOWN } from '../../format.ts'

/** When the group has read everything. */
export function caughtUp(
  { unread, members, behindMs, trend }: Pick<GroupRow, 'unread' | 'members' | 'behindMs' | 'trend'>,
  inMs: number | null,
): string {
  if (unread === null) return UNKNOWN
  if (unread === '0') return 'now'
  if (members === 0) return 'when it has members'
  if (trend === null) return 'not measured yet'
  if (inMs !== null) return `in ${duration(inMs)}`
  if (trend === 'grows') return 'never at this speed'
  return behindMs === null ? 'not yet' : `up to ${duration(behindMs)} ago`
}
