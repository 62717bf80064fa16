import type { ConfigResolver } from '@ottla/metadata'

const ALL_DIRS = '*'

/** True if `cordoned.log.dirs` contains the directory, so that it gets no new replicas (KIP-1066). */
export function isCordoned(configs: Pick<ConfigResolver, 'brokerValue'>, path: string): boolean {
  const names = (configs.brokerValue('cordoned.log.dirs') ?? '').split(',').map((name) => name.trim())
  return names.includes(ALL_DIRS) || names.includes(path)
}
