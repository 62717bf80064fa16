import type { ComponentChildren, VNode } from 'preact'

/** An inline error message. */
export function FailureNotice({
  text,
  children,
}: {
  readonly text: string
  readonly children?: ComponentChildren
}): VNode {
  return (
    <div class="notice" role="status">
      <span class="is bad">Failed</span>
      <p>{text}</p>
      {children}
    </div>
  )
}

export function WarningNotice({ text }: { readonly text: string }): VNode {
  return (
    <div class="notice" role="status">
      <span class="is warn">Warning</span>
      <p>{text}</p>
    </div>
  )
}

/** A failed API call. Pages choose their explanation by `code`. */
export interface FailedCall {
  readonly text: string
  readonly code: string | undefined
}
