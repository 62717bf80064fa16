/** The cluster overview. It is polled continuously, because every page shows parts of it. */
import { type Signal, signal } from '@preact/signals'
import type { Overview } from '../../src/api-types.ts'
import { type Live, poll } from './live.ts'

export const overview: Signal<Live<Overview>> = signal<Live<Overview>>({ data: null, error: null })

export function followOverview(): void {
  poll<Overview>('/api/overview', (change) => {
    overview.value = { ...overview.value, ...change }
  })
}
