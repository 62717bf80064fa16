/**
 * Dynamic broker configs that can be set, but that this release ignores. Kafka's tools set them, so the broker accepts
 * them. It logs a warning when one is changed, and their documentation says that they have no effect. Security configs
 * are the exception: see `validateDynamicSecurityConfigs`.
 *
 * If you make a config work, remove it here. A test checks that every dynamic config is either applied or listed.
 */
import { brokerConfigOf } from './definitions.ts'

const NO_EFFECT_REASONS: readonly (readonly [reason: string, names: RegExp])[] = [
  [
    'Ottla has no such threads',
    /^(background\.threads|num\.(io|network|recovery)\.threads.*|log\.cleaner\.threads|remote\.log\.manager\.follower\.thread\.pool\.size|group\.(consumer|share|streams)\.assignor\.offload\.enable)$/,
  ],
  ['remote segment indexes share the cache sized by ottla.remote.cache.bytes', /^remote\.log\.index\./],
  ['Ottla reads it only at startup', /^num\.replica\.fetchers$/],
  ['Ottla detects the type from the file', /^ssl\.(key|trust)store\.type$/],
  ['Ottla reads it only from server.properties', /^ssl\.(?!(keystore\.location|truststore\.(location|password))$)/],
  ['Ottla reads it only from server.properties', /^(sasl\.|config\.providers$)/],
  ['Ottla cannot run Java classes', /^(metric\.reporters|principal\.builder\.class)$/],
  ['Ottla uses the listeners of server.properties', /^(listeners|listener\.security\.protocol\.map)$/],
  ['Ottla has no such limit yet', /^(group|share)\.coordinator\.cached\.buffer\.max\.bytes$/],
  ['Ottla does not preallocate segments', /^log\.preallocate$/],
]

/** Why a dynamic broker config has no effect, or null if it is applied. The name may have a listener prefix. */
export function noEffectReason(name: string): string | null {
  const baseName = brokerConfigOf(name)?.name ?? name
  return NO_EFFECT_REASONS.find(([, names]) => names.test(baseName))?.[0] ?? null
}
