/** Reports when cluster problems begin and resolve. Works without a browser. */
import type { Clock } from '@ottla/base'
import type { Kafka } from '@ottla/client'
import type { AlertKind } from '../operation-types.ts'
import { isInconclusive, type ProblemId } from './inconclusive.ts'
import { type ClusterProblem, describeUnchecked, detectProblems } from './problems.ts'
import { Watcher } from './watcher.ts'

export interface Alert {
  /** `outage`: no broker responds. */
  readonly kind: AlertKind
  /** A topic, a group, a mirror or the id of a broker. Empty for a disk and for an outage. */
  readonly subject: string
  readonly isOver: boolean
  /** In ms since 1970. */
  readonly since: number
  /** One sentence. */
  readonly text: string
}

export type Finding = Omit<Alert, 'isOver'>

interface TrackedProblem extends Finding {
  /** When the problem was last observed. */
  lastSeen: number
  isReported: boolean
}

const SUBJECT_PREFIXES: Readonly<Record<ClusterProblem['kind'], string>> = {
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
  'mirror-failed': 'Mirror ',
  'mirror-waiting': 'Mirror ',
  'mirror-lag': 'Mirror ',
  'mirror-contact': 'Mirror ',
  disk: '',
  controller: '',
  directory: '',
}

export class Alerts {
  readonly #watcher: Watcher
  readonly #clock: Clock
  readonly #changes: AlertDebouncer

  /** An alert fires after a problem has lasted `settleMs`, and resolves after it has been absent as long. */
  constructor(kafka: Kafka, clock: Clock, settleMs: number) {
    this.#watcher = new Watcher(kafka, clock)
    this.#clock = clock
    this.#changes = new AlertDebouncer(settleMs)
  }

  /** Polls the cluster, and returns the alerts that have fired or resolved since the last poll. */
  async poll(): Promise<Alert[]> {
    await this.#watcher.refresh()
    const now = this.#clock.now()
    const findings = findingsOf(this.#watcher, now)
    return this.#changes.after(findings, now, (problem) => isInconclusive(problem, findings, this.#watcher))
  }

  /** The checks that could not run in the last poll. They raise no alerts. */
  get unchecked(): string[] {
    const { snapshot } = this.#watcher
    return snapshot === null ? [] : describeUnchecked(snapshot, this.#watcher)
  }

  close(): void {
    this.#watcher.close()
  }
}

/** The problems found by the latest poll. */
export function findingsOf(watcher: Watcher, now: number): Finding[] {
  const { outage, snapshot } = watcher
  if (outage !== null) {
    return [{ kind: 'outage', subject: '', since: outage.since, text: `No broker is responding: ${outage.message}` }]
  }
  return detectProblems(snapshot!, watcher).map(({ kind, subject, since, text }) => ({
    kind,
    subject,
    since: since ?? now,
    text: `${SUBJECT_PREFIXES[kind]}${subject} ${text}`.trim(),
  }))
}

/** Debounces problems into alerts. */
export class AlertDebouncer {
  readonly #settleMs: number
  readonly #trackedProblems = new Map<string, TrackedProblem>()

  constructor(settleMs: number) {
    this.#settleMs = settleMs
  }

  /** Returns the alerts that these findings fire or resolve. An absent problem remains while it `mayPersist`. */
  after(findings: readonly Finding[], now: number, mayPersist: (problem: ProblemId) => boolean): Alert[] {
    for (const found of findings) this.#observe(found, now)
    return [...this.#changes(now, mayPersist)]
  }

  #observe(found: Finding, now: number): void {
    const key = `${found.kind} ${found.subject}`
    const { since, isReported } = this.#trackedProblems.get(key) ?? { since: found.since, isReported: false }
    this.#trackedProblems.set(key, { ...found, since, isReported, lastSeen: now })
  }

  *#changes(now: number, mayPersist: (problem: ProblemId) => boolean): Generator<Alert> {
    for (const [key, known] of this.#trackedProblems) {
      const { lastSeen, isReported, ...alert } = known
      if (lastSeen === now) {
        if (isReported || now - known.since < this.#settleMs) continue
        known.isReported = true
        yield { ...alert, isOver: false }
      } else if (mayPersist(alert)) {
        known.lastSeen = Math.max(lastSeen, now - 1)
      } else if (now - lastSeen >= this.#settleMs || !isReported) {
        this.#trackedProblems.delete(key)
        if (isReported) yield { ...alert, isOver: true }
      }
    }
  }
}
