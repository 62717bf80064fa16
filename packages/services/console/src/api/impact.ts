import type { Impact } from '@ottla/platform'
import { ApiError } from '../http/route.ts'

/** Refuses a change that would make the results of a Streams application or SQL query wrong. */
export function refuseInexact({ problems }: Impact, advice: string): void {
  if (problems.length === 0) return
  throw new ApiError(409, 'INEXACT_RESULTS', `Nothing was changed, because ${problems.join(', and ')}. ${advice}`)
}
