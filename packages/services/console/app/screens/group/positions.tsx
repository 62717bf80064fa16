/** The group's committed offsets, by topic and member. */
import type { VNode } from 'preact'
import type { GroupPage, GroupPartition, MemberRow } from '../../../src/api-types.ts'
import { Count } from '../../components/amount.tsx'
import { Axis, LagBar, TimeLag } from '../../components/lag.tsx'
import { GroupState } from '../../components/status.tsx'
import { plural, UNKNOWN } from '../../format.ts'
import { NextRecords } from './next-records.tsx'
import { resetHref } from './reset-href.ts'

const AXIS_TICKS_MS = [300_000, 60_000, 10_000, 1000]

export function GroupOffsets({ data }: { readonly data: GroupPage }): VNode {
  if (data.parts.length === 0) {
    return (
      <section class="empty">
        <h2>{data.group.isPartial ? 'The offsets are unknown' : 'No committed offsets yet'}</h2>
        <p>Partitions appear here once the coordinator reports an assignment or a committed offset.</p>
      </section>
    )
  }
  return (
    <>
      {data.group.topics.map((topic) => (
        <TopicOffsets key={topic} topic={topic} data={data} />
      ))}
    </>
  )
}

interface TopicProps {
  readonly topic: string
  readonly data: GroupPage
}

function TopicOffsets({ topic, data }: TopicProps): VNode {
  const { parts, members } = data
  const { lateMs } = data.group
  const topicPartitions = parts.filter((part) => part.topic === topic)
  const readers = [...new Set(topicPartitions.map(({ memberId }) => memberId))]
  return (
    <section aria-label={topic}>
      <div class="bar">
        <h2>{topic}</h2>
        <span class="soft">{summarizeLag(topicPartitions, members, lateMs)}</span>
        <NextRecords group={data.group.id} topic={topic} />
      </div>
      <table class="parts fitted">
        <thead>
          <tr>
            <th class="subject">Member</th>
            <th class="n">Partition</th>
            <th class="n wide">Committed offset</th>
            <th class="n wider">End offset</th>
            <th class="n">Lag</th>
            <th class="n">Time lag</th>
            <th class="axis wider">
              <Axis marks={AXIS_TICKS_MS} />
            </th>
            <th>
              <span class="hidden">Actions</span>
            </th>
          </tr>
        </thead>
        {readers.map((id) => (
          <MemberRows
            key={id}
            group={data.group.id}
            lateMs={lateMs}
            isGrowing={data.group.trend === 'grows'}
            member={members.find((member) => member.id === id) ?? null}
            parts={topicPartitions.filter(({ memberId }) => memberId === id)}
          />
        ))}
      </table>
    </section>
  )
}

/** Summarizes the lag, and names the member if one alone is responsible. */
function summarizeLag(parts: readonly GroupPartition[], members: readonly MemberRow[], lateMs: number): string {
  const late = parts.filter(({ lagMs }) => lagMs !== null && lagMs >= lateMs)
  const unread = parts.reduce((sum, part) => sum + Number(part.unread), 0)
  const unknown = parts.filter((part) => part.unread === null).length
  if (unknown > 0) {
    const cause = parts.some(({ end }) => end === null) ? 'a leader does not respond' : 'no valid committed offset'
    return `The lag of ${unknown} of ${plural(parts.length, 'partition')} is unknown: ${cause}.`
  }
  if (late.length === 0) return `${plural(parts.length, 'partition')}, a lag of ${plural(unread, 'record')}`
  const laggingMemberIds = new Set(late.map(({ memberId }) => memberId))
  const name = members.find(({ id }) => laggingMemberIds.has(id))?.clientId
  if (laggingMemberIds.size === 1 && members.length > 1 && name !== undefined) {
    return `All of the lag is in ${plural(late.length, 'partition')} of ${name}.`
  }
  return `${late.length} of ${plural(parts.length, 'partition')} ${late.length === 1 ? 'lags' : 'lag'} behind.`
}

interface MemberRowsProps {
  readonly group: string
  readonly lateMs: number
  /** True if the lag of the group grows. The console does not know the trend of each member. */
  readonly isGrowing: boolean
  readonly member: MemberRow | null
  readonly parts: readonly GroupPartition[]
}

/** A member's status for its partitions of one topic. */
function MemberState({ parts, lateMs, isGrowing }: Omit<MemberRowsProps, 'group' | 'member'>): VNode {
  const hasLag = parts.some(({ unread }) => Number(unread) > 0)
  const isLate = parts.some(({ lagMs }) => lagMs !== null && lagMs >= lateMs)
  const isUnknown = parts.some(({ lagMs }) => lagMs === null)
  return (
    <p>
      <GroupState
        status={isLate ? 'behind' : isUnknown ? 'unknown' : isGrowing && hasLag ? 'not late yet' : 'keeps up'}
      />
    </p>
  )
}

function MemberName({ member: { id, clientId, instanceId, host } }: { readonly member: MemberRow }): VNode {
  return (
    <span class="long">
      <span class="cut" title={clientId}>
        {clientId}
      </span>
      <small class="cut" title={id}>
        {instanceId ?? host}
      </small>
    </span>
  )
}

function MemberRows({ group, member, parts, lateMs, isGrowing }: MemberRowsProps): VNode {
  return (
    <tbody>
      {parts.map(({ topic, partition, committed, end, unread, lagMs }, index) => (
        <tr key={partition}>
          {index === 0 && (
            <th class="member subject" rowSpan={parts.length} scope="rowgroup">
              {member === null ? <span class="dim">unassigned</span> : <MemberName member={member} />}
              {member !== null && <MemberState parts={parts} lateMs={lateMs} isGrowing={isGrowing} />}
            </th>
          )}
          <td class="n">{partition}</td>
          <td class="n data wide">{committed ?? UNKNOWN}</td>
          <td class="n data wider">{end ?? UNKNOWN}</td>
          <td class="n">
            <Count of={unread} />
          </td>
          <td class="n">
            <TimeLag ms={lagMs} lateMs={lateMs} />
          </td>
          <td class="dist wider">
            <LagBar ms={lagMs} lateMs={lateMs} />
          </td>
          <td class="n row-actions">
            <a
              class={`button quiet small ${unread === '0' ? 'invisible' : ''}`}
              href={resetHref(group, { topic, partition, to: 'skip' })}
              aria-label={`Skip the next record of partition ${partition}`}
            >
              Skip
            </a>
            <a
              class="button quiet small"
              href={resetHref(group, { topic, partition })}
              aria-label={`Reset partition ${partition}`}
            >
              Reset
            </a>
          </td>
        </tr>
      ))}
    </tbody>
  )
}
