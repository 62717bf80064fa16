/** Checks the connectors in the background, because a page must not wait for a worker. */
import type { ConnectClusters } from '../connect/clusters.ts'
import { overallStatus, reasonOf } from '../connect/rows.ts'
import { type CheckResult, OK, problem, unknown } from './checks.ts'
import type { ClusterSnapshot } from './snapshot.ts'

const INTERVAL_MS = 5000

export class ConnectorWatch {
  /** Empty until `start`. They can quote a connector's configuration, so only administrators may see them. */
  results: readonly CheckResult[] = []
  readonly #closed = new AbortController()
  #clusters: ConnectClusters | null = null
  #checkedAt = -Infinity
  #isRefreshing = false

  get isStarted(): boolean {
    return this.#clusters !== null
  }

  /** Returns true if the checks begin now, with the next poll. */
  start(clusters: ConnectClusters): boolean {
    if (this.isStarted || clusters.isEmpty) return false
    this.#clusters = clusters
    this.results = [unknown(['connector'], 'the connectors (no response yet)')]
    return true
  }

  /** Never rejects. */
  async refresh({ time }: ClusterSnapshot): Promise<void> {
    if (this.#clusters === null || this.#isRefreshing || Math.abs(time - this.#checkedAt) < INTERVAL_MS) return
    this.#isRefreshing = true
    this.#checkedAt = time
    this.results = await checkConnectors(this.#clusters, this.#closed.signal).catch(({ message }: Error) => [
      unknown(['connector'], `the connectors (${message})`),
    ])
    this.#isRefreshing = false
  }

  close(): void {
    this.#closed.abort()
  }
}

async function checkConnectors(clusters: ConnectClusters, signal: AbortSignal): Promise<CheckResult[]> {
  const { items, errors } = await clusters.collect(async (worker, qualify) => {
    const found = await worker.get('statuses', '/connectors?expand=status', signal)
    return Object.entries(found).map(([name, { status }]) => ({ subject: qualify(name), status }))
  })
  const results = items.map(({ subject, status }) => {
    const state = overallStatus(status)
    if (state !== 'failed' && state !== 'retrying') return OK
    const reason = reasonOf(status)
    const text = `${state === 'failed' ? 'has failed' : 'is retrying'}${reason === null ? '.' : `: ${reason}`}`
    return problem({ kind: 'connector', isBad: false, subject, text })
  })
  const isUnlisted = (name: string): boolean => items.every(({ subject }) => subject !== name)
  return [...results, ...errors.map((error) => unknown(['connector'], `some connectors (${error})`, isUnlisted))]
}
