import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import type { Flow } from '../../../src/api-types.ts'
import { buildGraph, connectedComponents, selectSubgraph } from './graph.ts'
import { computeLayout } from './layout.ts'

const group = (id: string, reads: readonly string[], writes: readonly string[] = []) =>
  ({ id, reads, writes, status: 'keeps up', lagMs: 0, connector: null, kind: 'consumer' }) as const

function flowOf(names: readonly string[], groups: Flow['groups'], producers: Flow['producers'] = []): Flow {
  return {
    time: 0,
    topics: names.map((name) => ({ name, perSecond: 0 })),
    groups,
    producers,
    hasClients: true,
    failedConnectors: [],
    gaps: [],
  }
}

const shop = flowOf(
  ['orders', 'payments', 'failed'],
  [group('billing', ['orders'], ['payments', 'failed']), group('shipping', ['payments']), group('audit', ['orders'])],
  [{ id: 'shop', kind: 'client', writes: ['orders'] }],
)

it('marks failed sources and sinks', () => {
  const sink = { ...group('connect-copy', ['orders']), kind: 'sink', connector: 'copy' } as const
  const sources = ['broken', 'working'].map((id) => ({ id, kind: 'connector', writes: ['orders'] }) as const)
  const { nodes } = buildGraph({ ...flowOf(['orders'], [sink], sources), failedConnectors: ['broken', 'copy'] })
  expect(nodes.filter(({ isBad }) => isBad).map(({ name, note }) => `${name}: ${note}`)).toEqual([
    'broken: source, failed',
    'connect-copy: sink, failed',
  ])
})

it('places each application after the topics that it reads', () => {
  const { positions } = computeLayout(buildGraph(shop), () => 64, 0)
  const columns = Object.fromEntries(positions.map(({ node, x }) => [node.name, x / 100]))
  expect(columns).toEqual({ shop: 0, orders: 1, billing: 2, audit: 2, payments: 3, failed: 3, shipping: 4 })
})

it('routes each edge from source to target and never behind a node, even with cycles', async () => {
  const names = ['a', 'b', 'c', 'd', 'e', 'f']
  const some = fc.subarray(names, { maxLength: 3 })
  await fc.assert(
    fc.property(fc.array(fc.tuple(some, some), { maxLength: 6 }), (uses) => {
      const groups = uses.map(([reads, writes], at) => group('g'.repeat(at + 1), reads, writes))
      const { positions, links } = computeLayout(
        buildGraph(flowOf(names, groups)),
        ({ name }) => 100 + 10 * name.length,
        1000,
      )
      for (const { from, to, points } of links) {
        const touched = ([x, y]: readonly [number, number]): string[] =>
          positions
            .filter((one) => x >= one.x && x <= one.x + one.width && y >= one.y && y <= one.y + one.height)
            .map(({ node }) => node.key)
        expect([touched(points[0]!), touched(points.at(-1)!)]).toEqual([[from], [to]])
        // A curve stays inside the rectangle between its ends.
        const crossed = points.slice(1).flatMap(([x, y], at) => {
          const [otherX, otherY] = points[at]!
          return positions.filter(
            (one) =>
              Math.max(x, otherX) > one.x &&
              Math.min(x, otherX) < one.x + one.width &&
              Math.max(y, otherY) >= one.y &&
              Math.min(y, otherY) <= one.y + one.height,
          )
        })
        expect(crossed).toEqual([])
      }
    }),
  )
})

it('shows what is upstream and downstream of a box, and not what is beside it', () => {
  const { nodes } = selectSubgraph(buildGraph(shop), ({ name }) => name === 'payments', 36)
  expect(nodes.map(({ name }) => name)).toEqual(['shop', 'orders', 'payments', 'billing', 'shipping'])
})

it('does not let an application with 400 topics push the others over the limit', () => {
  const many = Array.from({ length: 400 }, (_, at) => `t${at}`)
  const flow = flowOf([...many, 'orders'], [group('mirror', many), group('billing', ['orders'])])
  const { nodes, edges, omitted } = selectSubgraph(buildGraph(flow), () => true, 36)
  expect(edges).toContainEqual({ from: 'topic:orders', to: 'group:billing' })
  expect([nodes.length, omitted.length]).toEqual([36, 367])
})

it('separates disconnected flows', () => {
  const flow = flowOf(['x', 'a', 'b', 'y'], [group('one', ['a']), group('two', ['b']), group('three', ['b'])])
  const names = connectedComponents(buildGraph(flow)).map(({ nodes }) => nodes.map(({ name }) => name).join(' '))
  expect(names).toEqual(['b two three', 'a one', 'x y'])
})
