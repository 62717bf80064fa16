/** The live data flow graph. */

import type { VNode } from 'preact'
import type { Flow as FlowData } from '../../../src/api-types.ts'
import { hrefOf } from '../../../src/http/group-path.ts'
import { Choice } from '../../components/choice.tsx'
import { Filter, pageFilter } from '../../components/filter.tsx'
import { Failure } from '../../components/notice.tsx'
import { plural } from '../../format.ts'
import { useLive } from '../../state/live.ts'
import { overview } from '../../state/overview.ts'
import { query, withQuery } from '../../state/route.ts'
import { Diagram } from './diagram.tsx'
import { buildGraph, type FlowNode, type Graph, MAX_NODES, selectSubgraph } from './graph.ts'
import { FlowList } from './list.tsx'
import { TaggedFields } from './tags.tsx'

const PAGES = { producer: '/clients?filter=', connector: '/connectors/', topic: '/topics/', group: '/groups/' } as const
const SUBJECTS = [
  { id: '', label: 'Records' },
  { id: 'tags', label: 'Tagged fields' },
]
const VIEWS = [
  { id: '', label: 'Picture' },
  { id: 'list', label: 'List' },
]

export function Flow(): VNode {
  return (
    <>
      <div class="head">
        <h1>Flow</h1>
        <div class="end">
          <Choice label="What flows" name="of" options={SUBJECTS} />
        </div>
      </div>
      {query('of') === 'tags' ? <TaggedFields /> : <Records />}
    </>
  )
}

function Records(): VNode {
  const { data, error } = useLive<FlowData>('/api/flow').value
  const isUser = (overview.value.data?.user ?? null) !== null
  return (
    <>
      <p class="facts">
        <span>
          {data?.hasClients === false
            ? `From topics to consumer groups. ${isUser ? 'You may not see which clients write.' : 'Only the console of an Ottla broker knows which clients write.'}`
            : 'From applications through topics to consumer groups.'}{' '}
          Choose a name to follow its records.
          {query('view') !== 'list' && <span class="wide"> A thick line carries many records.</span>}
        </span>
      </p>
      {error !== null && <Failure text={error} />}
      {data?.gaps.map((gap) => (
        <p key={gap} class="warn-text">
          {gap}
        </p>
      ))}
      {data?.topics.length === 0 && (
        <section class="empty">
          <h2>No topics yet</h2>
          <p>
            <a class="link" href="/">
              Write a first record, or start the demo
            </a>
          </p>
        </section>
      )}
      {data !== null && data.topics.length > 0 && <FilteredGraph graph={buildGraph(data)} />}
    </>
  )
}

function FilteredGraph({ graph }: { readonly graph: Graph }): VNode {
  const focus = query('focus')
  const isSelected = pageFilter()
  const part = selectSubgraph(graph, ({ key, name }) => (focus === '' ? isSelected(name) : key === focus), MAX_NODES)
  const isList = query('view') === 'list'
  return (
    <>
      <div class="bar tools">
        {focus === '' ? (
          <Filter placeholder="Filter by topic, group or client" />
        ) : (
          <Focus node={graph.nodes.find(({ key }) => key === focus)} />
        )}
        <div class="end wide">
          <Choice label="View" name="view" options={VIEWS} />
        </div>
      </div>
      {part.omitted.length > 0 && (
        <p class="soft">
          Not shown: {countByKind(part.omitted)}. Groups in trouble and busy topics come first.{' '}
          {focus === ''
            ? 'Use the filter to find the others.'
            : 'Go back to all, and use the filter to find the others.'}
        </p>
      )}
      {part.nodes.length === 0 && focus === '' && <p class="more">Nothing matches the filter.</p>}
      {part.nodes.length > 0 && !isList && <Diagram graph={part} />}
      {part.nodes.length > 0 && <FlowList graph={part} kind={isList ? '' : 'for-phone'} />}
    </>
  )
}

function Focus({ node }: { readonly node: FlowNode | undefined }): VNode {
  return (
    <>
      <span class="flow-focus">
        {node === undefined ? (
          `The flow has no ${query('focus').replace(':', ' ')} now.`
        ) : (
          <>
            Upstream and downstream of <b>{node.name}</b>
          </>
        )}
      </span>
      {node !== undefined && (
        <a class="button" href={hrefOf(PAGES[node.kind], node.name)}>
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
