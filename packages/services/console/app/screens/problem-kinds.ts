import { hrefOf } from '../../src/http/group-path.ts'
import type { AlertKind } from '../../src/operation-types.ts'

/** The label and detail page of each problem kind. The subject goes between `href` and `tab`. */
export const PROBLEM_KINDS: Readonly<
  Record<AlertKind, readonly [word: string, action: string, href: string, tab?: string]>
> = {
  outage: ['No response', 'Open cluster', '/cluster#'],
  offline: ['Offline', 'Open topic', '/topics/', '/partitions'],
  replicas: ['Under-replicated', 'Open topic', '/topics/', '/partitions'],
  broker: ['Broker failed', 'Open cluster', '/cluster#'],
  controller: ['Quorum problem', 'Open cluster', '/cluster#'],
  directory: ['Disk problem', 'Open cluster', '/cluster#'],
  disk: ['Disk almost full', 'Open cluster', '/cluster#'],
  behind: ['Falling behind', 'Open group', '/groups/'],
  stopped: ['Stopped', 'Open group', '/groups/'],
  'out-of-range': ['Out of range', 'Open group', '/groups/'],
  'failed-records': ['Failed records', 'Review records', '/topics/', '/failures'],
  'data-loss': ['Data loss', 'Open topic', '/topics/', '/partitions'],
  damage: ['Damaged replica', 'Open topic', '/topics/', '/partitions'],
  tiering: ['Tiering failure', 'Open topic', '/topics/', '/partitions'],
  uploads: ['Uploads failing', 'Open topic', '/topics/', '/partitions'],
  'hanging-transaction': ['Reads blocked', 'Open topic', '/topics/', '/partitions'],
  'long-transaction': ['Reads delayed', 'Transactions', '/transactions#'],
  'hot-partition': ['Hot partition', 'Open topic', '/topics/', '/partitions'],
  'mirror-failed': ['Mirror failed', 'Open mirror', '/mirrors#'],
  'mirror-waiting': ['Mirror waiting', 'Open mirror', '/mirrors#'],
  'mirror-lag': ['Mirror lag', 'Open mirror', '/mirrors#'],
  'mirror-contact': ['Mirror lost contact', 'Open mirror', '/mirrors#'],
  connector: ['Connector failed', 'Open connector', '/connectors/'],
  worker: ['Worker failed', 'Connectors', '/connectors#'],
}

/** The page that shows the details of a problem. */
export function problemHref(kind: AlertKind, subject: string): string {
  const [, , href, tab = ''] = PROBLEM_KINDS[kind]
  return `${hrefOf(href, subject)}${tab}`
}
