import type { VNode } from 'preact'
import { query, withQuery } from '../state/route.ts'

/** The parameter that passes the user's wish on to the API, after `separator`. */
export function unmasking(separator: '?' | '&'): string {
  return query('unmask') === '' ? '' : `${separator}unmask=1`
}

/** Says that tagged fields are masked, or that they are not, and switches between the two. */
export function MaskNotice({ isMasked, text }: { readonly isMasked: boolean; readonly text: string }): VNode | null {
  const isUnmasked = query('unmask') !== ''
  if (!isMasked && !isUnmasked) return null
  return (
    <p class="bar gap" role="status">
      <span class="soft">{isUnmasked ? 'You have asked for the values of tagged fields.' : text}</span>
      <a class="button small" href={withQuery({ unmask: isUnmasked ? '' : '1' })}>
        {isUnmasked ? 'Mask again' : 'Unmask'}
      </a>
    </p>
  )
}
