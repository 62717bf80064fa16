import type { VNode } from 'preact'
import { useLayoutEffect } from 'preact/hooks'
import { navigate, withQuery } from '../state/route.ts'

/** Closes a panel by removing its query parameter, on click or on Escape. */
export function CloseButton({ parameter }: { readonly parameter: string }): VNode {
  useLayoutEffect(() => {
    const onKey = ({ key, target }: KeyboardEvent): void => {
      if (key === 'Escape' && (target as Element).closest('dialog, input') === null) {
        navigate(withQuery({ [parameter]: '' }))
      }
    }
    document.addEventListener('keydown', onKey)
    return () => document.removeEventListener('keydown', onKey)
  }, [])
  return (
    <a class="button quiet small" href={withQuery({ [parameter]: '' })}>
      Close <kbd>esc</kbd>
    </a>
  )
}
