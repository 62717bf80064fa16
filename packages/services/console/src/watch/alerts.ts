/** Reports when cluster problems begin and resolve. Works without a browser. */
import type { Clock } from '@ottla/base'
import type { Kafka } from '@ottla/client'
import { ConnectClusters } from '../connect/clusters.ts'
import type { AlertKind } from '../operation-types.ts'
import { type ActiveProblem, type CheckUnknown, problemKey } from './checks.ts'
import { Watcher } from './watcher.ts'

export interface Alert {
  /** `outage`: no broker responds. */
  readonly kind: AlertKind
  /** A topic, a group, a connector, a mirror or the id of a broker. Empty for a disk and for an outage. */
  readonly subject: string
  readonly isOver: boolean
  /** In ms since 1970. */
  readonly since: number
  /** One sentence. */
  readonly text: string
}

export type Finding = Omit<Alert, 'isOver'> & Pick<ActiveProblem, 'state'>

export interface TrackedProblem extends Finding {
  /** The last poll that did not rule the problem out. */
  readonly lastSeen: number
  isReported: boolean
}

const SUBJECT_PREFIXES: Readonly<Record<AlertKind, string>> = {
  outage: '',
  broker: 'Broker ',
  offline: 'Topic ',
  replicas: 'Topic ',
  'failed-records': 'Topic ',
  'data-loss': 'Topic ',
  damage: 'Topic ',
  tiering: 'Topic ',
  uploads: 'Topic ',
  'hanging-transaction': 'Topic ',
  'long-transaction': 'Topic ',
  'hot-partition': 'Topic ',
  behind: 'Group ',
  stopped: 'Group ',
  'out-of-range': 'Group ',
  'mirror-failed': 'Mirror ',
  'mirror-waiting': 'Mirror ',
  'mirror-lag': 'Mirror ',
  'mirror-contact': 'Mirror ',
  connector: 'Connector ',
  worker: '',
  disk: '',
  controller: '',
  directory: '',
}

export class Alerts {
  readonly #watcher: Watcher
  readonly #clock: Clock
  readonly #changes: AlertDebouncer

  /** An alert fires after a problem has lasted `settleMs`, and resolves after it has been absent as long. */
  constructor(kafka: Kafka, clock: Clock, settleMs: number, connectUrl: string | null = null) {
    this.#watcher = new Watcher(kafka, clock)
    this.#watcher.connectors.start(new ConnectClusters(connectUrl), true)
    this.#clock = clock
    this.#changes = new AlertDebouncer(settleMs)
  }

  /** Polls the cluster, and returns the alerts that have fired or resolved since the last poll. */
  async poll(): Promise<Alert[]> {
    await this.#watcher.refresh()
    const changes = this.#changes.after(findingsOf(this.#watcher), this.#clock.now())
    return changes.map(({ kind, subject, since, text, isOver }) => ({ kind, subject, since, text, isOver }))
  }

  /** The checks that could not run in the last poll. They raise no alerts. */
  get unchecked(): string[] {
    return this.#watcher.outage === null ? describeUnchecked(this.#watcher.unchecked) : []
  }

  close(): void {
    this.#watcher.close()
  }
}

export function describeUnchecked(unchecked: readonly CheckUnknown[]): string[] {
  return [...new Set(unchecked.map(({ text }) => text))]
}

/** The problems that are active after the latest poll. */
export function findingsOf({ problems }: Watcher): Finding[] {
  return problems.map(({ kind, subject, since, text, state }) => {
    const sentence = `${SUBJECT_PREFIXES[kind]}${subject} ${text}`.trim()
    return { kind, subject, since, state, text: sentence.replace(/^./, (first) => first.toUpperCase()) }
  })
}

/** Debounces problems into alerts. */
export class AlertDebouncer {
  readonly #settleMs: number
  readonly #tracked = new Map<string, TrackedProblem>()

  constructor(settleMs: number) {
    this.#settleMs = settleMs
  }

  /** The alerts that have fired and not resolved, oldest first. */
  get active(): TrackedProblem[] {
    return [...this.#tracked.values()].filter(({ isReported }) => isReported)
  }

  /** Returns the alerts that these findings fire or resolve. */
  after(findings: readonly Finding[], now: number): (Alert & TrackedProblem)[] {
    const current = new Map(findings.map((found) => [problemKey(found), found]))
    for (const [key, found] of current) {
      const { since, isReported } = this.#tracked.get(key) ?? { since: found.since, isReported: false }
      this.#tracked.set(key, { ...found, since, isReported, lastSeen: now })
    }
    const changes = []
    for (const [key, known] of this.#tracked) {
      if (current.has(key)) {
        if (known.isReported || known.state !== 'present' || now - known.since < this.#settleMs) continue
        known.isReported = true
        changes.push({ ...known, isOver: false })
      } else if (now - known.lastSeen >= this.#settleMs || !known.isReported) {
        this.#tracked.delete(key)
        if (known.isReported) changes.push({ ...known, isOver: true })
      }
    }
    return changes
  }
}
