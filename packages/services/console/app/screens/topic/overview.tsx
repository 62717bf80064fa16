/** A topic's throughput, partition load, producers and consumers. */

import type { VNode } from 'preact'
import type { TopicPage } from '../../../src/api-types.ts'
import { TimeAgo } from '../../components/duration.tsx'
import { Loading } from '../../components/loading.tsx'
import { RecentCharts } from '../../components/recent-charts.tsx'
import { formatBytes, plural, UNKNOWN } from '../../format.ts'
import { VolumeChart } from '../records/volume.tsx'
import { TopicFrame } from './head.tsx'
import { PartitionStrip } from './strip.tsx'
import { Readers, Writers } from './users.tsx'

const DAY_S = 86_400

export function TopicOverview({ name }: { readonly name: string }): VNode {
  return (
    <TopicFrame name={name}>
      {({ data, error }) => (data === null ? <Loading error={error} /> : <Overview page={data} />)}
    </TopicFrame>
  )
}

function Overview({ page }: { readonly page: TopicPage }): VNode {
  const path = `/topics/${encodeURIComponent(page.topic.name)}`
  const { time, load } = page
  return (
    <>
      <div class="answer">
        <Summary page={page} />
        <RecentCharts time={time} written={load.written} read={load.read} height={128} />
      </div>
      <PartitionStrip parts={page.parts} load={load} />
      <div class="halves">
        <Writers topic={page.topic.name} path={path} />
        <Readers page={page} path={path} />
      </div>
      <section class="only-shown" aria-labelledby="volume">
        <div class="bar">
          <h2 id="volume">Volume</h2>
          <span class="soft">Based on record timestamps.</span>
          <a class="link end" href={path}>
            Browse records
          </a>
        </div>
        <VolumeChart path={`/api${path}`} records={[]} reached={null} selectedPosition="" />
      </section>
    </>
  )
}

/** The statistics that the page header does not show. */
function Summary({ page: { topic, parts, time, backup } }: { readonly page: TopicPage }): VNode {
  const sum = (name: 'remoteBytes' | 'uploadLag'): number => parts.reduce((all, part) => all + Number(part[name]), 0)
  const isTiered = parts.some(({ remoteBytes }) => remoteBytes !== null)
  const [stored, records] =
    sum('remoteBytes') > 0
      ? [sum('remoteBytes'), Number(topic.records) - sum('uploadLag')]
      : [topic.bytes, Number(topic.records)]
  const size = stored === null || records <= 0 ? null : Number(stored) / records
  const leaders = [...new Set(parts.flatMap(({ leader }) => leader ?? []))].sort((a, b) => a - b)
  // The sizes are some seconds older than the offsets, so a new topic has records without a size.
  const about = (value: number | null): string =>
    value === null || size === 0 ? UNKNOWN : `≈ ${formatBytes(Math.round(value))}`
  return (
    <dl>
      <div>
        <dt>Last write</dt>
        <dd>{topic.lastWrite === null ? UNKNOWN : <TimeAgo time={topic.lastWrite} now={time} />}</dd>
      </div>
      <div>
        <dt>Last backup</dt>
        <dd title={backup?.url}>{backup === null ? 'none known' : <TimeAgo time={backup.atMs} now={time} />}</dd>
      </div>
      <div>
        <dt>Average record size</dt>
        <dd>{about(size)}</dd>
      </div>
      <div>
        <dt>Projected daily volume</dt>
        <dd>{about(size === null || topic.written === null ? null : size * topic.written * DAY_S)}</dd>
      </div>
      {isTiered && (
        <>
          <div>
            <dt>Local, remote</dt>
            <dd>{`${formatBytes(topic.bytes)}, ${formatBytes(sum('remoteBytes'))}`}</dd>
          </div>
          <div>
            <dt>Upload lag</dt>
            <dd>{plural(sum('uploadLag'), 'record')}</dd>
          </div>
        </>
      )}
      <div>
        <dt>Leaders</dt>
        <dd>
          {leaders.length === 0 ? 'none' : `${leaders.length === 1 ? 'broker' : 'brokers'} ${leaders.join(', ')}`}
        </dd>
      </div>
    </dl>
  )
}
