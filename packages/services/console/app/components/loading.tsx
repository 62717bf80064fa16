import type { VNode } from 'preact'

/**
 * Stands in for content that has not arrived, unless its request has failed with `error`. Put it last on the page, so
 * that nothing moves when the content replaces it.
 */
export function Loading({ error = null }: { readonly error?: string | Error | null }): VNode | null {
  if (error !== null) return null
  return (
    <div class="placeholder" aria-busy="true">
      Loading …
      <i />
      <i />
      <i />
    </div>
  )
}
