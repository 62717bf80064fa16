/** The live data flow graph. */

import type { VNode } from 'preact'
import type { Flow as FlowData } from '../../../src/api-types.ts'
import { hrefOf } from '../../../src/http/group-path.ts'
import { ChoiceLinks } from '../../components/choice.tsx'
import { FilterInput, pageFilter } from '../../components/filter.tsx'
import { Loading } from '../../components/loading.tsx'
import { FailureNotice } from '../../components/notice.tsx'
import { plural } from '../../format.ts'
import { useLive } from '../../state/live.ts'
import { overview } from '../../state/overview.ts'
import { queryParam, withQuery } from '../../state/route.ts'
import { Diagram } from './diagram.tsx'
import { buildGraph, type FlowNode, type Graph, MAX_NODES, selectSubgraph } from './graph.ts'
import { FlowList } from './list.tsx'
import { TaggedFields } from './tags.tsx'

const PAGE_BY_NODE_KIND = {
  producer: '/clients?filter=',
  connector: '/connectors/',
  topic: '/topics/',
  group: '/groups/',
} as const
const FLOW_MODES = [
  { id: '', label: 'Records' },
  { id: 'tags', label: 'Tagged fields' },
]
const VIEWS = [
  { id: '', label: 'Diagram' },
  { id: 'list', label: 'List' },
]

export function Flow(): VNode {
  return (
    <>
      <div class="head">
        <h1>Flow</h1>
        <div class="end">
          <ChoiceLinks label="Flow type" name="of" options={FLOW_MODES} />
        </div>
      </div>
      {queryParam('of') === 'tags' ? <TaggedFields /> : <RecordFlowView />}
    </>
  )
}

function RecordFlowView(): VNode {
  const { data, error } = useLive<FlowData>('/api/flow')
  const isUser = (overview.value.data?.user ?? null) !== null
  return (
    <>
      <p class="facts">
        <span>
          {data?.hasClients === false
            ? `From topics to consumer groups. ${isUser ? 'You are not authorized to view producers.' : 'Producers appear only in the built-in console of an Ottla broker.'}`
            : 'From applications through topics to consumer groups.'}{' '}
          Select a name to trace its records.
          {queryParam('view') !== 'list' && <span class="wide"> Thicker lines mean higher throughput.</span>}
        </span>
      </p>
      {error !== null && <FailureNotice text={error} />}
      {data?.gaps.map((gap) => (
        <p key={gap} class="warn-text">
          {gap}
        </p>
      ))}
      {data === null && <Loading error={error} />}
      {data?.topics.length === 0 && (
        <section class="empty">
          <h2>No topics yet</h2>
          <p>
            <a class="link" href="/">
              Write your first record, or start the demo
            </a>
          </p>
        </section>
      )}
      {data !== null && data.topics.length > 0 && <FilteredGraph graph={buildGraph(data)} />}
    </>
  )
}

function FilteredGraph({ graph }: { readonly graph: Graph }): VNode {
  const focus = queryParam('focus')
  const isSelected = pageFilter()
  const part = selectSubgraph(graph, ({ key, name }) => (focus === '' ? isSelected(name) : key === focus), MAX_NODES)
  const isList = queryParam('view') === 'list'
  return (
    <>
      <div class="bar tools">
        {focus === '' ? (
          <FilterInput placeholder="Filter by topic, group or client" />
        ) : (
          <FocusedNode node={graph.nodes.find(({ key }) => key === focus)} />
        )}
        <div class="end wide">
          <ChoiceLinks label="View" name="view" options={VIEWS} />
        </div>
      </div>
      {part.omitted.length > 0 && (
        <p class="soft">
          Not shown: {countByKind(part.omitted)}. Unhealthy groups and busy topics are shown first.{' '}
          {focus === ''
            ? 'Use the filter to find the others.'
            : 'Choose “Show all”, then use the filter to find the others.'}
        </p>
      )}
      {part.nodes.length === 0 && focus === '' && <p class="more">Nothing matches the filter.</p>}
      {part.nodes.length > 0 && !isList && <Diagram graph={part} />}
      {part.nodes.length > 0 && <FlowList graph={part} kind={isList ? '' : 'for-phone'} />}
    </>
  )
}

function FocusedNode({ node }: { readonly node: FlowNode | undefined }): VNode {
  return (
    <>
      <span>
        {node === undefined ? (
          `The ${queryParam('focus').replace(':', ' ')} is not currently part of the flow.`
        ) : (
          <>
            Upstream and downstream of <b>{node.name}</b>
          </>
        )}
      </span>
      {node !== undefined && (
        <a class="button" href={hrefOf(PAGE_BY_NODE_KIND[node.kind], node.name)}>
          Open the {node.kind}
        </a>
      )}
      <a class="button quiet" href={withQuery({ focus: '' })}>
        Show all
      </a>
    </>
  )
}

/** `380 topics, 2 groups` */
function countByKind(nodes: readonly FlowNode[]): string {
  const byKind = Map.groupBy(nodes, ({ kind }) => kind)
  return Array.from(byKind, ([kind, some]) => plural(some.length, kind)).join(', ')
}
