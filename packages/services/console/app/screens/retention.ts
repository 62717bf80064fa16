import type { TopicRow } from '../../src/api-types.ts'
import { formatBytes, formatDuration, formatExactBytes, formatExactDuration, UNKNOWN } from '../format.ts'

/** Describes a topic's retention: `7 days`, `Latest per key`. */
export function describeRetention({ cleanup, retentionMs, retentionBytes }: TopicRow, isExact = false): string {
  if (cleanup === null) return UNKNOWN
  if (cleanup === 'compact') return 'Compacted'
  const limits = [
    ...(retentionMs === null || retentionMs === '-1'
      ? []
      : [(isExact ? formatExactDuration : formatDuration)(Number(retentionMs))]),
    ...(retentionBytes === null || retentionBytes === '-1'
      ? []
      : [(isExact ? formatExactBytes : formatBytes)(retentionBytes)]),
  ]
  return limits.length === 0 ? 'No limit' : limits.join(' or ')
}
