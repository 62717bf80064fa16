/** The state of the cluster. The frame shows it on every page, so it is loaded all the time. */
import { type Signal, signal } from '@preact/signals'
import type { Overview } from '../../src/api-types.ts'
import { type Live, poll } from './live.ts'

export const overview: Signal<Live<Overview>> = signal<Live<Overview>>({ data: null, error: null })

export function followOverview(): void {
  poll<Overview>('/api/overview', (change) => {
    overview.value = { ...overview.value, ...change }
  })
}
