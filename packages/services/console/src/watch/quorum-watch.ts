/** Polls the quorum in the background, because the request is slow without a controller and must not delay pages. */
import type { Kafka } from '@ottla/client'
import { type HealthProblem, probeQuorum, quorumProblems } from '@ottla/platform'
import type { LivenessProbe } from '../brokers/liveness-probe.ts'
import { type CheckResult, problem, unknown } from './checks.ts'
import { type ClusterSnapshot, checkFailureText } from './snapshot.ts'

export class QuorumWatch {
  /** From the last response. Empty if the cluster has no KRaft. */
  results: readonly CheckResult[] = [unchecked('no response yet')]
  #isRefreshing = false

  async refresh(kafka: Kafka, { cluster, storage }: ClusterSnapshot, liveness: LivenessProbe): Promise<void> {
    if (this.#isRefreshing) return
    this.#isRefreshing = true
    try {
      // Each denial goes to the audit log, so one broker is asked first.
      if (this.results[0]?.status === 'unknown' && storage.failures.size > 0) {
        await probeQuorum(kafka.engine, storage.brokers[0]!)
      }
      const probes = await Promise.all(storage.brokers.map((id) => probeQuorum(kafka.engine, id)))
      // A broker that has died in the meantime is not cut off.
      const unresponsive = await liveness.findUnresponsive(storage.brokers)
      const responding = storage.brokers.filter((id) => !unresponsive.has(id))
      const problems = await quorumProblems(kafka.admin(), cluster.brokers, probes, responding)
      this.results = problems.map((found) => nodeProblem('controller', found))
    } catch (error) {
      this.results = [unchecked(checkFailureText(error))]
    } finally {
      this.#isRefreshing = false
    }
  }
}

function unchecked(reason: string): CheckResult {
  return unknown(['controller'], `the controller quorum (${reason})`)
}

export function nodeProblem(kind: 'controller' | 'directory', { subject, details }: HealthProblem): CheckResult {
  return problem({ kind, isBad: true, subject, text: `${details.replaceAll('`', '')}.` })
}
