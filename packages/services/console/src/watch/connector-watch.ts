/** Checks the connectors in the background, because a page must not wait for a worker. */
import type { ConnectorStatus } from '@ottla/client/connect-rest'
import type { ConnectClusters } from '../connect/clusters.ts'
import { overallStatus, reasonOf } from '../connect/rows.ts'
import type { ConnectWorker } from '../connect/worker.ts'
import { ApiError } from '../http/route.ts'
import type { AlertKind } from '../operation-types.ts'
import { type CheckResult, OK, problem, unknown } from './checks.ts'
import type { ClusterSnapshot } from './snapshot.ts'

const INTERVAL_MS = 5000
export const CONNECT_KINDS: readonly AlertKind[] = ['connector', 'worker']

export class ConnectorWatch {
  /** Empty until `start`. They can quote a connector's configuration, so only administrators may see them. */
  results: readonly CheckResult[] = []
  readonly #closed = new AbortController()
  #clusters: ConnectClusters | null = null
  /** A silent worker is a problem if the user has named it, or if it has responded. Other addresses may be defaults. */
  #isDeclared = false
  readonly #responded = new Set<ConnectWorker>()
  #checkedAt = -Infinity
  #isRefreshing = false

  get isStarted(): boolean {
    return this.#clusters !== null
  }

  /** Returns true if the checks begin now, with the next poll. */
  start(clusters: ConnectClusters, isDeclared = false): boolean {
    if (this.isStarted || clusters.isEmpty) return false
    this.#clusters = clusters
    this.#isDeclared = isDeclared
    this.results = [unknown(CONNECT_KINDS, 'the connectors (no response yet)')]
    return true
  }

  /** Never rejects. */
  async refresh({ time }: ClusterSnapshot): Promise<void> {
    if (this.#clusters === null || this.#isRefreshing || Math.abs(time - this.#checkedAt) < INTERVAL_MS) return
    this.#isRefreshing = true
    this.#checkedAt = time
    this.results = (await this.#clusters.collect((worker, qualify) => this.#check(worker, qualify))).items
    this.#isRefreshing = false
  }

  close(): void {
    this.#closed.abort()
  }

  async #check(worker: ConnectWorker, qualify: (name: string) => string): Promise<CheckResult[]> {
    const { signal } = this.#closed
    const prefix = qualify('')
    const cluster = { kind: 'worker', isBad: true, subject: `Kafka Connect ${prefix.slice(0, -1)}`.trim() } as const
    try {
      const found = await worker.get('statuses', '/connectors?expand=status', signal)
      this.#responded.add(worker)
      const health = await worker.checkHealth(signal).then(
        () => OK,
        ({ status, code, message }: ApiError) => {
          if (code === 'UNHEALTHY') return problem({ ...cluster, text: `is unhealthy: ${message}` })
          return status === 404 ? OK : unknown(['worker'], `the health of ${cluster.subject} (${message})`)
        },
      )
      const results = Object.entries(found).map(([name, { status }]) => checkConnector(qualify(name), status))
      return [health, ...results]
    } catch (error) {
      const { message } = error as Error
      const isSilent = error instanceof ApiError && error.code === 'NO_WORKER'
      const isDown = isSilent && (this.#isDeclared || this.#responded.has(worker))
      const conceals = (subject: string): boolean => subject === cluster.subject || subject.startsWith(prefix)
      return [
        isDown ? problem({ ...cluster, text: `is down: ${message}` }) : OK,
        unknown(CONNECT_KINDS, `the connectors (${message})`, conceals),
      ]
    }
  }
}

function checkConnector(subject: string, status: ConnectorStatus): CheckResult {
  const state = overallStatus(status)
  if (state !== 'failed' && state !== 'retrying') return OK
  const reason = reasonOf(status)
  const text = `${state === 'failed' ? 'has failed' : 'is retrying'}${reason === null ? '.' : `: ${reason}`}`
  return problem({ kind: 'connector', isBad: false, subject, text })
}
