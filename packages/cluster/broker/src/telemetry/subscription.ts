/** Resolves a client's subscription: the union of all `client-metrics` resources whose patterns match the client. */

import { crc32c, splitList, type Uuid } from '@ottla/base'
import { Pattern, PatternError } from '@ottla/base/pattern'
import { type ConfigResolver, ConfigResourceType, type MetadataImage } from '@ottla/metadata'

/** The properties of a client by their names in `match`. */
export type ClientProperties = Readonly<Record<string, string>>

export interface Subscription {
  /** Changes when the metrics or the interval change. */
  readonly id: number
  /** Prefixes of names. `*` alone means all metrics. */
  readonly metrics: readonly string[]
  readonly intervalMs: number
}

const DEFAULT_INTERVAL_MS = 300_000
const ALL_METRICS = '*'
/** Longer values are not matched, to bound the time spent. */
const MAX_MATCHED_LENGTH = 500

export function subscriptionOf(
  instanceId: Uuid,
  client: ClientProperties,
  image: MetadataImage,
  configs: ConfigResolver,
): Subscription {
  const metrics = new Set<string>()
  let intervalMs = DEFAULT_INTERVAL_MS
  for (const { resource, data } of image.configs.resources.values()) {
    if (resource.type !== ConfigResourceType.CLIENT_METRICS) continue
    const values = new Map(configs.describeClientMetrics(data).map(({ name, value }) => [name, value ?? '']))
    const requested = splitList(values.get('metrics'))
    if (requested.length === 0 || !splitList(values.get('match')).every((pattern) => matches(pattern, client))) continue
    for (const metric of requested) metrics.add(metric)
    intervalMs = Math.min(intervalMs, Number(values.get('interval.ms')))
  }
  const names = metrics.has(ALL_METRICS) ? [ALL_METRICS] : [...metrics].sort()
  const id = crc32c(Buffer.from(`${instanceId} ${intervalMs} ${names.join()}`)) | 0
  return { id, metrics: names, intervalMs }
}

/** True if the client should send this metric. */
export function isSubscribed({ metrics }: Subscription, name: string): boolean {
  return metrics.some((prefix) => prefix === ALL_METRICS || name.startsWith(prefix))
}

function matches(pattern: string, client: ClientProperties): boolean {
  const at = pattern.indexOf('=')
  const text = client[pattern.slice(0, at).trim()] ?? ''
  try {
    return text.length <= MAX_MATCHED_LENGTH && Pattern.ofConfig(pattern.slice(at + 1).trim()).matches(text)
  } catch (error) {
    // Only Apache Kafka can have stored a pattern that RE2 does not support. It matches no client here.
    if (error instanceof PatternError) return false
    throw error
  }
}
