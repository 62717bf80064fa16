import type { ComponentChildren, VNode } from 'preact'
import { type ClientList, type ClientRow, type ClientTraffic } from '../../src/api-types.ts'
import { Size } from '../components/amount.tsx'
import { TimeAgo } from '../components/duration.tsx'
import { FilterInput, pageFilter } from '../components/filter.tsx'
import { FailureNotice } from '../components/notice.tsx'
import { type Column, Table } from '../components/table.tsx'
import { formatRate, plural, UNKNOWN } from '../format.ts'
import { UnresponsiveBrokers } from '../parts/unresponsive-brokers.tsx'
import { useLive } from '../state/live.ts'
import { overview } from '../state/overview.ts'
import { queryParam, withQuery } from '../state/route.ts'
import { summarizeTopics } from './overview.tsx'

export const CLIENT_ROW_PX = 48

/** Records per second, to one topic or to all. */
function writeRate({ rates }: ClientRow, only?: string): number | null {
  return rates?.reduce((sum, { topic, perSecond }) => (topic === (only ?? topic) ? sum + perSecond : sum), 0) ?? null
}

function trafficColumn(
  id: keyof ClientTraffic,
  head: string,
  format: (rate: number) => ComponentChildren,
): Column<ClientRow> {
  return {
    id,
    head,
    kind: 'n wider',
    sortKey: ({ traffic }) => traffic?.[id] ?? null,
    cell: ({ traffic }) => (traffic === null ? UNKNOWN : format(traffic[id])),
  }
}

const formatByteRate = (rate: number): VNode => <Size of={Math.round(rate)} />

/** These cover all of a client's requests, so a topic's page omits them. */
const TRAFFIC_COLUMNS = [
  trafficColumn('requests', 'Requests/s', formatRate),
  trafficColumn('bytesIn', 'In/s', formatByteRate),
  trafficColumn('bytesOut', 'Out/s', formatByteRate),
]

export const clientColumns = (now: number, topic?: string): readonly Column<ClientRow>[] => [
  {
    id: 'name',
    head: 'Client id',
    kind: 'subject',
    sortKey: ({ id }) => id,
    cell: ({ id, host, principal, isThrottled }) => (
      <>
        <span class="name">{id === '' ? UNKNOWN : id}</span>{' '}
        {isThrottled && (
          <span class="is warn" title="A quota has delayed this client in the last 30 seconds">
            Throttled
          </span>
        )}
        <small class="origin cut">
          {principal.replace('User:', '')} at {host}
        </small>
      </>
    ),
  },
  {
    id: 'software',
    head: 'Library',
    kind: 'cut',
    sortKey: ({ software }) => software,
    cell: ({ software }) => software || UNKNOWN,
  },
  { id: 'reads', head: 'Groups', kind: 'wide cut', cell: ({ groups }) => summarizeTopics(groups) || UNKNOWN },
  { id: 'writes', head: 'Produces to', kind: 'wide cut', cell: ({ writes }) => summarizeTopics(writes) || UNKNOWN },
  {
    id: 'rate',
    head: 'Records/s',
    kind: 'n',
    sortKey: (client) => writeRate(client, topic),
    cell: (client) => (client.writes.length === 0 ? UNKNOWN : formatRate(writeRate(client, topic))),
  },
  ...(topic === undefined ? TRAFFIC_COLUMNS : []),
  {
    id: 'connections',
    head: 'Connections',
    kind: 'n widest',
    sortKey: ({ connections }) => connections,
    cell: ({ connections }) => connections,
  },
  { id: 'brokers', head: 'Brokers', kind: 'n widest', cell: ({ brokers }) => brokers.join(', ') },
  {
    id: 'since',
    head: 'Connected',
    kind: 'n soft wider',
    sortKey: ({ since }) => since,
    cell: ({ since }) => <TimeAgo time={since} now={now} />,
  },
]

/** The nodes of a cluster are clients of each other. */
function isNode({ id }: ClientRow): boolean {
  return /^(?:\d+|broker-\d+(?:-.*)?|raft-client-\d+)$/.test(id)
}

export function Clients(): VNode {
  const { data, error } = useLive<ClientList>('/api/clients')
  const clients = data?.clients ?? null
  const areNodesShown = queryParam('nodes') !== ''
  const listedClients = clients?.filter((client) => areNodesShown || !isNode(client)) ?? null
  const isSelected = pageFilter()
  const shown = listedClients?.filter(({ id, software, host }) => isSelected(id, software, host)) ?? null
  return (
    <>
      <div class="head">
        <h1>Clients</h1>
      </div>
      <p class="facts">
        {listedClients !== null && <span>{plural(listedClients.length, 'client')}</span>}
        <UnresponsiveBrokers brokers={data?.silent ?? []} />
      </p>
      {error !== null && <FailureNotice text={error} />}
      {data !== null && clients === null ? (
        <UnknownClients />
      ) : (
        <>
          <div class="bar tools">
            <FilterInput placeholder="Filter by name, library or address" />
            {clients?.some(isNode) === true && (
              <a class="check end" href={withQuery({ nodes: areNodesShown ? '' : '1' })}>
                {areNodesShown ? 'Hide brokers' : 'Show brokers'}
              </a>
            )}
          </div>
          <Table
            label="Clients"
            kind="clients fitted"
            rowPx={CLIENT_ROW_PX}
            columns={clientColumns(data?.time ?? 0)}
            rows={shown}
            keyOf={clientKey}
          />
        </>
      )}
    </>
  )
}

export function clientKey({ id, software, host, principal }: ClientRow): string {
  return `${id} ${software} ${host} ${principal}`
}

export function UnknownClients(): VNode {
  const user = overview.value.data?.user ?? null
  return (
    <section class="empty">
      <h2>{user === null ? 'The client list is not available here' : 'You are not authorized to view clients'}</h2>
      <p>
        {user === null
          ? 'The Kafka protocol has no API for listing connections. The built-in console of an Ottla broker shows them.'
          : `${user} needs DESCRIBE on the cluster.`}
      </p>
    </section>
  )
}
