import type { VNode } from 'preact'
import { Copy } from './copy.tsx'

/** Text that the user can copy into a terminal or an application. */
export function Command({ text }: { readonly text: string }): VNode {
  return (
    <div class="command">
      <code tabIndex={0}>{text}</code>
      <Copy label="Copy" kind="small" text={() => text} />
    </div>
  )
}

/** One word for a shell, whatever the text contains. */
export function quoted(value: string): string {
  return /^[\w.,:/@+-]+$/.test(value) ? value : `'${value.replaceAll("'", `'\\''`)}'`
}
