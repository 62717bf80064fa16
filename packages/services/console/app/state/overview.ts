/** The cluster overview. It is polled continuously, because every page shows parts of it. */
import { type Signal, signal } from '@preact/signals'
import type { Overview, Permission } from '../../src/api-types.ts'
import { denialOf } from '../../src/http/permissions.ts'
import { type Live, observe } from './live.ts'
import { staleReason } from './staleness.ts'

export const overview: Signal<Live<Overview>> = signal<Live<Overview>>({ data: null, error: null })

/** A request to a hung console neither succeeds nor fails. This exceeds the longest polling interval. */
const OVERDUE_MS = 15_000
const isOverdue = signal(false)

export function followOverview(): void {
  let timer: ReturnType<typeof setTimeout> | undefined
  observe<Overview>('/api/overview').subscribe(({ data }) => {
    if (data === undefined) return
    overview.value = data
    isOverdue.value = false
    clearTimeout(timer)
    timer = setTimeout(() => {
      isOverdue.value = true
    }, OVERDUE_MS)
  })
}

/** Why the pages are out of date, or null. */
export function outageText(): string | null {
  return staleReason(overview.value.data, overview.value.error !== null || isOverdue.value)
}

/** Why the user's role or the read-only mode forbids an operation, or null. The server enforces both regardless. */
export function denialReason(permission: Permission): string | null {
  const access = overview.value.data?.access
  return access === undefined ? null : (denialOf(permission, access)?.message ?? null)
}

/** True if the cluster may have topics that the user is not authorized to see. */
export function mayHideTopics(): boolean {
  const { hasHiddenTopics = false, isClusterDenied = false } = overview.value.data ?? {}
  return hasHiddenTopics || isClusterDenied
}
