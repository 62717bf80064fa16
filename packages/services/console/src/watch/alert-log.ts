/** The alerts that `ottla watch` would have sent since monitoring began, for several values of `--after`. */
import type { AlertKind, AlertList, AlertRow } from '../operation-types.ts'
import { AlertDebouncer, type Finding, findingsOf } from './alerts.ts'
import { isInconclusive, type ProblemId } from './inconclusive.ts'
import { PROBLEM_CONDITIONS } from './problems.ts'
import type { Watcher } from './watcher.ts'

export const ALERT_DELAYS_MS: readonly number[] = [0, 30_000, 300_000]
const MAX_RESOLVED = 200

export class AlertLog {
  readonly #logs = new Map(ALERT_DELAYS_MS.map((ms) => [ms, new SettledAlerts(ms)]))
  #since: number | null = null

  /** Call this after each poll. */
  update(watcher: Watcher, now: number): void {
    this.#since ??= now
    const findings = findingsOf(watcher, now)
    const mayPersist = (problem: ProblemId): boolean => isInconclusive(problem, findings, watcher)
    for (const log of this.#logs.values()) log.update(findings, now, mayPersist)
  }

  /** `afterMs` is one of `ALERT_DELAYS_MS`. */
  list(afterMs: number, now: number): AlertList {
    return { time: now, since: this.#since ?? now, afterMs, ...this.#logs.get(afterMs)!.list() }
  }
}

export class SettledAlerts {
  readonly #changes: AlertDebouncer
  readonly #active = new Map<string, { row: AlertRow; lastSeen: number }>()
  /** Newest first. */
  readonly #resolved: AlertRow[] = []
  readonly #fired = new Map<AlertKind, number>()

  constructor(afterMs: number) {
    this.#changes = new AlertDebouncer(afterMs)
  }

  update(findings: readonly Finding[], now: number, mayPersist: (problem: ProblemId) => boolean): void {
    for (const { isOver, ...alert } of this.#changes.after(findings, now, mayPersist)) {
      if (isOver) {
        this.#resolved.unshift({ ...alert, until: this.#active.get(keyOf(alert))!.lastSeen })
        this.#active.delete(keyOf(alert))
      } else {
        this.#active.set(keyOf(alert), { row: { ...alert, until: null }, lastSeen: now })
        this.#fired.set(alert.kind, (this.#fired.get(alert.kind) ?? 0) + 1)
      }
    }
    this.#resolved.splice(MAX_RESOLVED)
    // The numbers in the text change while the problem lasts.
    for (const found of findings) {
      const row = this.#active.get(keyOf(found))?.row
      if (row !== undefined) this.#active.set(keyOf(found), { row: { ...row, text: found.text }, lastSeen: now })
    }
  }

  list(): Pick<AlertList, 'rules' | 'alerts'> {
    const active = Array.from(this.#active.values(), ({ row }) => row).reverse()
    const conditions = Object.entries({ outage: 'No broker is responding', ...PROBLEM_CONDITIONS }) as [
      AlertKind,
      string,
    ][]
    const rules = conditions.map(([kind, condition]) => ({
      kind,
      condition,
      active: active.filter((row) => row.kind === kind).length,
      fired: this.#fired.get(kind) ?? 0,
    }))
    return { rules, alerts: [...active, ...this.#resolved] }
  }
}

function keyOf({ kind, subject }: Finding): string {
  return `${kind} ${subject}`
}
