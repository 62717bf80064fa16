/**
 * A test can advance the wall clock of a broker. The monotonic clock is unaffected, so no request times out, and no
 * healthy node or member loses its session. This file does the work that the skipped time would have caused.
 */

import { settledWithin } from '@ottla/base'
import type { DisconnectedMember } from '@ottla/coordinator'
import type { TestBroker } from './test-broker.ts'

interface SkippedTime {
  readonly ms: number
  /** The group members that could not have sent a heartbeat. */
  readonly disconnectedMembers: readonly DisconnectedMember[]
  /** The brokers that could not have fetched from this one. */
  readonly disconnectedFollowers: readonly number[]
  /** How long to wait for coordinator writes, which cannot commit while a replica is unreachable. */
  readonly commitTimeoutMs: number
}

/** Ends locks, sessions and transactions, and shrinks the ISR. */
export async function skipTime(testBroker: TestBroker, skipped: SkippedTime): Promise<void> {
  const { ms, disconnectedMembers, disconnectedFollowers, commitTimeoutMs } = skipped
  const { broker } = testBroker.node
  if (disconnectedFollowers.length > 0) skipReplication(testBroker, skipped)
  broker.shares.partitions.skipTime(ms)
  const { groups, transactions } = broker.coordinators
  // An expired id is fatal for a producer, and most tests that skip a week keep using their producers.
  const expiresIds = broker.config.properties.has('transactional.id.expiration.ms')
  const work = Promise.all([groups.skipTime(ms, disconnectedMembers), transactions.skipTime(expiresIds)])
  await Promise.race([work, settledWithin(broker.clock, commitTimeoutMs, work)])
}

/** Only disconnected followers fall behind, because the others would have kept fetching. */
function skipReplication(testBroker: TestBroker, { ms, disconnectedFollowers }: SkippedTime): void {
  const { replicas, fetchPurgatory } = testBroker.node.broker
  // Idle fetch sessions report the real age of their last request now. A later report would undo the skip.
  for (const { log } of replicas.all()) {
    if (log !== null) fetchPurgatory.wake(log)
  }
  testBroker.advanceLagClock(ms)
  for (const { leaderRole, registration } of replicas.all()) {
    if (leaderRole === null) continue
    const { isr } = leaderRole
    for (const id of registration.replicas) {
      if (isr.isInMaximalIsr(id) && !disconnectedFollowers.includes(id)) isr.wasCaughtUp(id, 0)
    }
    leaderRole.checkLag()
  }
}
