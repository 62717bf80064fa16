/** Converts a worker's responses to API rows. */

import type { ConfigInfo, ConnectorStatus } from '@ottla/client/connect-rest'
import type { ConnectorRow, ConnectorStatusWord, FormField } from '../api-types.ts'
import type { Call } from '../http/route.ts'
import { timeLagOf, totalLag } from '../watch/group-status.ts'
import type { ClusterSnapshot } from '../watch/snapshot.ts'
import { rootCause } from './reason.ts'
import type { ExpandedConnector } from './worker.ts'

export function connectorRow(
  name: string,
  { status, info: { config } }: ExpandedConnector,
  topics: readonly string[],
  snapshot: ClusterSnapshot,
  { history }: Call['watcher'],
): ConnectorRow {
  const { tasks, type } = status
  const groupId = sinkGroup(status.name, config)
  const group = type === 'sink' ? snapshot.groups.get(groupId) : undefined
  const unread = group === undefined ? null : totalLag(group)
  const speeds =
    type === 'sink'
      ? [history.speed(`read ${groupId}`, snapshot.time)]
      : topics.map((topic) => history.speed(`written ${topic}`, snapshot.time))
  const known = speeds.filter((speed) => speed !== null)
  return {
    name,
    type,
    kind: shortName(config['connector.class'] ?? ''),
    status: overallStatus(status),
    tasks: tasks.length,
    failedTasks: tasks.filter(({ state }) => state === 'FAILED').length,
    reason: reasonOf(status),
    topics,
    group: type === 'sink' ? groupId : null,
    perSecond: known.length === 0 ? null : known.reduce((total, speed) => total + speed, 0),
    unread: unread === null ? null : String(unread),
    lagMs: group === undefined ? null : timeLagOf(group),
  }
}

export function sinkGroup(name: string, config: ExpandedConnector['info']['config']): string {
  return config['consumer.override.group.id'] ?? `connect-${name}`
}

/** An Ottla task that keeps retrying stays RUNNING, and has a trace. */
export function stateOf({ state, trace }: { readonly state: string; readonly trace?: string | undefined }): string {
  return state === 'RUNNING' && trace ? 'retrying' : state.toLowerCase()
}

export function reasonOf(status: ConnectorStatus): string | null {
  const state = overallStatus(status)
  return rootCause([status.connector, ...status.tasks].find((part) => stateOf(part) === state && part.trace)?.trace)
}

export function overallStatus({ connector, tasks }: ConnectorStatus): ConnectorStatusWord {
  const states = [connector, ...tasks].map(stateOf)
  if (states.includes('failed')) return 'failed'
  if (connector.state === 'PAUSED') return 'paused'
  if (connector.state === 'STOPPED') return 'stopped'
  if (states.includes('retrying')) return 'retrying'
  return tasks.length > 0 && states.every((state) => state === 'running') ? 'running' : 'starting'
}

/** `io.confluent.connect.jdbc.JdbcSourceConnector` is `JdbcSource`. */
export function shortName(type: string): string {
  // Debezium's sink has the same simple class name as Confluent's.
  if (type === 'io.debezium.connector.jdbc.JdbcSinkConnector') return 'DebeziumJdbcSink'
  return type.slice(type.lastIndexOf('.') + 1).replace(/Connector$/, '')
}

export function formField({ definition, value }: ConfigInfo): FormField {
  const warning = warningOf(definition)
  const { name, type, required, default_value: byDefault, importance, documentation } = definition
  return {
    name,
    type: type === 'BOOLEAN' || type === 'PASSWORD' ? (type.toLowerCase() as 'boolean' | 'password') : 'text',
    isRequired: required,
    isImportant: importance === 'HIGH',
    byDefault,
    explanation: warning === null ? (documentation ?? '') : '',
    choices: value.recommended_values,
    errors: value.errors,
    warning,
  }
}

/** Ottla workers report unknown configs in the `Warnings` group. */
export function warningOf({ group, documentation }: ConfigInfo['definition']): string | null {
  return group === 'Warnings' ? documentation : null
}
