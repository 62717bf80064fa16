/** Checks in the background whether ACLs hide topics, and with them their problems. */
import type { Kafka } from '@ottla/client'
import { hasHiddenTopics } from '@ottla/client/moves'
import { type CheckResult, OK, unknown } from './checks.ts'
import { type ClusterSnapshot, checkFailureText, POLL_OPTIONS } from './snapshot.ts'

/** On Apache Kafka, a check lists all topic ACLs. */
const INTERVAL_MS = 60_000
/** The result raises no alert. */
const ALERTS_ONLY_INTERVAL_MS = 600_000

export class VisibilityWatch {
  /** From the last response. */
  hasHiddenTopics = false
  /** Why the check could not run. */
  failure: string | null = 'no response yet'
  #lastCheck: { readonly time: number; readonly topicCount: number } | null = null
  #isRefreshing = false

  check(): CheckResult {
    if (this.failure !== null) return unknown([], `whether ACLs hide any topics (${this.failure})`)
    return this.hasHiddenTopics ? unknown([], 'the topics that ACLs hide (needs DESCRIBE on all topics)') : OK
  }

  /** Never rejects. */
  async refresh(kafka: Kafka, snapshot: ClusterSnapshot, isAlertsOnly: boolean): Promise<void> {
    if (this.#isRefreshing) return
    const { time, topics, storage } = snapshot
    // Denials are audited, so brokers that refused to describe their storage are not asked.
    const brokerId = storage.brokers.find((id) => !storage.failures.has(id))
    if (brokerId === undefined) {
      this.failure = storage.failures.get(storage.brokers[0]!)!
      this.#lastCheck = null
      return
    }
    if (!this.#isDue(snapshot, isAlertsOnly)) return
    this.#isRefreshing = true
    this.#lastCheck = { time, topicCount: topics.size }
    try {
      this.hasHiddenTopics = await hasHiddenTopics(kafka.admin(), { brokerId, ...POLL_OPTIONS })
      this.failure = null
    } catch (error) {
      this.failure = checkFailureText(error)
    } finally {
      this.#isRefreshing = false
    }
  }

  #isDue({ time, topics }: ClusterSnapshot, isAlertsOnly: boolean): boolean {
    if (this.#lastCheck === null) return true
    const ageMs = Math.abs(time - this.#lastCheck.time)
    if (isAlertsOnly) return ageMs >= ALERTS_ONLY_INTERVAL_MS
    // Topics may have appeared or vanished because an ACL has changed.
    return ageMs >= INTERVAL_MS || topics.size !== this.#lastCheck.topicCount
  }
}
