/** Says when a problem of a cluster begins, and when it is over. Works without a browser. */
import type { Clock } from '@ottla/base'
import type { Kafka } from '@ottla/client'
import type { AlertKind } from '../operation-types.ts'
import { type ClusterProblem, problemsOf } from './problems.ts'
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

interface Known extends Finding {
  /** When the problem was there for the last time. */
  lastSeen: number
  isReported: boolean
}

const NOUNS: Readonly<Record<ClusterProblem['kind'], string>> = {
  broker: 'Broker ',
  offline: 'Topic ',
  replicas: 'Topic ',
  'failed-records': 'Topic ',
  uploads: 'Topic ',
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
  readonly #changes: AlertChanges

  /** A problem is reported if it stays for `settleMs`, and is over if it stays away for as long. */
  constructor(kafka: Kafka, clock: Clock, settleMs: number) {
    this.#watcher = new Watcher(kafka, clock)
    this.#clock = clock
    this.#changes = new AlertChanges(settleMs)
  }

  /** Looks at the cluster, and resolves to what has changed since the last look. */
  async look(): Promise<Alert[]> {
    await this.#watcher.refresh()
    const now = this.#clock.now()
    return this.#changes.after(findingsOf(this.#watcher, now), now)
  }

  close(): void {
    this.#watcher.close()
  }
}

/** The problems that the last look of the watcher has found. */
export function findingsOf(watcher: Watcher, now: number): Finding[] {
  const { outage, round } = watcher
  if (outage !== null) {
    return [{ kind: 'outage', subject: '', since: outage.since, text: `No broker responds: ${outage.message}` }]
  }
  return problemsOf(round!, watcher).map(({ kind, subject, since, text }) => ({
    kind,
    subject,
    since: since ?? now,
    text: `${NOUNS[kind]}${subject} ${text}`.trim(),
  }))
}

/** Decides when a problem has stayed long enough, and when it is over. */
export class AlertChanges {
  readonly #settleMs: number
  readonly #known = new Map<string, Known>()

  constructor(settleMs: number) {
    this.#settleMs = settleMs
  }

  /** Returns what has begun or ended with these findings. */
  after(findings: readonly Finding[], now: number): Alert[] {
    for (const found of findings) this.#saw(found, now)
    return [...this.#changes(now, findings[0]?.kind === 'outage')]
  }

  #saw(found: Finding, now: number): void {
    const key = `${found.kind} ${found.subject}`
    const { since, isReported } = this.#known.get(key) ?? { since: found.since, isReported: false }
    this.#known.set(key, { ...found, since, isReported, lastSeen: now })
  }

  *#changes(now: number, isOutage: boolean): Generator<Alert> {
    for (const [key, known] of this.#known) {
      const { lastSeen, isReported, ...alert } = known
      if (lastSeen === now) {
        if (isReported || now - known.since < this.#settleMs) continue
        known.isReported = true
        yield { ...alert, isOver: false }
      } else if (isOutage) {
        // Nobody knows whether this problem is still there.
        known.lastSeen = Math.max(lastSeen, now - 1)
      } else if (now - lastSeen >= this.#settleMs || !isReported) {
        this.#known.delete(key)
        if (isReported) yield { ...alert, isOver: true }
      }
    }
  }
}
