import type { VNode } from 'preact'
import { outageText, overview } from '../state/overview.ts'

/** Warns that the page is stale or incomplete because brokers are unresponsive. */
export function OutageBanner(): VNode | null {
  const outage = outageText()
  const { silent = [], hasAllGroups } = overview.value.data ?? {}
  if (outage === null && silent.length === 0) return null
  const ids = silent.join(', ')
  const groups = hasAllGroups === false ? 'Groups may be missing.' : 'Consumer lag may be unknown.'
  return (
    <div class="notice" role="status">
      <span class="is bad">No response</span>
      <p>
        {outage !== null
          ? `${outage} The data on this page is out of date.`
          : silent.length === 1
            ? `Broker ${ids} is not responding. Totals exclude its partitions. ${groups}`
            : `Brokers ${ids} are not responding. Totals exclude their partitions. ${groups}`}
      </p>
    </div>
  )
}
