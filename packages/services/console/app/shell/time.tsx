import { useSignal } from '@preact/signals'
import type { VNode } from 'preact'
import { useEffect } from 'preact/hooks'
import { isUtc, timeOfDay } from '../format.ts'
import { persistedSignal } from '../state/saved.ts'

const zone = persistedSignal('zone')
zone.subscribe((chosen) => {
  isUtc.value = chosen === 'utc'
})

/** The console's clock, with the time zone selector. */
export function ConsoleClock(): VNode {
  const now = useSignal(Date.now())
  useEffect(() => {
    const timer = setInterval(() => {
      now.value = Date.now()
    }, 1000)
    return () => clearInterval(timer)
  }, [])
  const own = localZoneLabel(now.value)
  return (
    <span class="clock end">
      <b>{timeOfDay(now.value, true)}</b>{' '}
      <select
        class="quiet"
        aria-label="Time zone"
        value={zone.value}
        onChange={({ currentTarget }) => {
          zone.value = currentTarget.value
        }}
      >
        <option value="">{own === 'UTC' ? 'Local (UTC)' : own}</option>
        <option value="utc">UTC</option>
      </select>
    </span>
  )
}

function localZoneLabel(time: number): string {
  const minutes = -new Date(time).getTimezoneOffset()
  if (minutes === 0) return 'UTC'
  const rest = Math.abs(minutes) % 60
  const hours = Math.floor(Math.abs(minutes) / 60)
  return `UTC${minutes < 0 ? '−' : '+'}${hours}${rest === 0 ? '' : `:${rest}`}`
}
