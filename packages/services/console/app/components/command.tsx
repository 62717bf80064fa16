import type { VNode } from 'preact'
import { CopyButton } from './copy.tsx'

/** Text that the user can copy into a terminal or an application. */
export function CopyableCommand({ text }: { readonly text: string }): VNode {
  return (
    <div class="command">
      <code tabIndex={0}>{text}</code>
      <CopyButton label="Copy" kind="small" text={() => text} />
    </div>
  )
}
