/** The live data flow graph. */

import type { VNode } from 'preact'
import type { Flow as FlowData } from '../../../src/api-types.ts'
import { hrefOf } from '../../../src/http/group-path.ts'
import { plural } from '../../format.ts'
import { Choice } from '../../parts/choice.tsx'
import { Filter, filterOfPage } from '../../parts/filter.tsx'
import { Failure } from '../../parts/notice.tsx'
import { useLive } from '../../state/live.ts'
import { overview } from '../../state/overview.ts'
import { query, withQuery } from '../../state/route.ts'
import { type Box, type Graph, graphOf, MAX_BOXES, partOf } from './graph.ts'
import { FlowList } from './list.tsx'
import { Picture } from './picture.tsx'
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
      {data !== null && data.topics.length > 0 && <Chosen graph={graphOf(data)} />}
    </>
  )
}

function Chosen({ graph }: { readonly graph: Graph }): VNode {
  const focus = query('focus')
  const isWanted = filterOfPage()
  const part = partOf(graph, ({ key, name }) => (focus === '' ? isWanted(name) : key === focus), MAX_BOXES)
  const isList = query('view') === 'list'
  return (
    <>
      <div class="bar tools">
        {focus === '' ? (
          <Filter placeholder="Filter by topic, group or client" />
        ) : (
          <Focus box={graph.boxes.find(({ key }) => key === focus)} />
        )}
        <div class="end wide">
          <Choice label="View" name="view" options={VIEWS} />
        </div>
      </div>
      {part.leftOut.length > 0 && (
        <p class="soft">
          Not shown: {inWords(part.leftOut)}. Groups in trouble and busy topics come first.{' '}
          {focus === ''
            ? 'Use the filter to find the others.'
            : 'Go back to all, and use the filter to find the others.'}
        </p>
      )}
      {part.boxes.length === 0 && focus === '' && <p class="more">Nothing matches the filter.</p>}
      {part.boxes.length > 0 && !isList && <Picture graph={part} />}
      {part.boxes.length > 0 && <FlowList graph={part} kind={isList ? '' : 'for-phone'} />}
    </>
  )
}

function Focus({ box }: { readonly box: Box | undefined }): VNode {
  return (
    <>
      <span class="flow-focus">
        {box === undefined ? (
          `The flow has no ${query('focus').replace(':', ' ')} now.`
        ) : (
          <>
            Upstream and downstream of <b>{box.name}</b>
          </>
        )}
      </span>
      {box !== undefined && (
        <a class="button" href={hrefOf(PAGES[box.kind], box.name)}>
          Open the {box.kind}
        </a>
      )}
      <a class="button quiet" href={withQuery({ focus: '' })}>
        Show all
      </a>
    </>
  )
}

/** `380 topics, 2 groups` */
function inWords(boxes: readonly Box[]): string {
  const byKind = Map.groupBy(boxes, ({ kind }) => kind)
  return Array.from(byKind, ([kind, some]) => plural(some.length, kind)).join(', ')
}
