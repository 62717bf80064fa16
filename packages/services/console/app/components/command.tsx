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

/** Quotes a value as a single shell word. */
export function shellQuote(value: string): string {
  return /^[\w.,:/@+-]+$/.test(value) ? value : `'${value.replaceAll("'", `'\\''`)}'`
}
