/**
 * A test can advance the wall clock of a broker. The monotonic clock is unaffected, so no request times out, and no
 * healthy node or member loses its session. This file does the work that the skipped time would have caused.
 */
import { settledWithin } from '@ottla/base'
import type { DisconnectedMember } from '@ottla/coordinator'
import type { Broker } from './broker.ts'

export interface SkippedTime {
  readonly ms: number
  /** The group members that could not have sent a heartbeat. */
  readonly disconnectedMembers: readonly DisconnectedMember[]
  /** The brokers that could not have fetched from this one. */
  readonly disconnectedFollowers: readonly number[]
  /** How long to wait for coordinator writes, which cannot commit while a replica is unreachable. */
  readonly commitTimeoutMs: number
}

/** Ends locks, sessions and transactions, and shrinks the ISR. Retention and compaction are `LogManager.skipTime`. */
export async function skipTime(broker: Broker, skipped: SkippedTime): Promise<void> {
  const { ms, disconnectedMembers, disconnectedFollowers, commitTimeoutMs } = skipped
  for (const { leaderRole, log } of disconnectedFollowers.length === 0 ? [] : broker.replicas.all()) {
    // Idle fetch sessions report their last request now. A later report would undo the skip.
    if (log !== null) broker.fetchPurgatory.wake(log)
    for (const id of disconnectedFollowers) leaderRole?.isr.skipTime(id, ms)
    leaderRole?.checkLag()
  }
  broker.shares.partitions.skipTime(ms)
  const { groups, transactions } = broker.coordinators
  // An expired id is fatal for a producer, and most tests that skip a week keep using their producers.
  const expiresIds = broker.config.properties.has('transactional.id.expiration.ms')
  const work = Promise.all([groups.skipTime(ms, disconnectedMembers), transactions.skipTime(expiresIds)])
  await Promise.race([work, settledWithin(broker.clock, commitTimeoutMs, work)])
}
