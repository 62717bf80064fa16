import type { VNode } from 'preact'
import type { BrokerRow, ClusterPage, DirectoryRow, QuorumNode, QuorumState } from '../../src/api-types.ts'
import { ActionLink } from '../components/action.tsx'
import { Count, Size } from '../components/amount.tsx'
import { Duration } from '../components/duration.tsx'
import { FailureNotice } from '../components/notice.tsx'
import { type Column, Table } from '../components/table.tsx'
import { formatCount, UNKNOWN } from '../format.ts'
import { useLive } from '../state/live.ts'
import { Reassignments } from './moves/progress.tsx'
import { describeFaultTolerance } from './quorum.ts'

const percent = (share: number | null): string => (share === null ? UNKNOWN : `${Math.round(share * 100)} %`)

const brokerColumns: readonly Column<BrokerRow>[] = [
  {
    id: 'id',
    head: 'Broker',
    sortKey: ({ id }) => id,
    cell: ({ id }) => (
      <a class="name link" href={`/cluster/${id}`} title="View broker settings">
        Broker {id}
      </a>
    ),
  },
  {
    id: 'state',
    head: 'State',
    cell: ({ isAlive, isSilent, broken }) =>
      !isAlive ? (
        <span class="is bad">Down</span>
      ) : isSilent ? (
        <span class="is bad">Not responding</span>
      ) : broken.length > 0 ? (
        <span class="is bad">
          {broken.length === 1 ? 'A directory is' : `${broken.length} directories are`} offline
        </span>
      ) : (
        <span class="is ok">Running</span>
      ),
  },
  { id: 'address', head: 'Address', kind: 'data wide', cell: ({ address }) => address ?? UNKNOWN },
  { id: 'rack', head: 'Rack', kind: 'soft wide', cell: ({ rack }) => rack ?? UNKNOWN },
  {
    id: 'leads',
    head: 'Leaders',
    kind: 'n wide',
    sortKey: ({ leads }) => leads,
    cell: ({ leads }) => formatCount(leads),
  },
  {
    id: 'replicas',
    head: 'Replicas',
    kind: 'n wide',
    sortKey: ({ replicas }) => replicas,
    cell: ({ replicas }) => formatCount(replicas),
  },
  {
    id: 'size',
    head: 'Size',
    kind: 'n',
    sortKey: (broker) => (broker.bytes === null ? null : Number(broker.bytes)),
    cell: (broker) => <Size of={broker.bytes} />,
  },
  {
    id: 'skew',
    head: <span title="Deviation from the average data size per broker">Skew</span>,
    kind: 'n wide',
    sortKey: ({ skew }) => skew,
    cell: ({ skew }) => `${skew !== null && skew >= 0.005 ? '+' : ''}${percent(skew)}`,
  },
  {
    id: 'disk',
    head: 'Disk used',
    kind: 'n wide',
    sortKey: ({ disk }) => disk,
    cell: ({ disk }) => percent(disk),
  },
]

const drainColumn: Column<BrokerRow> = {
  id: 'drain',
  head: <span class="hidden">Drain</span>,
  kind: 'n wide',
  cell: ({ id, replicas }) =>
    replicas > 0 && (
      <ActionLink kind="small" permission="administer" href={`/move-partitions?drain=${id}`}>
        Drain
      </ActionLink>
    ),
}

export function Cluster(): VNode {
  const { data, error } = useLive<ClusterPage>('/api/cluster')
  return (
    <>
      <div class="head">
        <h1>Cluster</h1>
        <span class="end" />
        {data !== null && data.brokers.length > 1 && (
          <ActionLink permission="administer" href="/move-partitions">
            Rebalance partitions
          </ActionLink>
        )}
      </div>
      <p class="facts">
        {data !== null && (
          <span>
            id <code>{data.clusterId}</code>
          </span>
        )}
      </p>
      {error !== null && <FailureNotice text={error} />}
      <Reassignments />
      <section aria-labelledby="brokers">
        <h2 id="brokers">Brokers</h2>
        <Table
          label="Brokers"
          kind="brokers"
          columns={data !== null && data.brokers.length > 1 ? [...brokerColumns, drainColumn] : brokerColumns}
          rows={data?.brokers ?? null}
          keyOf={({ id }) => String(id)}
        />
      </section>
      {data !== null && data.directories.length > 0 && <Directories directories={data.directories} />}
      {data?.quorumFailure != null && (
        <section aria-labelledby="quorum">
          <h2 id="quorum">Controllers</h2>
          <FailureNotice text={`The controllers are not responding: ${data.quorumFailure}`} />
        </section>
      )}
      {data?.quorum != null && <Quorum quorum={data.quorum} />}
      {data !== null && data.features.length > 0 && <Features features={data.features} />}
    </>
  )
}

const directoryColumns: readonly Column<DirectoryRow>[] = [
  { id: 'broker', head: 'Broker', cell: ({ broker }) => broker },
  {
    id: 'path',
    head: 'Directory',
    cell: ({ path, error }) => (
      <>
        <code class="name" title={path}>
          {path}
        </code>{' '}
        {error !== null && (
          <span class="is bad" title={error}>
            Offline
          </span>
        )}
      </>
    ),
  },
  {
    id: 'replicas',
    head: 'Replicas',
    kind: 'n wide',
    cell: (dir) => formatCount(dir.error === null ? dir.replicas : null),
  },
  { id: 'stored', head: 'Size', kind: 'n', cell: (dir) => <Size of={dir.error === null ? dir.bytes : null} /> },
  { id: 'free', head: 'Disk free', kind: 'n wide', cell: ({ freeBytes }) => <Size of={freeBytes} /> },
  { id: 'used', head: 'Disk used', kind: 'n wide', cell: ({ disk }) => percent(disk) },
]

function Directories({ directories }: { readonly directories: readonly DirectoryRow[] }): VNode {
  return (
    <section aria-labelledby="directories">
      <h2 id="directories">Log directories</h2>
      <Table
        label="Log directories"
        kind="directories"
        columns={directoryColumns}
        rows={directories}
        keyOf={({ broker, path }) => `${broker} ${path}`}
      />
    </section>
  )
}

const nodeColumns = (quorum: QuorumState): readonly Column<QuorumNode>[] => [
  { id: 'node', head: 'Node', cell: ({ id }) => <span class="name">{id}</span> },
  {
    id: 'role',
    head: 'Role',
    cell: ({ id, isVoter }) => (id === quorum.leader ? 'Leader' : isVoter ? 'Follower' : 'Observer'),
  },
  { id: 'missing', head: 'Lag', kind: 'n', cell: ({ missing }) => <Count of={missing} /> },
  {
    id: 'caught',
    head: 'Last caught up',
    kind: 'n',
    cell: (node) =>
      node.isCaughtUp ? (
        'now'
      ) : node.caughtUpMs === null ? (
        UNKNOWN
      ) : (
        <>
          <Duration ms={node.caughtUpMs} /> ago
        </>
      ),
  },
]

function Quorum({ quorum }: { readonly quorum: QuorumState }): VNode {
  return (
    <section aria-labelledby="quorum">
      <div class="bar">
        <h2 id="quorum">Controllers</h2>
        <span class="soft">
          Node {quorum.leader} is the leader (epoch {quorum.epoch}). {describeFaultTolerance(quorum)}
        </span>
      </div>
      <Table
        label="Controllers"
        kind="controllers"
        columns={nodeColumns(quorum)}
        rows={quorum.nodes}
        keyOf={({ id }) => String(id)}
      />
    </section>
  )
}

function Features({ features }: { readonly features: ClusterPage['features'] }): VNode {
  return (
    <section aria-labelledby="features">
      <h2 id="features">Features</h2>
      <Table
        label="Features"
        kind="features"
        columns={[
          { id: 'name', head: 'Name', cell: ({ name }) => <code>{name}</code> },
          { id: 'level', head: 'Level', kind: 'n', cell: ({ level }) => (level === 0 ? 'off' : level) },
          { id: 'highest', head: 'Max level', kind: 'n', cell: ({ highest }) => highest },
        ]}
        rows={features}
        keyOf={({ name }) => name}
      />
    </section>
  )
}
