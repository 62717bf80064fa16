import type { Overview } from '../../src/api-types.ts'
import { timeOfDay } from '../format.ts'

/** Why the overview no longer describes the cluster, or null if it does. A built-in console dies with its broker. */
export function staleReason(data: Pick<Overview, 'time' | 'outage'> | null, hasFailed: boolean): string | null {
  if (data === null) return null
  if (hasFailed) return `The console has sent no update since ${timeOfDay(data.time)}.`
  return data.outage && `No broker has responded since ${timeOfDay(data.outage.since)}.`
}
