/** Where the value of a setting comes from. */
import type { Setting } from '../../../src/api-types.ts'

type Entry = Pick<Setting, 'name' | 'value' | 'origin'>

const ORIGIN_LABELS: Readonly<Record<string, string>> = {
  topic: 'this topic',
  group: 'this group',
  connector: 'this connector',
  'dynamic-broker': 'this broker (dynamic)',
  'dynamic-default-broker': 'all brokers (dynamic)',
  'static-broker': 'static broker config',
  default: 'default',
}

/** A new cluster sets a cluster-wide `min.insync.replicas` itself, which brokers report as a dynamic config. */
function isStoredByCluster({ name, origin }: Entry): boolean {
  return name === 'min.insync.replicas' && origin === 'dynamic-default-broker'
}

export function isChanged(setting: Entry): boolean {
  return isStoredByCluster(setting) ? setting.value !== '1' : setting.origin !== 'default'
}

export function originOf(setting: Entry): string {
  if (isStoredByCluster(setting)) return isChanged(setting) ? 'all brokers' : 'default'
  return ORIGIN_LABELS[setting.origin] ?? setting.origin
}
