import type { ComponentChildren, VNode } from 'preact'

interface NoticeProps {
  readonly text: string
  readonly children?: ComponentChildren
}

/** An inline error message. */
export function FailureNotice({ text, children }: NoticeProps): VNode {
  return (
    <div class="notice" role="status">
      <span class="is bad">Failed</span>
      <p>{text}</p>
      {children}
    </div>
  )
}

export function WarningNotice({ text, children }: NoticeProps): VNode {
  return (
    <div class="notice" role="status">
      <span class="is warn">Warning</span>
      <p>{text}</p>
      {children}
    </div>
  )
}

/** A failed API call. Pages choose their explanation by `code`. */
export interface FailedCall {
  readonly text: string
  readonly code: string | undefined
}
