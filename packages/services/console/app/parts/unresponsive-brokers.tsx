import type { VNode } from 'preact'

/** Warns that the page lacks data from these unresponsive brokers. */
export function UnresponsiveBrokers({ brokers }: { readonly brokers: readonly number[] }): VNode | null {
  if (brokers.length === 0) return null
  return (
    <span
      class="is warn"
      title="Their consoles are still starting, or do not respond. See ottla.http.address and ottla.http.allow.plaintext.passwords in the server.properties."
    >
      without {brokers.length === 1 ? 'broker' : 'brokers'} {brokers.join(', ')}
    </span>
  )
}
