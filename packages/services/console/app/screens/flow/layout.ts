/**
 * A layered graph layout in which records flow from left to right. An edge that crosses a column gets its own lane
 * there, and edges bend only between columns, so no edge passes behind a node.
 */
import type { Edge, FlowNode, Graph } from './graph.ts'

const NODE_HEIGHT = 44
const LANE_HEIGHT = 4
const ROW_GAP = 16
const MIN_GAP = 36
const MAX_GAP = 120
/** A back edge ends this far below a node's centre, so that it does not hide a forward edge. */
const BACK_EDGE_OFFSET = 12

export interface PositionedNode {
  readonly node: FlowNode
  readonly x: number
  readonly y: number
  readonly width: number
  readonly height: number
}

export type Point = readonly [x: number, y: number]

export interface Link extends Edge {
  /**
   * Pairs of points, in the direction of the records. Each pair crosses a gap. Between two pairs, the line is
   * horizontal.
   */
  readonly points: readonly Point[]
}

export interface Layout {
  readonly positions: readonly PositionedNode[]
  readonly links: readonly Link[]
  readonly width: number
  readonly height: number
}

/** The space that a node or lane occupies in a column. */
interface Slot {
  readonly node: FlowNode | null
  readonly column: number
  readonly left: Slot[]
  readonly right: Slot[]
  middle: number
}

/** `space` is the width of the page. The gaps grow to fill it. */
export function computeLayout(graph: Graph, widthOf: (node: FlowNode) => number, space: number): Layout {
  const columnOf = assignColumns(graph)
  const columns = Array.from({ length: Math.max(-1, ...columnOf.values()) + 1 }, (): Slot[] => [])
  const add = (node: FlowNode | null, column: number): Slot => {
    const slot = { node, column, left: [], right: [], middle: 0 }
    columns[column]!.push(slot)
    return slot
  }
  const slots = new Map(graph.nodes.map((node) => [node.key, add(node, columnOf.get(node.key)!)]))
  const paths = graph.edges.map(({ from, to }) => {
    const [first, last] = [slots.get(from)!, slots.get(to)!].sort((a, b) => a.column - b.column) as [Slot, Slot]
    const lanes = Array.from({ length: last.column - first.column - 1 }, (_, index) =>
      add(null, first.column + 1 + index),
    )
    const path = [first, ...lanes, last]
    for (const [index, slot] of path.slice(1).entries()) {
      slot.left.push(path[index]!)
      path[index]!.right.push(slot)
    }
    return path
  })
  for (const column of columns) stackSlots(column, 'left')
  for (const column of columns.toReversed()) stackSlots(column, 'right')
  for (const column of columns) stackSlots(column, 'left')

  const widths = columns.map((column) => Math.max(0, ...column.map(({ node }) => (node === null ? 0 : widthOf(node)))))
  const before = (column: number): number => widths.slice(0, column).reduce((sum, width) => sum + width, 0)
  const free = Math.floor((space - before(columns.length)) / Math.max(1, columns.length - 1))
  const gap = Math.max(MIN_GAP, Math.min(MAX_GAP, free))
  const xOf = (column: number): number => before(column) + column * gap
  const links = graph.edges.map((edge, index) => {
    const path = paths[index]!
    const isBack = path[0]!.node!.key !== edge.from
    const yOf = ({ node, middle }: Slot): number => middle + (isBack && node !== null ? BACK_EDGE_OFFSET : 0)
    const points = path.slice(1).flatMap((slot, index): Point[] => [
      [xOf(slot.column) - gap, yOf(path[index]!)],
      [xOf(slot.column), yOf(slot)],
    ])
    return { ...edge, points: isBack ? points.reverse() : points }
  })
  const positions = columns
    .flat()
    .flatMap(({ node, column, middle }) =>
      node === null
        ? []
        : [{ node, x: xOf(column), y: middle - NODE_HEIGHT / 2, width: widths[column]!, height: NODE_HEIGHT }],
    )
  const height = Math.max(0, ...columns.map((column) => column.at(-1)!.middle + NODE_HEIGHT / 2))
  return { positions, links, width: Math.max(0, xOf(columns.length) - gap), height }
}

/** Places each slot as close as possible to its neighbours on one side, to reduce edge crossings. */
function stackSlots(column: Slot[], side: 'left' | 'right'): void {
  for (const slot of column) {
    const others = slot[side]
    if (others.length > 0) slot.middle = others.reduce((sum, { middle }) => sum + middle, 0) / others.length
  }
  const isAlone = ({ left, right }: Slot): number => Number(left.length + right.length === 0)
  column.sort((a, b) => isAlone(a) - isAlone(b) || a.middle - b.middle)
  let top = 0
  for (const slot of column) {
    const half = (slot.node === null ? LANE_HEIGHT : NODE_HEIGHT) / 2
    // A node with many neighbours stays beside the first, where it is visible without scrolling.
    const preferredMiddle = slot[side].length === 0 ? 0 : Math.min(...slot[side].map(({ middle }) => middle))
    slot.middle = Math.max(preferredMiddle, top + half)
    top = slot.middle + half + ROW_GAP
  }
}

/** The length of the longest path to each node, ignoring edges that close a cycle. */
function assignColumns({ nodes, edges }: Graph): ReadonlyMap<string, number> {
  const targets = Map.groupBy(edges, ({ from }) => from)
  const seen = new Set<string>()
  const order: string[] = []
  const visit = (key: string): void => {
    if (seen.has(key)) return
    seen.add(key)
    for (const { to } of targets.get(key) ?? []) visit(to)
    order.unshift(key)
  }
  for (const { key } of nodes) visit(key)
  // Topics without a known producer share a column with the other topics.
  const columns = new Map(nodes.map(({ key, kind }) => [key, ['topic', 'group'].indexOf(kind) + 1]))
  for (const [index, key] of order.entries()) {
    for (const { to } of targets.get(key) ?? []) {
      if (order.indexOf(to) > index) columns.set(to, Math.max(columns.get(to)!, columns.get(key)! + 1))
    }
  }
  const used = [...new Set(columns.values())].sort((a, b) => a - b)
  return new Map(Array.from(columns, ([key, column]) => [key, used.indexOf(column)]))
}
