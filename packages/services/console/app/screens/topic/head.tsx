/** The header shared by all pages of a topic. */

import type { ComponentChildren, VNode } from 'preact'
import type { TopicPage, TopicRow } from '../../../src/api-types.ts'
import { FailureNotice } from '../../components/notice.tsx'
import { Tabs } from '../../components/tabs.tsx'
import { Title } from '../../components/title.tsx'
import { formatBytes, formatCount, formatExact, formatExactBytes, formatRate, plural } from '../../format.ts'
import { type Live, useLive } from '../../state/live.ts'
import { describeRetention } from '../retention.ts'
import { About } from './about.tsx'
import { TopicActions } from './actions.tsx'

interface TopicFrameProps {
  readonly name: string
  readonly children: (live: Live<TopicPage>) => ComponentChildren
}

export function TopicFrame({ name, children }: TopicFrameProps): VNode {
  const live = useLive<TopicPage>(`/api/topics/${encodeURIComponent(name)}`)
  const path = `/topics/${encodeURIComponent(name)}`
  const isGone = live.errorCode === 'UNKNOWN_TOPIC_OR_PARTITION'
  return (
    <>
      <div class="head">
        <Title text={name} />
        {live.data !== null && <Health topic={live.data.topic} />}
        {live.data?.topic.mirror != null && (
          <a class="is idle" href="/mirrors">
            Read-only: mirror {live.data.topic.mirror}
          </a>
        )}
        <span class="end" />
        {live.data !== null && <TopicActions topic={live.data.topic} />}
      </div>
      <Summary topic={live.data?.topic ?? null} />
      {!isGone && live.data?.topic.isInternal !== true && <About name={name} />}
      <Tabs
        label="Topic"
        tabs={[
          { title: 'Messages', href: path },
          { title: 'Overview', href: `${path}/overview` },
          ...(live.data?.topic.isDeadLetter === true ? [{ title: 'Failed records', href: `${path}/failures` }] : []),
          { title: 'Partitions', href: `${path}/partitions` },
          { title: 'Producers', href: `${path}/producers` },
          { title: 'Consumers', href: `${path}/consumers` },
          { title: 'Schema', href: `${path}/schema` },
          { title: 'Settings', href: `${path}/settings` },
          { title: 'Access', href: `${path}/access` },
          { title: 'Usage', href: `${path}/usage` },
        ]}
      />
      {live.error !== null && (
        <section>
          <FailureNotice text={live.error}>
            <a class="button small" href="/topics">
              All topics
            </a>
          </FailureNotice>
        </section>
      )}
      {children(live)}
    </>
  )
}

function Health({ topic: { health } }: { readonly topic: TopicRow }): VNode | null {
  if (health === 'ok') return null
  return (
    <span class={`is ${health === 'offline' ? 'bad' : 'warn'}`}>
      {health === 'offline' ? 'partitions offline' : health}
    </span>
  )
}

function Summary({ topic }: { readonly topic: TopicRow | null }): VNode {
  if (topic === null) return <p class="facts" />
  return (
    <p class="facts">
      <span>
        <b>{formatRate(topic.written)}</b> records/s
      </span>
      {topic.records === null ? (
        <span title="Some partition leaders are unavailable">record count unknown</span>
      ) : (
        <span title={formatExact(topic.records)}>
          <b>≈ {formatCount(topic.records)}</b> {topic.records === '1' ? 'record' : 'records'}
        </span>
      )}
      <span title={formatExactBytes(topic.bytes)}>
        <b>{formatBytes(topic.bytes)}</b>
      </span>
      <span>{plural(topic.partitions, 'partition')}</span>
      <span>{`replication factor ${topic.replicas}`}</span>
      <span>
        retention: <b title={describeRetention(topic, true)}>{describeRetention(topic)}</b>
      </span>
    </p>
  )
}
