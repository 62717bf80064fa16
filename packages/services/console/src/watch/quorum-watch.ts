/** Polls the quorum in the background, because the request is slow without a controller and must not delay pages. */
import { type Kafka, KafkaError } from '@ottla/client'
import { type HealthProblem, NO_CONTROLLER, quorumProblems } from '@ottla/client/internal'
import type { ClusterSnapshot } from './snapshot.ts'

/** Longer than an election. The lane keeps the request off the connection that all pages use. */
const REQUEST_OPTIONS = { totalTimeoutMs: 5000, lane: 'console-quorum' } as const

export class QuorumWatch {
  /** From the last response. Empty if the cluster has no KRaft, or if the user may not see the quorum. */
  problems: readonly HealthProblem[] = []
  #isRefreshing = false

  async refresh(kafka: Kafka, { cluster }: ClusterSnapshot): Promise<void> {
    if (this.#isRefreshing) return
    this.#isRefreshing = true
    try {
      const quorum = await kafka.admin().cluster.quorum(REQUEST_OPTIONS)
      this.problems = quorumProblems(quorum, (nodeId) => cluster.brokers.every(({ id }) => id !== nodeId))
    } catch (error) {
      this.problems = error instanceof KafkaError && error.retriable ? [NO_CONTROLLER] : []
    } finally {
      this.#isRefreshing = false
    }
  }
}
