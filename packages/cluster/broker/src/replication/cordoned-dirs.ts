import { splitList } from '@ottla/base'
import type { BrokerConfig, ConfigResolver } from '@ottla/metadata'

const ALL_DIRS = '*'

/** True if `cordoned.log.dirs` contains the directory, so that it gets no new replicas (KIP-1066). */
export function isCordoned(config: BrokerConfig, current: Pick<ConfigResolver, 'brokerValue'>, path: string): boolean {
  return splitList(current.brokerValue('cordoned.log.dirs')).some(
    (dir) => dir === ALL_DIRS || config.resolveDir(dir) === path,
  )
}
