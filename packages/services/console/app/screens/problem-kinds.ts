import type { Problem } from '../../src/api-types.ts'
import type { AlertKind } from '../../src/operation-types.ts'

/** The label and detail page of each problem kind. The subject is appended to `href`. */
export const KINDS: Readonly<
  Record<AlertKind | Problem['kind'], readonly [word: string, action: string, href: string]>
> = {
  outage: ['No response', 'Open cluster', '/cluster#'],
  offline: ['Offline', 'Open topic', '/topics/'],
  replicas: ['Under-replicated', 'Open topic', '/topics/'],
  broker: ['Broker failed', 'Open cluster', '/cluster#'],
  controller: ['Quorum problem', 'Open cluster', '/cluster#'],
  directory: ['Disk failed', 'Open cluster', '/cluster#'],
  disk: ['Disk almost full', 'Open cluster', '/cluster#'],
  behind: ['Falling behind', 'Open group', '/groups/'],
  stopped: ['Stopped', 'Open group', '/groups/'],
  'failed-records': ['Failed records', 'Review records', '/topics/'],
  damage: ['Damaged replica', 'Open topic', '/topics/'],
  tiering: ['Tiering fails', 'Open topic', '/topics/'],
  uploads: ['Uploads fail', 'Open topic', '/topics/'],
  'mirror-failed': ['Mirror failed', 'Open mirror', '/mirrors#'],
  'mirror-waiting': ['Mirror waits', 'Open mirror', '/mirrors#'],
  'mirror-lag': ['Mirror lag', 'Open mirror', '/mirrors#'],
  'mirror-contact': ['Mirror lost contact', 'Open mirror', '/mirrors#'],
  connector: ['Connector failed', 'Open connector', '/connectors/'],
}
