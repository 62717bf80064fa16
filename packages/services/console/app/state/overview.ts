/** The cluster overview. It is polled continuously, because every page shows parts of it. */
import { type Signal, signal } from '@preact/signals'
import type { Overview, Permission } from '../../src/api-types.ts'
import { denialOf } from '../../src/http/permissions.ts'
import { type Live, poll } from './live.ts'

export const overview: Signal<Live<Overview>> = signal<Live<Overview>>({ data: null, error: null })

export function followOverview(): void {
  poll<Overview>('/api/overview', (change) => {
    overview.value = { ...overview.value, ...change }
  })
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
