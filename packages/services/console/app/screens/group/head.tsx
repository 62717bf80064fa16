/** The header shared by all pages of a group. */

import type { ComponentChildren, VNode } from 'preact'
import type { GroupPage } from '../../../src/api-types.ts'
import { encodeGroupSegment } from '../../../src/http/group-path.ts'
import { Action } from '../../components/action.tsx'
import { Loading } from '../../components/loading.tsx'
import { FailureNotice, WarningNotice } from '../../components/notice.tsx'
import { GroupState } from '../../components/status.tsx'
import { Tabs } from '../../components/tabs.tsx'
import { Title } from '../../components/title.tsx'
import { TopicLinks } from '../../components/topic-links.tsx'
import { plural } from '../../format.ts'
import { previewChange } from '../../state/change.ts'
import { useLive } from '../../state/live.ts'
import { currentUrl, navigate } from '../../state/route.ts'

interface GroupFrameProps {
  readonly id: string
  readonly children?: (data: GroupPage) => ComponentChildren
}

export function GroupFrame({ id, children }: GroupFrameProps): VNode {
  const path = encodeGroupSegment(id)
  const { data, error } = useLive<GroupPage>(`/api/groups/${path}`)
  const isTopology = currentUrl.value.pathname === `/groups/${path}/topology`
  return (
    <>
      <div class="head">
        <Title text={id} />
        {data !== null && <GroupState status={data.group.status} />}
        <span class="end" />
        {data !== null && data.group.members === 0 && <DeleteGroupButton id={id} />}
        {data !== null && (
          <a class="button" href={`/groups/${path}/move`}>
            Reset offsets
          </a>
        )}
      </div>
      <Summary data={data} />
      <Tabs
        label="Group"
        tabs={[
          { title: 'Lag', href: `/groups/${path}` },
          { title: 'Members', href: `/groups/${path}/members` },
          { title: 'Rebalances', href: `/groups/${path}/rebalances` },
          { title: 'Settings', href: `/groups/${path}/settings` },
          ...(isTopology || data?.hasTopology === true
            ? [{ title: 'Topology', href: `/groups/${path}/topology` }]
            : []),
        ]}
      />
      {error !== null && (
        <section>
          <FailureNotice text={error}>
            <a class="button small" href="/groups">
              All groups
            </a>
          </FailureNotice>
        </section>
      )}
      {data?.outOfRange != null && (
        <section>
          <WarningNotice text={`The group ${data.outOfRange} Reset its offsets to choose where it continues.`} />
        </section>
      )}
      {children !== undefined && (data === null ? <Loading error={error} /> : children(data))}
    </>
  )
}

function Summary({ data }: { readonly data: GroupPage | null }): VNode {
  if (data === null) return <p class="facts" />
  const { group, assignor, coordinator, state } = data
  return (
    <p class="facts">
      {group.type !== '' && (
        <span>
          type <b>{group.type.toLowerCase()}</b>
        </span>
      )}
      <span>{plural(group.members, 'member')}</span>
      <TopicLinks verb="reads" topics={group.topics} />
      <span>
        state <b>{state}</b>
      </span>
      {assignor !== '' && (
        <span>
          assignor <b>{assignor}</b>
        </span>
      )}
      <span>
        coordinator <b>broker {coordinator}</b>
      </span>
    </p>
  )
}

function DeleteGroupButton({ id }: { readonly id: string }): VNode {
  const plan = () => previewChange(`/api/groups/${encodeGroupSegment(id)}`, { method: 'DELETE', body: {} })
  return (
    <Action label="Delete" title={`Delete the group ${id}`} plan={plan} done={() => navigate('/groups')}>
      <p>If the consumers restart, they begin as a new group. Records are not deleted.</p>
    </Action>
  )
}
