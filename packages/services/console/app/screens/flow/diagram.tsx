import type { VNode } from 'preact'
import { queryParam, withQuery } from '../../state/route.ts'
import { connectedComponents, type FlowNode, type Graph } from './graph.ts'
import { computeLayout, type Point } from './layout.ts'

/** Wide enough for typical status texts, so that nodes do not move when the text changes. */
const MIN_NODE_WIDTH = 120
/** Three columns of the longest names fit a laptop's screen. */
const MAX_NODE_WIDTH = 296
/** The border and the padding of a node. */
const PADDING = 22
/** The width of the sidebar and the margins. */
const PAGE_CHROME_PX = 276
const ARROW_PX = 8

const textMeasurer = document.createElement('canvas').getContext('2d')!

/** Each connected component has its own columns, so its edges do not cross those of the others. */
export function Diagram({ graph }: { readonly graph: Graph }): VNode {
  return (
    <div class="flow wide" role="region" aria-label="Flow diagram" tabIndex={0}>
      {connectedComponents(graph).map((component, index) => (
        <ConnectedComponent key={index} graph={component} />
      ))}
    </div>
  )
}

function ConnectedComponent({ graph }: { readonly graph: Graph }): VNode {
  const { fontSize, fontFamily } = getComputedStyle(document.body)
  textMeasurer.font = `500 ${fontSize} ${fontFamily}`
  const widthOf = ({ name }: FlowNode): number =>
    Math.min(MAX_NODE_WIDTH, Math.max(MIN_NODE_WIDTH, Math.ceil(textMeasurer.measureText(name).width) + PADDING))
  const { positions, links, width, height } = computeLayout(graph, widthOf, window.innerWidth - PAGE_CHROME_PX)
  const nodes = new Map(graph.nodes.map((node) => [node.key, node]))
  return (
    <div style={{ width: `${width}px`, height: `${height}px` }}>
      <svg width={width} height={height} aria-hidden="true">
        {links.map(({ from, to, points }) => {
          const source = nodes.get(from)!
          const target = nodes.get(to)!
          const strokeWidth = `${edgeThickness(source.speed + target.speed)}px`
          const isDashed = graph.edges.some(
            (edge) => edge.from === from && edge.to === to && edge.isUnconfirmed === true,
          )
          return (
            <g key={`${from} ${to}`} class={target.isBad ? 'late' : isDashed ? 'possible' : ''}>
              <path d={curvePath(points)} style={{ strokeWidth }} />
              <path class="arrow" d={arrowPath(points)} />
            </g>
          )
        })}
      </svg>
      <ul>
        {positions.map(({ node: { key, kind, name, note, isBad, isUnconfirmed }, x, y, width: boxWidth }) => (
          <li key={key} style={{ left: `${x}px`, top: `${y}px`, width: `${boxWidth}px` }}>
            <a
              href={focusHref(key)}
              class={isUnconfirmed === true ? `${kind} possible` : kind}
              title={name}
              aria-current={key === queryParam('focus') ? 'true' : undefined}
            >
              <b>{name}</b> <span class={isBad ? 'warn-text' : ''}>{note}</span>
            </a>
          </li>
        ))}
      </ul>
    </div>
  )
}

/** The URL that shows only this node and what is upstream and downstream of it. */
export function focusHref(key: string): string {
  return withQuery({ focus: key, filter: '', of: '', tag: '' })
}

/** 1 record per second is 1.5 pixels, and each factor of ten adds 1. */
function edgeThickness(perSecond: number): number {
  return 1.5 + Math.log10(Math.max(1, perSecond))
}

/** How far the tip of the arrow is to the right of its base. */
function arrowLength(points: readonly Point[]): number {
  return Math.sign(points[1]![0] - points[0]![0]) * ARROW_PX
}

/** The line ends at the base of its arrow. */
function curvePath(points: readonly Point[]): string {
  const parts = points.map(([endX, y], index) => {
    if (index % 2 === 0) return `${index === 0 ? 'M' : 'L'}${endX} ${y}`
    const x = index === points.length - 1 ? endX - arrowLength(points) : endX
    const [startX, startY] = points[index - 1]!
    const middle = (startX + x) / 2
    return `C${middle} ${startY} ${middle} ${y} ${x} ${y}`
  })
  return parts.join('')
}

function arrowPath(points: readonly Point[]): string {
  return `M${points.at(-1)!.join(' ')}l${-arrowLength(points)} -5v10z`
}
