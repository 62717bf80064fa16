/** Polls the quorum in the background, because the request is slow without a controller and must not delay pages. */
import type { Kafka } from '@ottla/client'
import { type HealthProblem, probeQuorum, quorumProblems } from '@ottla/platform'
import type { LivenessProbe } from '../brokers/liveness-probe.ts'
import { type ClusterSnapshot, checkFailureText } from './snapshot.ts'

export class QuorumWatch {
  /** From the last response. Empty if the cluster has no KRaft. */
  problems: readonly HealthProblem[] = []
  /** Why the quorum could not be checked. */
  failure: string | null = 'no response yet'
  #isRefreshing = false

  async refresh(kafka: Kafka, { cluster, storage }: ClusterSnapshot, liveness: LivenessProbe): Promise<void> {
    if (this.#isRefreshing) return
    this.#isRefreshing = true
    try {
      // Each denial goes to the audit log, so one broker is asked first.
      if (this.failure !== null && storage.failures.size > 0) await probeQuorum(kafka.engine, storage.brokers[0]!)
      const probes = await Promise.all(storage.brokers.map((id) => probeQuorum(kafka.engine, id)))
      // A broker that has died in the meantime is not cut off.
      const unresponsive = await liveness.findUnresponsive(storage.brokers)
      const responding = storage.brokers.filter((id) => !unresponsive.has(id))
      this.problems = await quorumProblems(kafka.admin(), cluster.brokers, probes, responding)
      this.failure = null
    } catch (error) {
      this.problems = []
      this.failure = checkFailureText(error)
    } finally {
      this.#isRefreshing = false
    }
  }
}
