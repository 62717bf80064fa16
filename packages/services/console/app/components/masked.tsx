import type { VNode } from 'preact'
import { queryParam, withQuery } from '../state/route.ts'

/** Returns `separator` and the API's `unmask` parameter, if the user requested unmasking. */
export function unmaskParameter(separator: '?' | '&'): string {
  return queryParam('unmask') === '' ? '' : `${separator}unmask=1`
}

/** Shows whether classified fields are masked, with a toggle. */
export function MaskNotice({ isMasked, text }: { readonly isMasked: boolean; readonly text: string }): VNode | null {
  const isUnmasked = queryParam('unmask') !== ''
  if (!isMasked && !isUnmasked) return null
  return (
    <p class="bar gap" role="status">
      <span class="soft">{isUnmasked ? 'Tagged fields are unmasked.' : text}</span>
      <a class="button small" href={withQuery({ unmask: isUnmasked ? '' : '1' })}>
        {isUnmasked ? 'Mask again' : 'Unmask'}
      </a>
    </p>
  )
}
