import type { VNode } from 'preact'

const MAX_LARGE_LENGTH = 60

/** A page's heading that contains a name. In the usual size, the longest names would fill a phone's screen. */
export function Title({ text }: { readonly text: string }): VNode {
  return <h1 class={text.length > MAX_LARGE_LENGTH ? 'lengthy' : undefined}>{text}</h1>
}
