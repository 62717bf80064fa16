/** Looks for hanging transactions in the background. */
import type { Kafka } from '@ottla/client'
import { probeTransactions } from '@ottla/platform'
import type { OpenTransaction } from '@ottla/protocol'
import type { ClusterProblem } from './problems.ts'
import type { ClusterSnapshot } from './snapshot.ts'

const INTERVAL_MS = 15_000

export class TransactionWatch {
  #hanging: readonly OpenTransaction[] = []
  #checkedAt = -Infinity
  #isRefreshing = false

  /** Never rejects. After an inconclusive check, the previous findings remain. */
  async refresh(kafka: Kafka, { time, storage }: ClusterSnapshot): Promise<void> {
    if (this.#isRefreshing || Math.abs(time - this.#checkedAt) < INTERVAL_MS) return
    this.#isRefreshing = true
    this.#checkedAt = time
    // Denials are audited, so brokers that refused to describe their storage are not asked.
    const brokers = storage.brokers.filter((id) => !storage.failures.has(id))
    const found = await probeTransactions(kafka.engine, brokers).catch(() => null)
    if (found !== null && (found.isComplete || found.hanging.length > 0)) this.#hanging = found.hanging
    this.#isRefreshing = false
  }

  /** One problem for each affected topic that the user may describe. */
  problems({ topics }: ClusterSnapshot): ClusterProblem[] {
    const visible = this.#hanging.filter(({ topic }) => topics.has(topic))
    return Array.from(
      Map.groupBy(visible, ({ topic }) => topic),
      ([subject, transactions]) => {
        const { partition, producerId, firstOffset } = transactions[0]!
        const text =
          `has a hanging transaction of producer ${producerId}, which blocks read_committed consumers ` +
          `at offset ${firstOffset} of partition ${partition}. List all with ottla txn find-hanging.`
        return { kind: 'hanging-transaction', isBad: true, subject, text, since: null }
      },
    )
  }
}
