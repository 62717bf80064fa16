/** Looks for hanging and long-running transactions in the background. */
import type { Kafka } from '@ottla/client'
import { probeTransactions } from '@ottla/platform'
import type { OpenTransaction } from '@ottla/protocol'
import { type CheckProblem, type CheckResult, problem, unknownFor } from './checks.ts'
import { type ClusterSnapshot, lacksOffsets } from './snapshot.ts'

const INTERVAL_MS = 15_000

export class TransactionWatch {
  #hanging: readonly OpenTransaction[] = []
  /** Oldest first. */
  #long: readonly (OpenTransaction & { readonly since: number })[] = []
  #hasResponse = false
  #checkedAt = -Infinity
  #isRefreshing = false

  /** Never rejects. After an inconclusive check, the known hanging transactions remain. */
  async refresh(kafka: Kafka, { time, storage }: ClusterSnapshot): Promise<void> {
    if (this.#isRefreshing || Math.abs(time - this.#checkedAt) < INTERVAL_MS) return
    this.#isRefreshing = true
    this.#checkedAt = time
    // Denials are audited, so brokers that refused to describe their storage are not asked.
    const brokers = storage.brokers.filter((id) => !storage.failures.has(id))
    const found = await probeTransactions(kafka.engine, brokers).catch(() => null)
    this.#hasResponse = found !== null && brokers.length > 0
    if (found !== null && (found.isComplete || found.hanging.length > 0)) this.#hanging = found.hanging
    if (found !== null) {
      this.#long = found.long.map((long) => ({ ...long, since: time - long.ageMs })).sort((a, b) => a.since - b.since)
    }
    this.#isRefreshing = false
  }

  /** One problem for each affected topic that the user may describe. */
  check({ topics }: ClusterSnapshot): CheckResult[] {
    const problems = new Map<string, CheckProblem>()
    for (const transaction of this.#hanging) {
      const { topic: subject } = transaction
      if (problems.has(subject)) continue
      const text = `has a hanging ${describeBlocker(transaction)}. List all with ottla txn find-hanging.`
      problems.set(subject, problem({ kind: 'hanging-transaction', isBad: true, subject, text }))
    }
    for (const transaction of this.#long) {
      const { topic: subject, since } = transaction
      if (problems.has(subject)) continue
      const text = `has a long-running ${describeBlocker(transaction)}.`
      problems.set(subject, problem({ kind: 'long-transaction', isBad: false, subject, text, since }))
    }
    const unseen = [...topics.keys()].filter((name) => !this.#hasResponse || lacksOffsets(topics.get(name)!))
    const text = 'the transactions in % (no response, or no DESCRIBE on the cluster)'
    return [
      ...[...problems.values()].filter(({ subject }) => topics.has(subject)),
      unknownFor(['hanging-transaction', 'long-transaction'], unseen, text),
    ]
  }
}

function describeBlocker({ producerId, firstOffset, partition }: OpenTransaction): string {
  return `transaction of producer ${producerId}, which blocks read_committed consumers at offset ${firstOffset} of partition ${partition}`
}
