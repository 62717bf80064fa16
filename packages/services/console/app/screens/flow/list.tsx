/** The flow as text, for phones and screen readers. */
import type { VNode } from 'preact'
import { type Box, type Graph, islandsOf } from './graph.ts'
import { layoutOf } from './layout.ts'
import { focusOn } from './picture.tsx'

export function FlowList({ graph, kind: classes }: { readonly graph: Graph; readonly kind: string }): VNode {
  // Use the same order as the diagram.
  const boxes = islandsOf(graph).flatMap((island) => layoutOf(island, () => 0, 0).places.map(({ box }) => box))
  const linked = (from: string, to: string): boolean => graph.edges.some((one) => one.from === from && one.to === to)
  return (
    <ul class={`flow-list ${classes}`} aria-label="List of the flow">
      {boxes.map(({ key, kind, name, note, isBad }) => (
        <li key={key} class={kind}>
          <a class="name" href={focusOn(key)}>
            {name}
          </a>{' '}
          <span class={isBad ? 'warn-text' : 'soft'}>
            {kind === 'producer' || kind === 'connector' ? note : `${kind}, ${note}`}
          </span>
          <Names
            words={kind === 'topic' ? '← written by' : '← reads'}
            boxes={boxes.filter((one) => linked(one.key, key))}
          />
          <Names
            words={kind === 'topic' ? '→ read by' : '→ writes'}
            boxes={boxes.filter((one) => linked(key, one.key))}
          />
        </li>
      ))}
    </ul>
  )
}

function Names({ words, boxes }: { readonly words: string; readonly boxes: readonly Box[] }): VNode | null {
  if (boxes.length === 0) return null
  return (
    <p class="soft">
      {words}
      {boxes.map(({ key, name }, at) => (
        <span key={key}>
          {at > 0 ? ', ' : ' '}
          <a class="link" href={focusOn(key)}>
            {name}
          </a>
        </span>
      ))}
    </p>
  )
}
