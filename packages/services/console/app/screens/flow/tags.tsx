/** The lineage of classified fields. */

import type { VNode } from 'preact'
import type { FlowGroup } from '../../../src/api-types.ts'
import type { LineageNode, TagFlow } from '../../../src/flow-types.ts'
import { hrefOf } from '../../../src/http/group-path.ts'
import { ChoiceLinks } from '../../components/choice.tsx'
import { Loading } from '../../components/loading.tsx'
import { FailureNotice } from '../../components/notice.tsx'
import { useLive } from '../../state/live.ts'
import { queryParam } from '../../state/route.ts'
import { Diagram } from './diagram.tsx'
import { buildGraph, MAX_NODES } from './graph.ts'

const ROLE_LABELS = {
  consumer: 'group',
  sink: 'sink connector',
  streams: 'Streams application',
  sql: 'SQL query',
} as const

export function TaggedFields(): VNode {
  const { data, error } = useLive<TagFlow>('/api/flow/tags')
  return (
    <>
      <p class="facts">
        <span>
          <b>Known:</b> topics whose latest schema contains the tag, and the groups that consume them.
        </span>
        <span>
          <b>Possible:</b> anything further downstream. The console cannot tell which fields an application copies.
        </span>
        <span>
          <b>Not shown:</b> consumers without a group, and records that a group produces under a different client id.
        </span>
      </p>
      {error !== null && <FailureNotice text={error} />}
      {data?.flow.gaps.map((gap) => (
        <p key={gap} class="warn-text">
          {gap}
        </p>
      ))}
      {data === null && <Loading error={error} />}
      {data?.paths.length === 0 && (
        <section class="empty">
          <h2>No tagged fields</h2>
          <p>
            Tag one with <code>ottla schema tag SUBJECT FIELD PII</code>
          </p>
        </section>
      )}
      {data !== null && data.paths.length > 0 && <TagPath {...data} />}
    </>
  )
}

function TagPath({ flow, paths }: TagFlow): VNode {
  const { tag, stops } = paths.find((path) => path.tag === queryParam('tag')) ?? paths[0]!
  const byKey = new Map(stops.map((stop) => [`${stop.kind}:${stop.name}`, stop]))
  const groups = new Map(flow.groups.map((group) => [group.id, group]))
  const whole = buildGraph(flow)
  const nodes = whole.nodes.flatMap((node) => {
    const stop = byKey.get(node.key)
    if (stop === undefined) return []
    const note = stop.isKnown ? `${stop.kind === 'topic' ? 'has' : 'gets'} ${tag}` : 'possible'
    return [{ ...node, note, isBad: false, speed: 0, isUnconfirmed: !stop.isKnown }]
  })
  const edges = whole.edges
    .filter(({ from, to }) => byKey.has(from) && byKey.has(to))
    .map((edge) => ({ ...edge, isUnconfirmed: edge.from.startsWith('group:') || !byKey.get(edge.from)!.isKnown }))
  return (
    <>
      <div class="bar tools tag-choice">
        <ChoiceLinks
          label="Tag"
          name="tag"
          options={paths.map((path, index) => ({ id: index === 0 ? '' : path.tag, label: path.tag }))}
        />
      </div>
      {nodes.length <= MAX_NODES && <Diagram graph={{ nodes, edges }} />}
      <ul class="flow-list" aria-label={`Where ${tag} goes`}>
        {stops.map((stop) => (
          <li key={`${stop.kind}:${stop.name}`} class={stop.kind}>
            <a class="name" href={hrefOf(`/${stop.kind}s/`, stop.name)}>
              {stop.name}
            </a>{' '}
            <span class="soft">
              {stop.isKnown ? 'Known' : 'Possible'}:{' '}
              {stop.kind === 'topic' ? describeTopic(stop) : describeGroup(stop, groups.get(stop.name)!)}
            </span>
          </li>
        ))}
      </ul>
    </>
  )
}

function describeTopic({ isKnown, fields, from }: LineageNode): string {
  if (!isKnown) return `no schema of this topic has the tag, but ${from.join(', ')} may copy the fields into it.`
  const named = fields.map(({ field, isEncrypted }) => `${field} (${isEncrypted ? 'encrypted' : 'not encrypted'})`)
  return `this topic contains ${named.join(', ')}.`
}

function describeGroup({ from }: LineageNode, { kind, connector }: FlowGroup): string {
  const reads = `this ${ROLE_LABELS[kind]} reads ${from.join(', ')}.`
  return connector === null ? reads : `${reads} Through ${connector}, the fields may leave Kafka.`
}
