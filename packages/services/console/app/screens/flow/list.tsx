/** The flow as text, for phones and screen readers. */
import type { VNode } from 'preact'
import { focusHref } from './diagram.tsx'
import { connectedComponents, type FlowNode, type Graph } from './graph.ts'
import { computeLayout } from './layout.ts'

export function FlowList({ graph, kind: classes }: { readonly graph: Graph; readonly kind: string }): VNode {
  // Use the same order as the diagram.
  const nodes = connectedComponents(graph).flatMap((component) =>
    computeLayout(component, () => 0, 0).positions.map(({ node }) => node),
  )
  const linked = (from: string, to: string): boolean => graph.edges.some((edge) => edge.from === from && edge.to === to)
  return (
    <ul class={`flow-list ${classes}`} aria-label="Flow list">
      {nodes.map(({ key, kind, name, note, isBad }) => (
        <li key={key} class={kind}>
          <a class="name" href={focusHref(key)}>
            {name}
          </a>{' '}
          <span class={isBad ? 'warn-text' : 'soft'}>
            {kind === 'producer' || kind === 'connector' ? note : `${kind}, ${note}`}
          </span>
          <NodeNames
            words={kind === 'topic' ? '← written by' : '← reads'}
            nodes={nodes.filter((node) => linked(node.key, key))}
          />
          <NodeNames
            words={kind === 'topic' ? '→ read by' : '→ writes'}
            nodes={nodes.filter((node) => linked(key, node.key))}
          />
        </li>
      ))}
    </ul>
  )
}

function NodeNames({ words, nodes }: { readonly words: string; readonly nodes: readonly FlowNode[] }): VNode | null {
  if (nodes.length === 0) return null
  return (
    <p class="soft">
      {words}
      {nodes.map(({ key, name }, index) => (
        <span key={key}>
          {index > 0 ? ', ' : ' '}
          <a class="link" href={focusHref(key)}>
            {name}
          </a>
        </span>
      ))}
    </p>
  )
}
