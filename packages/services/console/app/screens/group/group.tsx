/** A group's tabs, which are lazy-loaded as one bundle. */
import type { VNode } from 'preact'
import { GroupFrame } from './head.tsx'
import { isShareGroup } from './is-shared.ts'
import { GroupLag } from './lag.tsx'
import { Members } from './members.tsx'
import { GroupOffsets } from './positions.tsx'
import { Rebalances } from './rebalances.tsx'
import { Settings } from './settings.tsx'
import { ShareGroupProgress } from './share-group.tsx'
import { Topology } from './topology.tsx'

interface TabProps {
  readonly name: string
}

/** The group's lag, its history, and the members responsible for it. */
export function Group({ name }: TabProps): VNode {
  return (
    <GroupFrame id={name}>
      {(data) => (
        <>
          <GroupLag data={data} />
          {isShareGroup(data) ? <ShareGroupProgress data={data} /> : <GroupOffsets data={data} />}
        </>
      )}
    </GroupFrame>
  )
}

export function GroupMembers({ name }: TabProps): VNode {
  return <GroupFrame id={name}>{(data) => <Members data={data} />}</GroupFrame>
}

export function GroupRebalances({ name }: TabProps): VNode {
  return <GroupFrame id={name}>{() => <Rebalances id={name} />}</GroupFrame>
}

export function GroupSettings({ name }: TabProps): VNode {
  return <GroupFrame id={name}>{({ group }) => <Settings group={group} />}</GroupFrame>
}

export function GroupTopology({ name }: TabProps): VNode {
  // An application's last report outlives its group.
  return (
    <>
      <GroupFrame id={name} />
      <Topology group={name} />
    </>
  )
}
