import type { CleanerSettings } from '@ottla/log'
import type { ConfigResolver } from '@ottla/metadata'

export function cleanerSettingsOf(configs: Pick<ConfigResolver, 'brokerValue'>): CleanerSettings {
  const number = (name: string): number => Number(configs.brokerValue(name))
  return {
    enabled: configs.brokerValue('log.cleaner.enable') !== 'false',
    backoffMs: number('log.cleaner.backoff.ms'),
    dedupeBytes: number('log.cleaner.dedupe.buffer.size'),
    loadFactor: number('log.cleaner.io.buffer.load.factor'),
    bufferBytes: number('log.cleaner.io.buffer.size'),
    maxBytesPerSecond: number('log.cleaner.io.max.bytes.per.second'),
  }
}
