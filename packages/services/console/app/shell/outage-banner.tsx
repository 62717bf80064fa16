import type { VNode } from 'preact'
import { timeOfDay } from '../format.ts'
import { overview } from '../state/overview.ts'

/** Warns that the page is stale or incomplete because brokers are unresponsive. */
export function OutageBanner(): VNode | null {
  const { outage = null, silent = [], hasAllGroups } = overview.value.data ?? {}
  if (outage === null && silent.length === 0) return null
  const ids = silent.join(', ')
  const groups = hasAllGroups === false ? 'Groups may be missing.' : 'The lag of groups may be unknown.'
  return (
    <div class="notice" role="status">
      <span class="is bad">No response</span>
      <p>
        {outage !== null
          ? `No broker has responded since ${timeOfDay(outage.since)}. The numbers on this page are from before.`
          : silent.length === 1
            ? `Broker ${ids} does not respond. The numbers leave out its partitions. ${groups}`
            : `Brokers ${ids} do not respond. The numbers leave out their partitions. ${groups}`}
      </p>
    </div>
  )
}
