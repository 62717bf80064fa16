import type { GroupConfig } from './config.ts'
import { EXPIRY_TIMER } from './shard.ts'

export interface GoneMember {
  readonly groupId: string
  readonly memberId: string
}

/**
 * How far a timer of a group moves when a test skips `ms`. Live members had no real time to send a heartbeat or to join
 * again, so only the sessions of gone members get shorter.
 */
export function skippedMsOf(key: string, ms: number, gone: readonly GoneMember[], config: GroupConfig): number {
  // The check also deletes empty groups, so it keeps its interval, unless a test has set a shorter retention.
  if (key === EXPIRY_TIMER) return config.offsetsRetentionMs < config.offsetsRetentionCheckIntervalMs ? Infinity : ms
  const isOf = ({ groupId, memberId }: GoneMember): boolean =>
    key.startsWith('session\0')
      ? key.endsWith(`\0${groupId}\0${memberId}`)
      : key.endsWith(`-session/${groupId}/${memberId}`)
  return gone.some(isOf) ? ms : 0
}
