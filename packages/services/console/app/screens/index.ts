/** The routing table. The first screen whose path matches the URL is shown. */

import type { ComponentType } from 'preact'
import type { Permission } from '../../src/api-types.ts'
import { decodeGroupSegment } from '../../src/http/group-path.ts'
import { lazy } from '../components/lazy.tsx'
import { AddAcls } from './access/add.tsx'
import { CheckAccess } from './access/check.tsx'
import { AclsPage } from './access/rules.tsx'
import { Users } from './access/users.tsx'
import { Alerts } from './alerts.tsx'
import { Clients } from './clients.tsx'
import { Cluster } from './cluster.tsx'
import { CreateTopic } from './create-topic.tsx'
import { DemoPage } from './demo.tsx'
import type * as GroupPages from './group/group.tsx'
import { ResetOffsets } from './group/reset-offsets.tsx'
import { Groups } from './groups.tsx'
import { Overview } from './overview.tsx'
import type * as SchemaPages from './schemas/index.ts'
import { BrokerSettings } from './settings/broker.tsx'
import { TopicConsumers } from './topic/consumers.tsx'
import { TopicMessages } from './topic/messages.tsx'
import { TopicPartitions } from './topic/partitions.tsx'
import { TopicProducers } from './topic/producers.tsx'
import { TopicSettings } from './topic/settings.tsx'
import { Topics } from './topics.tsx'

export interface Screen {
  /** `{name}` matches any segment, which is passed to the component. */
  readonly path: string
  readonly title: string
  readonly show: ComponentType<{ readonly name: string }>
  /** The letter after `g` that opens the page. Only pages in the navigation have one. */
  readonly key?: string
  /** The heading that the page is listed under. Headings appear in the order of their first page. */
  readonly section?: 'Data' | 'Processing' | 'Monitoring' | 'Administration'
  /** The navigation entry to highlight. Default: derived from the path. */
  readonly within?: string
  /** True if the query string identifies the page's subject, so the command palette cannot open it. */
  readonly needsQuery?: boolean
  /** Default: `read`. */
  readonly permission?: Permission
}

const schemaPage = (name: keyof typeof SchemaPages): Screen['show'] =>
  lazy(async () => (await import('./schemas/index.ts'))[name])

const WriteRecord = lazy(async () => (await import('./records/write.tsx')).WriteRecord)
const groupPage = (name: keyof typeof GroupPages): Screen['show'] =>
  lazy(async () => (await import('./group/group.tsx'))[name])

export const screens: readonly Screen[] = [
  { path: '/', title: 'Overview', show: Overview, key: 'o' },
  { path: '/topics', title: 'Topics', show: Topics, key: 't', section: 'Data' },
  { path: '/groups', title: 'Consumers', show: Groups, key: 'c', section: 'Data' },
  {
    path: '/flow',
    title: 'Flow',
    show: lazy(async () => (await import('./flow/flow.tsx')).Flow),
    key: 'f',
    section: 'Data',
  },
  {
    path: '/sql',
    title: 'SQL',
    show: lazy(async () => (await import('./sql/sql.tsx')).Sql),
    key: 'q',
    section: 'Processing',
  },
  { path: '/schemas', title: 'Schemas', show: schemaPage('Subjects'), key: 's', section: 'Data' },
  {
    path: '/connectors',
    title: 'Connect',
    show: lazy(async () => (await import('./connect/list.tsx')).Connectors),
    key: 'n',
    section: 'Processing',
  },
  { path: '/clients', title: 'Clients', show: Clients, key: 'l', section: 'Monitoring' },
  {
    path: '/transactions',
    title: 'Transactions',
    show: lazy(async () => (await import('./transactions/list.tsx')).Transactions),
    key: 'x',
    section: 'Monitoring',
  },
  { path: '/cluster', title: 'Cluster', show: Cluster, key: 'b', section: 'Administration' },
  {
    path: '/quotas',
    title: 'Quotas',
    show: lazy(async () => (await import('./quotas.tsx')).Quotas),
    key: 'i',
    section: 'Administration',
  },
  {
    path: '/mirrors',
    title: 'Mirrors',
    show: lazy(async () => (await import('./mirrors.tsx')).Mirrors),
    key: 'r',
    section: 'Processing',
  },
  {
    path: '/charts',
    title: 'Charts',
    show: lazy(async () => (await import('./charts/charts.tsx')).Charts),
    key: 'm',
    section: 'Monitoring',
  },
  { path: '/alerts', title: 'Alerts', show: Alerts, key: 'w', section: 'Monitoring' },
  { path: '/access', title: 'Access', show: AclsPage, key: 'a', section: 'Administration' },
  {
    path: '/audit',
    title: 'Audit',
    permission: 'read-sensitive',
    show: lazy(async () => (await import('./audit/audit.tsx')).Audit),
    key: 'u',
    section: 'Administration',
  },
  { path: '/settings', title: 'Settings', show: BrokerSettings, key: 'e', section: 'Administration' },
  { path: '/access/users', title: 'Users', show: Users },
  { path: '/access/check', title: 'Check access', show: CheckAccess },
  { path: '/access/add', title: 'Add a permission', permission: 'administer', show: AddAcls },
  {
    path: '/move-partitions',
    title: 'Reassign partitions',
    permission: 'administer',
    show: lazy(async () => (await import('./reassignments/plan.tsx')).PlanReassignment),
    within: '/cluster',
  },
  { path: '/demo', title: 'Start the demo', permission: 'write', show: DemoPage, within: '/' },
  { path: '/create-topic', title: 'Create a topic', permission: 'write', show: CreateTopic, within: '/topics' },
  {
    path: '/create-connector',
    title: 'Create a connector',
    permission: 'administer',
    show: lazy(async () => (await import('./connect/create.tsx')).CreateConnector),
    within: '/connectors',
  },
  {
    path: '/create-schema',
    title: 'Register a schema',
    permission: 'write',
    show: lazy(async () => (await import('./schemas/register.tsx')).NewSubject),
    within: '/schemas',
  },
  { path: '/schemas/{name}', title: 'Schema', show: schemaPage('SchemaText') },
  { path: '/schemas/{name}/changes', title: 'Schema changes', show: schemaPage('SchemaChangesPage') },
  { path: '/schemas/{name}/types', title: 'Schema types', show: schemaPage('SchemaTypes') },
  {
    path: '/schemas/{name}/new',
    title: 'New schema version',
    show: lazy(async () => (await import('./schemas/register.tsx')).NewVersion),
  },
  {
    path: '/connectors/{name}',
    title: 'Connector',
    show: lazy(async () => (await import('./connect/connector.tsx')).ConnectorTasks),
  },
  {
    path: '/connectors/{name}/pipeline',
    title: 'Pipeline',
    show: lazy(async () => (await import('./connect/connector.tsx')).ConnectorPipeline),
  },
  {
    path: '/connectors/{name}/settings',
    title: 'Connector settings',
    show: lazy(async () => (await import('./connect/connector.tsx')).ConnectorSettings),
  },
  { path: '/topics/{name}', title: 'Topic', show: TopicMessages },
  {
    path: '/topics/{name}/failures',
    title: 'Failed records',
    show: lazy(async () => (await import('./topic/failures.tsx')).TopicFailures),
  },
  {
    path: '/topics/{name}/overview',
    title: 'Topic overview',
    show: lazy(async () => (await import('./topic/overview.tsx')).TopicOverview),
  },
  { path: '/topics/{name}/partitions', title: 'Topic partitions', show: TopicPartitions },
  { path: '/topics/{name}/write', title: 'Write a record', permission: 'write', show: WriteRecord },
  { path: '/topics/{name}/producers', title: 'Topic producers', show: TopicProducers },
  { path: '/topics/{name}/consumers', title: 'Topic consumers', show: TopicConsumers },
  { path: '/topics/{name}/schema', title: 'Topic schema', show: schemaPage('TopicSchemas') },
  { path: '/topics/{name}/settings', title: 'Topic settings', show: TopicSettings },
  {
    path: '/topics/{name}/usage',
    title: 'Topic usage',
    show: lazy(async () => (await import('./topic/usage.tsx')).TopicUsage),
  },
  {
    path: '/topics/{name}/access',
    title: 'Topic access',
    show: lazy(async () => (await import('./topic/access.tsx')).TopicAccess),
  },
  { path: '/groups/{name}', title: 'Consumer group', show: groupPage('Group') },
  { path: '/groups/{name}/members', title: 'Group members', show: groupPage('GroupMembers') },
  { path: '/groups/{name}/rebalances', title: 'Group rebalances', show: groupPage('GroupRebalances') },
  { path: '/groups/{name}/settings', title: 'Group settings', show: groupPage('GroupSettings') },
  { path: '/groups/{name}/topology', title: 'Streams topology', show: groupPage('GroupTopology') },
  { path: '/groups/{name}/move', title: 'Reset offsets', show: ResetOffsets },
  {
    path: '/transaction',
    title: 'Transaction',
    show: lazy(async () => (await import('./transactions/detail.tsx')).Transaction),
    within: '/transactions',
    needsQuery: true,
  },
  { path: '/cluster/{name}', title: 'Broker', show: BrokerSettings, within: '/settings' },
]

export function screenAt(pathname: string): { screen: Screen; name: string } | null {
  const parts = pathname.split('/')
  for (const screen of screens) {
    const pattern = screen.path.split('/')
    const isMatch =
      pattern.length === parts.length &&
      pattern.every((segment, index) => segment === '{name}' || segment === parts[index])
    if (!isMatch) continue
    try {
      const name = decodeURIComponent(parts[pattern.indexOf('{name}')] ?? '')
      return { screen, name: parts[1] === 'groups' ? decodeGroupSegment(name) : name }
    } catch {
      // The URL contains an invalid percent-encoding.
      return null
    }
  }
  return null
}
