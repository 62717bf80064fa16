/** A preview of a topic's producers and consumers. Their tabs show the full lists. */

import type { ComponentChildren, VNode } from 'preact'
import type { ClientList, GroupRow, TopicPage } from '../../../src/api-types.ts'
import { encodeGroupSegment } from '../../../src/http/group-path.ts'
import { TimeLag } from '../../components/lag.tsx'
import { FailureNotice } from '../../components/notice.tsx'
import { GroupState } from '../../components/status.tsx'
import { formatCount, UNKNOWN } from '../../format.ts'
import { UnresponsiveBrokers } from '../../parts/unresponsive-brokers.tsx'
import { useLive } from '../../state/live.ts'
import { clientKey } from '../clients.tsx'

const MAX_PREVIEW_ROWS = 5

export function Writers({ topic, path }: { readonly topic: string; readonly path: string }): VNode {
  const { data, error } = useLive<ClientList>('/api/clients')
  const writers = data?.clients?.filter(({ writes }) => writes.includes(topic)) ?? []
  const emptyText =
    data?.clients === null
      ? 'Producers appear only in the built-in console of an Ottla broker, and require DESCRIBE on the cluster.'
      : 'No active producers.'
  const rows = writers.map((client) => (
    <li key={clientKey(client)}>
      <span class="name">{client.id || UNKNOWN}</span>
      <span class="data soft">{client.host}</span>
    </li>
  ))
  return (
    <PreviewList
      title="Active producers"
      rows={rows}
      all={`${path}/producers`}
      emptyText={data === null ? '' : emptyText}
    >
      <UnresponsiveBrokers brokers={data?.silent ?? []} />
      {error !== null && <FailureNotice text={error} />}
    </PreviewList>
  )
}

export function Readers({ page, path }: { readonly page: TopicPage; readonly path: string }): VNode {
  // Rank coarsely, so that the order is stable across refreshes.
  const rank = ({ status, members }: GroupRow): number =>
    ['behind', 'stopped', 'out of range'].includes(status) ? 0 : members > 0 ? 1 : 2
  const rows = page.readers
    .toSorted((a, b) => rank(a) - rank(b) || (a.id < b.id ? -1 : 1))
    .map(({ id, status, lagMs, lateMs }) => (
      <li key={id}>
        <a class="name" href={`/groups/${encodeGroupSegment(id)}`}>
          {id}
        </a>
        <GroupState status={status} />
        <span class="n">
          <TimeLag ms={lagMs} lateMs={lateMs} /> <span class="dim wide">behind</span>
        </span>
      </li>
    ))
  const emptyText =
    page.topic.groups === null ? 'Unknown, because a broker is not responding.' : 'No group consumes this topic.'
  return <PreviewList title="Consumer groups" rows={rows} all={`${path}/consumers`} emptyText={emptyText} />
}

interface PreviewListProps {
  readonly title: string
  readonly rows: readonly VNode[]
  /** The URL of the full list. */
  readonly all: string
  /** The text for an empty list. */
  readonly emptyText: string
  readonly children?: ComponentChildren
}

function PreviewList({ title, rows, all, emptyText, children }: PreviewListProps): VNode {
  return (
    <section aria-label={title}>
      <div class="bar">
        <h2>{title}</h2>
        {rows.length > MAX_PREVIEW_ROWS && (
          <a class="link end" href={all}>
            Show all {formatCount(rows.length)}
          </a>
        )}
      </div>
      <ul class="some">{rows.length === 0 ? <li class="soft">{emptyText}</li> : rows.slice(0, MAX_PREVIEW_ROWS)}</ul>
      {children}
    </section>
  )
}
