import type { VNode } from 'preact'
import type { ConnectorRow, ConnectorStatusWord, GroupStatus } from '../../src/api-types.ts'

const GROUP_BADGES: Readonly<Record<GroupStatus, readonly [string, string]>> = {
  'keeps up': ['ok', 'Keeping up'],
  'not late yet': ['idle', 'Lag growing'],
  behind: ['warn', 'Falling behind'],
  stopped: ['warn', 'Stopped'],
  'out of range': ['warn', 'Out of range'],
  'no members': ['idle', 'No members'],
  rebalancing: ['ok', 'Rebalancing'],
  'no commits': ['idle', 'No commits yet'],
  unknown: ['idle', 'Unknown'],
}

export function GroupState({ status }: { readonly status: GroupStatus }): VNode {
  const [shape, word] = GROUP_BADGES[status]
  return <span class={`is ${shape}`}>{word}</span>
}

const CONNECTOR_BADGES: Readonly<Record<ConnectorStatusWord, readonly [string, string]>> = {
  running: ['ok', 'Running'],
  retrying: ['warn', 'Retrying'],
  paused: ['idle', 'Paused'],
  stopped: ['idle', 'Stopped'],
  starting: ['ok', 'Starting'],
  failed: ['bad', 'Failed'],
}

export function ConnectorState({ of: { status, tasks, failedTasks } }: { readonly of: ConnectorRow }): VNode {
  const [shape, word] = CONNECTOR_BADGES[status]
  const isPartlyFailed = failedTasks > 0 && failedTasks < tasks
  return <span class={`is ${shape}`}>{isPartlyFailed ? `${failedTasks} of ${tasks} tasks failed` : word}</span>
}
